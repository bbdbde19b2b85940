from enum import StrEnum


class IssuerKind(StrEnum):
    CERTIFICATE = "certificate"
    JWT = "jwt"

    def __str__(self) -> str:
        return str(self.value)
