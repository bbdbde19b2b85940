from enum import StrEnum


class EventsFrameType(StrEnum):
    EVENTS = "events"

    def __str__(self) -> str:
        return str(self.value)
