from enum import StrEnum


class PauseFrameType(StrEnum):
    PAUSE = "pause"

    def __str__(self) -> str:
        return str(self.value)
