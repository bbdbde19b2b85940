from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Self, TypeVar, cast

from attrs import define as _attrs_define
from attrs import field as _attrs_field

from ..models.recovery_partitions_item_copy import RecoveryPartitionsItemCopy
from ..types import UNSET, Unset

T = TypeVar("T", bound="RecoveryPartitionsItem")


@_attrs_define
class RecoveryPartitionsItem:
    """
    Attributes:
        broker (str): The broker that continues. Example: 1.
        copy (RecoveryPartitionsItemCopy): `none`: no copy survives, and the partition starts empty. `damaged`: it
            cannot be recovered.
        partition (int): The partition number, starting at 0.
        topic (str): The topic, which may be internal. Example: orders.
        undecided_count (int): Log entries that are kept although they may never have been acknowledged.
        voters (list[str]): The voters, of which no majority is left.
        next_offset (int | Unset): Records below this offset are kept. Later ones may be lost.
    """

    broker: str
    copy: RecoveryPartitionsItemCopy
    partition: int
    topic: str
    undecided_count: int
    voters: list[str]
    next_offset: int | Unset = UNSET
    additional_properties: dict[str, Any] = _attrs_field(init=False, factory=dict)

    def to_dict(self) -> dict[str, Any]:
        broker = self.broker

        copy = self.copy.value

        partition = self.partition

        topic = self.topic

        undecided_count = self.undecided_count

        voters = self.voters

        next_offset = self.next_offset

        field_dict: dict[str, Any] = {}
        field_dict.update(self.additional_properties)
        field_dict.update(
            {
                "broker": broker,
                "copy": copy,
                "partition": partition,
                "topic": topic,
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

        copy = RecoveryPartitionsItemCopy(d.pop("copy"))

        partition = d.pop("partition")

        topic = d.pop("topic")

        undecided_count = d.pop("undecidedCount")

        voters = cast(list[str], d.pop("voters"))

        next_offset = d.pop("nextOffset", UNSET)

        recovery_partitions_item = cls(
            broker=broker,
            copy=copy,
            partition=partition,
            topic=topic,
            undecided_count=undecided_count,
            voters=voters,
            next_offset=next_offset,
        )

        recovery_partitions_item.additional_properties = d
        return recovery_partitions_item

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
