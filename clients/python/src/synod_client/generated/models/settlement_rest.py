from enum import StrEnum


class SettlementRest(StrEnum):
    DONE = "done"
    FAILED = "failed"
    RELEASED = "released"

    def __str__(self) -> str:
        return str(self.value)
