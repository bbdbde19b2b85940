from enum import StrEnum


class DrainFrameType(StrEnum):
    DRAIN = "drain"

    def __str__(self) -> str:
        return str(self.value)
