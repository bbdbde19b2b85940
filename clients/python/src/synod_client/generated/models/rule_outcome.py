from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Self, TypeVar

from attrs import define as _attrs_define
from attrs import field as _attrs_field

from ..models.rule_outcome_kind import RuleOutcomeKind

T = TypeVar("T", bound="RuleOutcome")


@_attrs_define
class RuleOutcome:
    """
    Attributes:
        claim (str): The claim that the rule looks at.
        detail (str): What the rule gives, or why it gives nothing.
        outcome (RuleOutcomeKind): Whether it matched, or why not.
    """

    claim: str
    detail: str
    outcome: RuleOutcomeKind
    additional_properties: dict[str, Any] = _attrs_field(init=False, factory=dict)

    def to_dict(self) -> dict[str, Any]:
        claim = self.claim

        detail = self.detail

        outcome = self.outcome.value

        field_dict: dict[str, Any] = {}
        field_dict.update(self.additional_properties)
        field_dict.update(
            {
                "claim": claim,
                "detail": detail,
                "outcome": outcome,
            }
        )

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)
        claim = d.pop("claim")

        detail = d.pop("detail")

        outcome = RuleOutcomeKind(d.pop("outcome"))

        rule_outcome = cls(
            claim=claim,
            detail=detail,
            outcome=outcome,
        )

        rule_outcome.additional_properties = d
        return rule_outcome

    @property
    def additional_keys(self) -> list[str]:
        return list(self.additional_properties.keys())

    def __getitem__(self, key: str) -> Any:
        return self.additional_properties[key]

    def __setitem__(self, key: str, value: Any) -> None:
        self.additional_properties[key] = value

    def __delitem__(self, key: str) -> None:
        del self.additional_properties[key]

    def __contains__(self, key: str) -> bool:
        return key in self.additional_properties
