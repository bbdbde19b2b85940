from enum import StrEnum


class FetchedWhy(StrEnum):
    LIMITED = "limited"
    NO_RECORDS = "no-records"
    OPEN_FULL = "open-full"
    OWNED_BY_MEMBERS = "owned-by-members"
    PAUSED = "paused"

    def __str__(self) -> str:
        return str(self.value)
