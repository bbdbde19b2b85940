from enum import StrEnum


class FailedProbeOutcome(StrEnum):
    DROPS_LARGE = "drops-large"
    NO_RESPONSE = "no-response"

    def __str__(self) -> str:
        return str(self.value)
