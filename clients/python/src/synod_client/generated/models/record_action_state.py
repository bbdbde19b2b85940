from enum import StrEnum


class RecordActionState(StrEnum):
    LEASED = "leased"
    PARKED = "parked"
    WAITING = "waiting"

    def __str__(self) -> str:
        return str(self.value)
