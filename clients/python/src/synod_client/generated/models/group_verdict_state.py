from enum import StrEnum


class GroupVerdictState(StrEnum):
    BEHIND = "behind"
    BLOCKED = "blocked"
    CATCHING_UP = "catching-up"
    FAILING = "failing"
    FALLING_BEHIND = "falling-behind"
    LIMITED = "limited"
    LONG_RUNNING = "long-running"
    NO_WORKERS = "no-workers"
    PARKED = "parked"
    PAUSED = "paused"
    RETRYING = "retrying"
    STALLED = "stalled"
    STUCK = "stuck"
    UNKNOWN = "unknown"
    UP_TO_DATE = "up-to-date"
    WORKING = "working"

    def __str__(self) -> str:
        return str(self.value)
