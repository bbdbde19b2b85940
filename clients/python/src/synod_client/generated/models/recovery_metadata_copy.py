from enum import StrEnum


class RecoveryMetadataCopy(StrEnum):
    DAMAGED = "damaged"
    KEPT = "kept"
    NONE = "none"

    def __str__(self) -> str:
        return str(self.value)
