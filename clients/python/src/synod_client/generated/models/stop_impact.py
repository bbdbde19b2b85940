from enum import StrEnum


class StopImpact(StrEnum):
    NONE = "none"
    NO_SPARE = "no-spare"
    SPARE = "spare"
    STOPS = "stops"
    UNKNOWN = "unknown"

    def __str__(self) -> str:
        return str(self.value)
