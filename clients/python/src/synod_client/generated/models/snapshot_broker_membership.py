from enum import StrEnum


class SnapshotBrokerMembership(StrEnum):
    ACTIVE = "active"
    DRAINING = "draining"

    def __str__(self) -> str:
        return str(self.value)
