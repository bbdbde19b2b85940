from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, Self, TypeVar

from attrs import define as _attrs_define
from attrs import field as _attrs_field

if TYPE_CHECKING:
    from ..models.group_lag_sample import GroupLagSample


T = TypeVar("T", bound="GroupLag")


@_attrs_define
class GroupLag:
    """
    Attributes:
        interval_ms (int): The usual time between two samples.
        samples (list[GroupLagSample]): Oldest first.
    """

    interval_ms: int
    samples: list[GroupLagSample]
    additional_properties: dict[str, Any] = _attrs_field(init=False, factory=dict)

    def to_dict(self) -> dict[str, Any]:
        interval_ms = self.interval_ms

        samples = []
        for samples_item_data in self.samples:
            samples_item = samples_item_data.to_dict()
            samples.append(samples_item)

        field_dict: dict[str, Any] = {}
        field_dict.update(self.additional_properties)
        field_dict.update(
            {
                "intervalMs": interval_ms,
                "samples": samples,
            }
        )

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        from ..models.group_lag_sample import GroupLagSample

        d = dict(src_dict)
        interval_ms = d.pop("intervalMs")

        samples = []
        _samples = d.pop("samples")
        for samples_item_data in _samples:
            samples_item = GroupLagSample.from_dict(samples_item_data)

            samples.append(samples_item)

        group_lag = cls(
            interval_ms=interval_ms,
            samples=samples,
        )

        group_lag.additional_properties = d
        return group_lag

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
