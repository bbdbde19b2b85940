from enum import StrEnum


class LeaderEventType(StrEnum):
    LEADER = "leader"

    def __str__(self) -> str:
        return str(self.value)
