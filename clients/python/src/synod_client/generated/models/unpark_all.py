from enum import StrEnum


class UnparkAll(StrEnum):
    DISMISS = "dismiss"
    REPLAY = "replay"

    def __str__(self) -> str:
        return str(self.value)
