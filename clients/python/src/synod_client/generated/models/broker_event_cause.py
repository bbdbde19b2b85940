from enum import StrEnum


class BrokerEventCause(StrEnum):
    PROCESS_ENDED = "process-ended"
    SILENT = "silent"
    STARTED = "started"

    def __str__(self) -> str:
        return str(self.value)
