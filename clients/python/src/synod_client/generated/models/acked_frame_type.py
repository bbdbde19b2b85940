from enum import StrEnum


class AckedFrameType(StrEnum):
    ACKED = "acked"

    def __str__(self) -> str:
        return str(self.value)
