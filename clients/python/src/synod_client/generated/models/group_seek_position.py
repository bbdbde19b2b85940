from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Self, TypeVar

from attrs import define as _attrs_define
from attrs import field as _attrs_field

T = TypeVar("T", bound="GroupSeekPosition")


@_attrs_define
class GroupSeekPosition:
    """
    Attributes:
        after (int): The group’s next offset after the seek.
        before (int): The group’s next offset just before the seek.
        partition (int): The partition number, starting at 0.
        records (int): Positive: records are skipped, including those that wait for their key. Negative: records are
            delivered again.
    """

    after: int
    before: int
    partition: int
    records: int
    additional_properties: dict[str, Any] = _attrs_field(init=False, factory=dict)

    def to_dict(self) -> dict[str, Any]:
        after = self.after

        before = self.before

        partition = self.partition

        records = self.records

        field_dict: dict[str, Any] = {}
        field_dict.update(self.additional_properties)
        field_dict.update(
            {
                "after": after,
                "before": before,
                "partition": partition,
                "records": records,
            }
        )

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)
        after = d.pop("after")

        before = d.pop("before")

        partition = d.pop("partition")

        records = d.pop("records")

        group_seek_position = cls(
            after=after,
            before=before,
            partition=partition,
            records=records,
        )

        group_seek_position.additional_properties = d
        return group_seek_position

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
