from enum import StrEnum


class RevokedFrameType(StrEnum):
    REVOKED = "revoked"

    def __str__(self) -> str:
        return str(self.value)
