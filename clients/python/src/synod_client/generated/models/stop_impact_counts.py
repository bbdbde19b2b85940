from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Self, TypeVar

from attrs import define as _attrs_define
from attrs import field as _attrs_field

T = TypeVar("T", bound="StopImpactCounts")


@_attrs_define
class StopImpactCounts:
    """
    Attributes:
        no_spare (int): Partitions with the impact `no-spare`.
        spare (int): Partitions with the impact `spare`.
        stops (int): Partitions with the impact `stops`.
        unknown (int): Partitions with the impact `unknown`.
    """

    no_spare: int
    spare: int
    stops: int
    unknown: int
    additional_properties: dict[str, Any] = _attrs_field(init=False, factory=dict)

    def to_dict(self) -> dict[str, Any]:
        no_spare = self.no_spare

        spare = self.spare

        stops = self.stops

        unknown = self.unknown

        field_dict: dict[str, Any] = {}
        field_dict.update(self.additional_properties)
        field_dict.update(
            {
                "noSpare": no_spare,
                "spare": spare,
                "stops": stops,
                "unknown": unknown,
            }
        )

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)
        no_spare = d.pop("noSpare")

        spare = d.pop("spare")

        stops = d.pop("stops")

        unknown = d.pop("unknown")

        stop_impact_counts = cls(
            no_spare=no_spare,
            spare=spare,
            stops=stops,
            unknown=unknown,
        )

        stop_impact_counts.additional_properties = d
        return stop_impact_counts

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
