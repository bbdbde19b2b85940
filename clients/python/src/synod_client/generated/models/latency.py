from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Self, TypeVar

from attrs import define as _attrs_define
from attrs import field as _attrs_field

T = TypeVar("T", bound="Latency")


@_attrs_define
class Latency:
    """
    Attributes:
        count (int): The number of measurements.
        p_50_ms (float): The median, in milliseconds.
        p_99_ms (float): The 99th percentile, in milliseconds.
    """

    count: int
    p_50_ms: float
    p_99_ms: float
    additional_properties: dict[str, Any] = _attrs_field(init=False, factory=dict)

    def to_dict(self) -> dict[str, Any]:
        count = self.count

        p_50_ms = self.p_50_ms

        p_99_ms = self.p_99_ms

        field_dict: dict[str, Any] = {}
        field_dict.update(self.additional_properties)
        field_dict.update(
            {
                "count": count,
                "p50Ms": p_50_ms,
                "p99Ms": p_99_ms,
            }
        )

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)
        count = d.pop("count")

        p_50_ms = d.pop("p50Ms")

        p_99_ms = d.pop("p99Ms")

        latency = cls(
            count=count,
            p_50_ms=p_50_ms,
            p_99_ms=p_99_ms,
        )

        latency.additional_properties = d
        return latency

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
