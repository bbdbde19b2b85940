from enum import StrEnum


class LeadershipReason(StrEnum):
    CREATED = "created"
    FAILURE = "failure"
    RECONFIGURATION = "reconfiguration"
    RESTART = "restart"
    SHUTDOWN = "shutdown"
    STEPPED_DOWN = "stepped-down"
    TRANSFER = "transfer"

    def __str__(self) -> str:
        return str(self.value)
