from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Self, TypeVar

from attrs import define as _attrs_define
from attrs import field as _attrs_field

T = TypeVar("T", bound="HealthCondition")


@_attrs_define
class HealthCondition:
    """
    Attributes:
        lasted_ms (int): For how long it has lasted.
        message (str): What the broker has found.
        name (str): Such as `disk-slow`. The manual’s page on monitoring lists the names.
    """

    lasted_ms: int
    message: str
    name: str
    additional_properties: dict[str, Any] = _attrs_field(init=False, factory=dict)

    def to_dict(self) -> dict[str, Any]:
        lasted_ms = self.lasted_ms

        message = self.message

        name = self.name

        field_dict: dict[str, Any] = {}
        field_dict.update(self.additional_properties)
        field_dict.update(
            {
                "lastedMs": lasted_ms,
                "message": message,
                "name": name,
            }
        )

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)
        lasted_ms = d.pop("lastedMs")

        message = d.pop("message")

        name = d.pop("name")

        health_condition = cls(
            lasted_ms=lasted_ms,
            message=message,
            name=name,
        )

        health_condition.additional_properties = d
        return health_condition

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
