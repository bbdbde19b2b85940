from enum import StrEnum


class AuthenticatedFrameType(StrEnum):
    AUTHENTICATED = "authenticated"

    def __str__(self) -> str:
        return str(self.value)
