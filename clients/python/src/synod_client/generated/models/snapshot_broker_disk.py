from enum import StrEnum


class SnapshotBrokerDisk(StrEnum):
    FULL = "full"
    OK = "ok"
    STALLED = "stalled"

    def __str__(self) -> str:
        return str(self.value)
