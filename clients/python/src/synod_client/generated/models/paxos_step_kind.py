from enum import StrEnum


class PaxosStepKind(StrEnum):
    CHOSEN = "chosen"
    DOWN = "down"
    RECEIVED = "received"
    ROLE = "role"
    SENT = "sent"
    SYNCED = "synced"
    SYNCING = "syncing"

    def __str__(self) -> str:
        return str(self.value)
