from enum import StrEnum


class OperationEventType(StrEnum):
    OPERATION = "operation"

    def __str__(self) -> str:
        return str(self.value)
