from enum import StrEnum


class PaxosStepRole(StrEnum):
    CANDIDATE = "candidate"
    FOLLOWER = "follower"
    LEADER = "leader"
    RETIRED = "retired"

    def __str__(self) -> str:
        return str(self.value)
