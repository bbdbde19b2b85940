from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, Self, TypeVar, cast

from attrs import define as _attrs_define

from ..types import UNSET, Unset

if TYPE_CHECKING:
    from ..models.limits import Limits


T = TypeVar("T", bound="IssuerRule")


@_attrs_define
class IssuerRule:
    """
    Attributes:
        claim (str): The name of a claim, or a JSON pointer. Certificates have the claims `cn`, `uri` and `dns`.
        grants (list[str] | Unset): What a matching caller may do. `{sub}` stands for its subject.
        limits (Limits | Unset): An omitted limit means unlimited.
        value (Any | Unset): The exact text, number or boolean, or a prefix followed by `*`. Default: any value.
        within (list[str] | Unset): The claim lists grants, and each counts if these cover it.
    """

    claim: str
    grants: list[str] | Unset = UNSET
    limits: Limits | Unset = UNSET
    value: Any | Unset = UNSET
    within: list[str] | Unset = UNSET

    def to_dict(self) -> dict[str, Any]:
        claim = self.claim

        grants: list[str] | Unset = UNSET
        if not isinstance(self.grants, Unset):
            grants = self.grants

        limits: dict[str, Any] | Unset = UNSET
        if not isinstance(self.limits, Unset):
            limits = self.limits.to_dict()

        value = self.value

        within: list[str] | Unset = UNSET
        if not isinstance(self.within, Unset):
            within = self.within

        field_dict: dict[str, Any] = {}

        field_dict.update(
            {
                "claim": claim,
            }
        )
        if grants is not UNSET:
            field_dict["grants"] = grants
        if limits is not UNSET:
            field_dict["limits"] = limits
        if value is not UNSET:
            field_dict["value"] = value
        if within is not UNSET:
            field_dict["within"] = within

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        from ..models.limits import Limits

        d = dict(src_dict)
        claim = d.pop("claim")

        grants = cast(list[str], d.pop("grants", UNSET))

        _limits = d.pop("limits", UNSET)
        limits: Limits | Unset
        if isinstance(_limits, Unset):
            limits = UNSET
        else:
            limits = Limits.from_dict(_limits)

        value = d.pop("value", UNSET)

        within = cast(list[str], d.pop("within", UNSET))

        issuer_rule = cls(
            claim=claim,
            grants=grants,
            limits=limits,
            value=value,
            within=within,
        )

        return issuer_rule
