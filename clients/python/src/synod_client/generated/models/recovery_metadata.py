from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Self, TypeVar, cast

from attrs import define as _attrs_define
from attrs import field as _attrs_field

from ..models.recovery_metadata_copy import RecoveryMetadataCopy
from ..types import UNSET, Unset

T = TypeVar("T", bound="RecoveryMetadata")


@_attrs_define
class RecoveryMetadata:
    """Omitted if the metadata has a majority.

    Attributes:
        broker (str): The broker that continues. Example: 1.
        copy (RecoveryMetadataCopy): `none`: no copy survives, and the partition starts empty. `damaged`: it cannot be
            recovered.
        undecided_count (int): Log entries that are kept although they may never have been acknowledged.
        voters (list[str]): The voters, of which no majority is left.
        next_offset (int | Unset): Records below this offset are kept. Later ones may be lost.
    """

    broker: str
    copy: RecoveryMetadataCopy
    undecided_count: int
    voters: list[str]
    next_offset: int | Unset = UNSET
    additional_properties: dict[str, Any] = _attrs_field(init=False, factory=dict)

    def to_dict(self) -> dict[str, Any]:
        broker = self.broker

        copy = self.copy.value

        undecided_count = self.undecided_count

        voters = self.voters

        next_offset = self.next_offset

        field_dict: dict[str, Any] = {}
        field_dict.update(self.additional_properties)
        field_dict.update(
            {
                "broker": broker,
                "copy": copy,
                "undecidedCount": undecided_count,
                "voters": voters,
            }
        )
        if next_offset is not UNSET:
            field_dict["nextOffset"] = next_offset

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)
        broker = d.pop("broker")

        copy = RecoveryMetadataCopy(d.pop("copy"))

        undecided_count = d.pop("undecidedCount")

        voters = cast(list[str], d.pop("voters"))

        next_offset = d.pop("nextOffset", UNSET)

        recovery_metadata = cls(
            broker=broker,
            copy=copy,
            undecided_count=undecided_count,
            voters=voters,
            next_offset=next_offset,
        )

        recovery_metadata.additional_properties = d
        return recovery_metadata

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
