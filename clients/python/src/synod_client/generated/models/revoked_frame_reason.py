from enum import StrEnum


class RevokedFrameReason(StrEnum):
    FAILED = "failed"
    FENCED = "fenced"
    LEASE = "lease"
    RELEASED = "released"
    SEEK = "seek"
    UNCONFIRMED = "unconfirmed"

    def __str__(self) -> str:
        return str(self.value)
