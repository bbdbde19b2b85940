from enum import StrEnum


class AssignedFrameType(StrEnum):
    ASSIGNED = "assigned"

    def __str__(self) -> str:
        return str(self.value)
