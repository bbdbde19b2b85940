from enum import StrEnum


class SnapshotEventType(StrEnum):
    SNAPSHOT = "snapshot"

    def __str__(self) -> str:
        return str(self.value)
