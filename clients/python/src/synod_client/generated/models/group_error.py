from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Self, TypeVar

from attrs import define as _attrs_define
from attrs import field as _attrs_field

from ..types import UNSET, Unset

T = TypeVar("T", bound="GroupError")


@_attrs_define
class GroupError:
    """
    Attributes:
        count (int): The records with this error.
        error (str): The reason, with `*` in place of its ids and numbers.
        varies (bool): `false` if all have exactly this reason.
        reason (str | Unset): The reason of one of them.
    """

    count: int
    error: str
    varies: bool
    reason: str | Unset = UNSET
    additional_properties: dict[str, Any] = _attrs_field(init=False, factory=dict)

    def to_dict(self) -> dict[str, Any]:
        count = self.count

        error = self.error

        varies = self.varies

        reason = self.reason

        field_dict: dict[str, Any] = {}
        field_dict.update(self.additional_properties)
        field_dict.update(
            {
                "count": count,
                "error": error,
                "varies": varies,
            }
        )
        if reason is not UNSET:
            field_dict["reason"] = reason

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)
        count = d.pop("count")

        error = d.pop("error")

        varies = d.pop("varies")

        reason = d.pop("reason", UNSET)

        group_error = cls(
            count=count,
            error=error,
            varies=varies,
            reason=reason,
        )

        group_error.additional_properties = d
        return group_error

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
