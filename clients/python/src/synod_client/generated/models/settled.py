from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Self, TypeVar, cast

from attrs import define as _attrs_define
from attrs import field as _attrs_field

from ..types import UNSET, Unset

T = TypeVar("T", bound="Settled")


@_attrs_define
class Settled:
    """
    Attributes:
        lost (list[str]): Records that the delivery does not hold, or whose lease could not be extended.
        settled (int): The number of settled records.
        lease_ms (int | Unset): The new lease, if it was extended.
    """

    lost: list[str]
    settled: int
    lease_ms: int | Unset = UNSET
    additional_properties: dict[str, Any] = _attrs_field(init=False, factory=dict)

    def to_dict(self) -> dict[str, Any]:
        lost = self.lost

        settled = self.settled

        lease_ms = self.lease_ms

        field_dict: dict[str, Any] = {}
        field_dict.update(self.additional_properties)
        field_dict.update(
            {
                "lost": lost,
                "settled": settled,
            }
        )
        if lease_ms is not UNSET:
            field_dict["leaseMs"] = lease_ms

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)
        lost = cast(list[str], d.pop("lost"))

        settled = d.pop("settled")

        lease_ms = d.pop("leaseMs", UNSET)

        settled = cls(
            lost=lost,
            settled=settled,
            lease_ms=lease_ms,
        )

        settled.additional_properties = d
        return settled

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
