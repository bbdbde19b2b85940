from enum import StrEnum


class ReleaseFrameType(StrEnum):
    RELEASE = "release"

    def __str__(self) -> str:
        return str(self.value)
