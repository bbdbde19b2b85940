from enum import StrEnum


class AckFrameType(StrEnum):
    ACK = "ack"

    def __str__(self) -> str:
        return str(self.value)
