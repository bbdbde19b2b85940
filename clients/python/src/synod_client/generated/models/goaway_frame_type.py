from enum import StrEnum


class GoawayFrameType(StrEnum):
    GOAWAY = "goaway"

    def __str__(self) -> str:
        return str(self.value)
