from enum import StrEnum


class GroupVerdictLevel(StrEnum):
    OK = "ok"
    PROBLEM = "problem"
    WARNING = "warning"

    def __str__(self) -> str:
        return str(self.value)
