from enum import StrEnum


class GroupConfigOrder(StrEnum):
    KEY = "key"
    NONE = "none"

    def __str__(self) -> str:
        return str(self.value)
