from enum import StrEnum


class ReplicaEventState(StrEnum):
    IN_SYNC = "in-sync"
    LAGGING = "lagging"

    def __str__(self) -> str:
        return str(self.value)
