from enum import StrEnum


class RecordActionAction(StrEnum):
    DISMISS = "dismiss"
    PARK = "park"
    REPLAY = "replay"
    RETRY = "retry"

    def __str__(self) -> str:
        return str(self.value)
