from enum import StrEnum


class TopicConfigPartitioner(StrEnum):
    CRC32 = "crc32"
    MURMUR2 = "murmur2"

    def __str__(self) -> str:
        return str(self.value)
