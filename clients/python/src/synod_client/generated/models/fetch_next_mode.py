from enum import StrEnum


class FetchNextMode(StrEnum):
    ORDERED = "ordered"
    QUEUE = "queue"

    def __str__(self) -> str:
        return str(self.value)
