from enum import StrEnum


class ExpiringFrameType(StrEnum):
    EXPIRING = "expiring"

    def __str__(self) -> str:
        return str(self.value)
