from enum import StrEnum


class OperationKind(StrEnum):
    DRAIN_BROKER = "drain-broker"
    MOVE_REPLICAS = "move-replicas"
    REBALANCE = "rebalance"
    REMOVE_BROKER = "remove-broker"
    REPAIR_BROKER = "repair-broker"
    REPLACE_STORE = "replace-store"
    RESTORE_REPLICAS = "restore-replicas"
    UNSAFE_RECOVER = "unsafe-recover"

    def __str__(self) -> str:
        return str(self.value)
