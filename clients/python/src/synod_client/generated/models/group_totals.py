from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Self, TypeVar

from attrs import define as _attrs_define
from attrs import field as _attrs_field

T = TypeVar("T", bound="GroupTotals")


@_attrs_define
class GroupTotals:
    """Of all pages. Present with `sort=state`.

    Attributes:
        groups (int): The number of groups.
        problems (int): Those whose verdict has the level `problem`.
        warnings (int): Those whose verdict has the level `warning`.
    """

    groups: int
    problems: int
    warnings: int
    additional_properties: dict[str, Any] = _attrs_field(init=False, factory=dict)

    def to_dict(self) -> dict[str, Any]:
        groups = self.groups

        problems = self.problems

        warnings = self.warnings

        field_dict: dict[str, Any] = {}
        field_dict.update(self.additional_properties)
        field_dict.update(
            {
                "groups": groups,
                "problems": problems,
                "warnings": warnings,
            }
        )

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)
        groups = d.pop("groups")

        problems = d.pop("problems")

        warnings = d.pop("warnings")

        group_totals = cls(
            groups=groups,
            problems=problems,
            warnings=warnings,
        )

        group_totals.additional_properties = d
        return group_totals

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
