from enum import StrEnum


class PaxosEventType(StrEnum):
    CATCH_UP = "catch-up"
    ELECTION = "election"
    SLOT = "slot"

    def __str__(self) -> str:
        return str(self.value)
