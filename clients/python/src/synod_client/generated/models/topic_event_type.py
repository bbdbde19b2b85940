from enum import StrEnum


class TopicEventType(StrEnum):
    TOPIC = "topic"

    def __str__(self) -> str:
        return str(self.value)
