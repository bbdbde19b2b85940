from enum import StrEnum


class ControllerEventType(StrEnum):
    CONTROLLER = "controller"

    def __str__(self) -> str:
        return str(self.value)
