from enum import StrEnum


class ListGroupErrorsState(StrEnum):
    LEASED = "leased"
    PARKED = "parked"
    WAITING = "waiting"

    def __str__(self) -> str:
        return str(self.value)
