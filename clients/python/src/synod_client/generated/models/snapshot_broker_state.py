from enum import StrEnum


class SnapshotBrokerState(StrEnum):
    ALIVE = "alive"
    DEAD = "dead"
    DRAINING = "draining"
    FENCED = "fenced"

    def __str__(self) -> str:
        return str(self.value)
