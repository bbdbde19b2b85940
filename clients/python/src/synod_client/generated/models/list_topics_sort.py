from enum import StrEnum


class ListTopicsSort(StrEnum):
    ACTIVITY = "activity"
    NAME = "name"
    RECORDS = "records"
    SIZE = "size"

    def __str__(self) -> str:
        return str(self.value)
