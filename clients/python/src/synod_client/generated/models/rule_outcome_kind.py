from enum import StrEnum


class RuleOutcomeKind(StrEnum):
    CLAIM_MISSING = "claim-missing"
    MATCHED = "matched"
    NOT_IN_LOGIN = "not-in-login"
    NOT_WITHIN = "not-within"
    SUBJECT_UNFIT = "subject-unfit"
    VALUE_DIFFERS = "value-differs"
    WRONG_TYPE = "wrong-type"

    def __str__(self) -> str:
        return str(self.value)
