from enum import StrEnum


class ReplicaEventType(StrEnum):
    REPLICA = "replica"

    def __str__(self) -> str:
        return str(self.value)
