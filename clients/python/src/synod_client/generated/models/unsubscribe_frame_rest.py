from enum import StrEnum


class UnsubscribeFrameRest(StrEnum):
    RELEASED = "released"

    def __str__(self) -> str:
        return str(self.value)
