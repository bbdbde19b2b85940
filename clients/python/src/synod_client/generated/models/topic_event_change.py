from enum import StrEnum


class TopicEventChange(StrEnum):
    ALTERED = "altered"
    CREATED = "created"
    DELETED = "deleted"

    def __str__(self) -> str:
        return str(self.value)
