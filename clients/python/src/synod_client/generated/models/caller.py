from __future__ import annotations

import datetime
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, Self, TypeVar, cast

from attrs import define as _attrs_define
from attrs import field as _attrs_field

from ..types import UNSET, Unset

if TYPE_CHECKING:
    from ..models.limits import Limits
    from ..models.remaining import Remaining
    from ..models.rule_outcome import RuleOutcome


T = TypeVar("T", bound="Caller")


@_attrs_define
class Caller:
    """
    Attributes:
        grants (list[str]): What the caller may do. Example: ['read:orders-*'].
        is_open (bool): The cluster has no keys and asks for none.
        limits (Limits): An omitted limit means unlimited.
        name (str): The name of the key, followed by the subject of a token.
        principal (str): Identifies the caller in the audit log. Example: key:KijqdREQEUr1.
        remaining (Remaining): What is left of each limit, at the responding broker.
        expires_at (datetime.datetime | Unset): When the credentials expire. Example: 2026-01-31 12:00:00+00:00.
        rules (list[RuleOutcome] | Unset): For a JWT or a certificate: each rule of its issuer, in order.
    """

    grants: list[str]
    is_open: bool
    limits: Limits
    name: str
    principal: str
    remaining: Remaining
    expires_at: datetime.datetime | Unset = UNSET
    rules: list[RuleOutcome] | Unset = UNSET
    additional_properties: dict[str, Any] = _attrs_field(init=False, factory=dict)

    def to_dict(self) -> dict[str, Any]:
        grants = self.grants

        is_open = self.is_open

        limits = self.limits.to_dict()

        name = self.name

        principal = self.principal

        remaining = self.remaining.to_dict()

        expires_at: str | Unset = UNSET
        if not isinstance(self.expires_at, Unset):
            expires_at = self.expires_at.isoformat()

        rules: list[dict[str, Any]] | Unset = UNSET
        if not isinstance(self.rules, Unset):
            rules = []
            for rules_item_data in self.rules:
                rules_item = rules_item_data.to_dict()
                rules.append(rules_item)

        field_dict: dict[str, Any] = {}
        field_dict.update(self.additional_properties)
        field_dict.update(
            {
                "grants": grants,
                "isOpen": is_open,
                "limits": limits,
                "name": name,
                "principal": principal,
                "remaining": remaining,
            }
        )
        if expires_at is not UNSET:
            field_dict["expiresAt"] = expires_at
        if rules is not UNSET:
            field_dict["rules"] = rules

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        from ..models.limits import Limits
        from ..models.remaining import Remaining
        from ..models.rule_outcome import RuleOutcome

        d = dict(src_dict)
        grants = cast(list[str], d.pop("grants"))

        is_open = d.pop("isOpen")

        limits = Limits.from_dict(d.pop("limits"))

        name = d.pop("name")

        principal = d.pop("principal")

        remaining = Remaining.from_dict(d.pop("remaining"))

        _expires_at = d.pop("expiresAt", UNSET)
        expires_at: datetime.datetime | Unset
        if isinstance(_expires_at, Unset):
            expires_at = UNSET
        else:
            expires_at = datetime.datetime.fromisoformat(_expires_at)

        _rules = d.pop("rules", UNSET)
        rules: list[RuleOutcome] | Unset = UNSET
        if _rules is not UNSET:
            rules = []
            for rules_item_data in _rules:
                rules_item = RuleOutcome.from_dict(rules_item_data)

                rules.append(rules_item)

        caller = cls(
            grants=grants,
            is_open=is_open,
            limits=limits,
            name=name,
            principal=principal,
            remaining=remaining,
            expires_at=expires_at,
            rules=rules,
        )

        caller.additional_properties = d
        return caller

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
