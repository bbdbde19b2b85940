from enum import StrEnum


class RecoveryPartitionsItemCopy(StrEnum):
    DAMAGED = "damaged"
    KEPT = "kept"
    NONE = "none"

    def __str__(self) -> str:
        return str(self.value)
