from enum import StrEnum


class WatchFrameFeed(StrEnum):
    CLUSTER = "cluster"
    PAXOS = "paxos"

    def __str__(self) -> str:
        return str(self.value)
