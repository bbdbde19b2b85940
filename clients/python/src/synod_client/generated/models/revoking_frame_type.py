from enum import StrEnum


class RevokingFrameType(StrEnum):
    REVOKING = "revoking"

    def __str__(self) -> str:
        return str(self.value)
