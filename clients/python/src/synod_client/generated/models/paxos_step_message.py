from enum import StrEnum


class PaxosStepMessage(StrEnum):
    ACCEPT = "accept"
    ACCEPTED = "accepted"
    ACCEPTSYNC = "acceptSync"
    LEARN = "learn"
    NACK = "nack"
    PREPARE = "prepare"
    PREPAREREQUEST = "prepareRequest"
    PREVOTE = "preVote"
    PREVOTEGRANTED = "preVoteGranted"
    PREVOTEREJECTED = "preVoteRejected"
    PROMISE = "promise"
    REPAIRREQUEST = "repairRequest"
    REPAIRRESPONSE = "repairResponse"
    REPAIRTRIMMED = "repairTrimmed"
    RESIGN = "resign"
    SYNCCHUNK = "syncChunk"
    SYNCREQUEST = "syncRequest"
    SYNCREQUIRED = "syncRequired"
    SYNCRESET = "syncReset"
    TRANSFERNOW = "transferNow"

    def __str__(self) -> str:
        return str(self.value)
