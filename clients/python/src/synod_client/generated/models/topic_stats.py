from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Self, TypeVar, cast

from attrs import define as _attrs_define
from attrs import field as _attrs_field

from ..types import UNSET, Unset

T = TypeVar("T", bound="TopicStats")


@_attrs_define
class TopicStats:
    """Only with `stats=true`. The sums are omitted if no replica of some partition responds.

    Attributes:
        leaders (list[None | str]): The leader of each partition, or null if none is known.
        records (int | Unset): The number of retained records.
        records_per_second (float | Unset): Records stored per second, over the last 5 to 10 seconds.
        size_bytes (int | Unset): The size of one replica of each partition.
    """

    leaders: list[None | str]
    records: int | Unset = UNSET
    records_per_second: float | Unset = UNSET
    size_bytes: int | Unset = UNSET
    additional_properties: dict[str, Any] = _attrs_field(init=False, factory=dict)

    def to_dict(self) -> dict[str, Any]:
        leaders = []
        for leaders_item_data in self.leaders:
            leaders_item: None | str
            leaders_item = leaders_item_data
            leaders.append(leaders_item)

        records = self.records

        records_per_second = self.records_per_second

        size_bytes = self.size_bytes

        field_dict: dict[str, Any] = {}
        field_dict.update(self.additional_properties)
        field_dict.update(
            {
                "leaders": leaders,
            }
        )
        if records is not UNSET:
            field_dict["records"] = records
        if records_per_second is not UNSET:
            field_dict["recordsPerSecond"] = records_per_second
        if size_bytes is not UNSET:
            field_dict["sizeBytes"] = size_bytes

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)
        leaders = []
        _leaders = d.pop("leaders")
        for leaders_item_data in _leaders:

            def _parse_leaders_item(data: object) -> None | str:
                if data is None:
                    return data
                return cast(None | str, data)

            leaders_item = _parse_leaders_item(leaders_item_data)

            leaders.append(leaders_item)

        records = d.pop("records", UNSET)

        records_per_second = d.pop("recordsPerSecond", UNSET)

        size_bytes = d.pop("sizeBytes", UNSET)

        topic_stats = cls(
            leaders=leaders,
            records=records,
            records_per_second=records_per_second,
            size_bytes=size_bytes,
        )

        topic_stats.additional_properties = d
        return topic_stats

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
