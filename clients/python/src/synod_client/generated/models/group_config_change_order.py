from enum import StrEnum


class GroupConfigChangeOrder(StrEnum):
    KEY = "key"
    NONE = "none"

    def __str__(self) -> str:
        return str(self.value)
