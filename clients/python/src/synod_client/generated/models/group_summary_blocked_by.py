from enum import StrEnum


class GroupSummaryBlockedBy(StrEnum):
    KEY = "key"
    LEASED = "leased"
    PARKED = "parked"
    SHARD = "shard"
    WAITING = "waiting"

    def __str__(self) -> str:
        return str(self.value)
