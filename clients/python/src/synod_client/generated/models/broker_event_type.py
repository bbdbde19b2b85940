from enum import StrEnum


class BrokerEventType(StrEnum):
    BROKER = "broker"

    def __str__(self) -> str:
        return str(self.value)
