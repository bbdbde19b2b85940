from enum import StrEnum


class GetRatesBy(StrEnum):
    BROKER = "broker"
    TOPIC = "topic"

    def __str__(self) -> str:
        return str(self.value)
