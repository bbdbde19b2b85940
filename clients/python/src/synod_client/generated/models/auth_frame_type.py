from enum import StrEnum


class AuthFrameType(StrEnum):
    AUTH = "auth"

    def __str__(self) -> str:
        return str(self.value)
