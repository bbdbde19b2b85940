from enum import StrEnum


class WatchFrameType(StrEnum):
    WATCH = "watch"

    def __str__(self) -> str:
        return str(self.value)
