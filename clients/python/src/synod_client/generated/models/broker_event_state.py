from enum import StrEnum


class BrokerEventState(StrEnum):
    ALIVE = "alive"
    DEAD = "dead"
    DRAINING = "draining"
    FENCED = "fenced"
    REMOVED = "removed"

    def __str__(self) -> str:
        return str(self.value)
