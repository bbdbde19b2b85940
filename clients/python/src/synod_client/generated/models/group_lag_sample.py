from __future__ import annotations

import datetime
from collections.abc import Mapping
from typing import Any, Self, TypeVar

from attrs import define as _attrs_define
from attrs import field as _attrs_field

T = TypeVar("T", bound="GroupLagSample")


@_attrs_define
class GroupLagSample:
    """
    Attributes:
        at (datetime.datetime): When the sample was taken. Example: 2026-01-31 12:00:00+00:00.
        lag (int): Retained records that were neither acknowledged nor parked.
        members (int): The members of an ordered group.
    """

    at: datetime.datetime
    lag: int
    members: int
    additional_properties: dict[str, Any] = _attrs_field(init=False, factory=dict)

    def to_dict(self) -> dict[str, Any]:
        at = self.at.isoformat()

        lag = self.lag

        members = self.members

        field_dict: dict[str, Any] = {}
        field_dict.update(self.additional_properties)
        field_dict.update(
            {
                "at": at,
                "lag": lag,
                "members": members,
            }
        )

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)
        at = datetime.datetime.fromisoformat(d.pop("at"))

        lag = d.pop("lag")

        members = d.pop("members")

        group_lag_sample = cls(
            at=at,
            lag=lag,
            members=members,
        )

        group_lag_sample.additional_properties = d
        return group_lag_sample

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
