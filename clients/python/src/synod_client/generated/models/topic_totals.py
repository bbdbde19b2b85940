from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Self, TypeVar

from attrs import define as _attrs_define
from attrs import field as _attrs_field

T = TypeVar("T", bound="TopicTotals")


@_attrs_define
class TopicTotals:
    """Only with `stats=true`. Covers the topics of all pages.

    Attributes:
        missing_partitions (int): Partitions that the sums omit, because none of their replicas responded.
        partitions (int): The number of their partitions.
        records (int): The number of retained records.
        records_per_second (float): Records stored per second, over the last 5 to 10 seconds.
        size_bytes (int): The size of one replica of each partition.
        topics (int): The number of topics.
    """

    missing_partitions: int
    partitions: int
    records: int
    records_per_second: float
    size_bytes: int
    topics: int
    additional_properties: dict[str, Any] = _attrs_field(init=False, factory=dict)

    def to_dict(self) -> dict[str, Any]:
        missing_partitions = self.missing_partitions

        partitions = self.partitions

        records = self.records

        records_per_second = self.records_per_second

        size_bytes = self.size_bytes

        topics = self.topics

        field_dict: dict[str, Any] = {}
        field_dict.update(self.additional_properties)
        field_dict.update(
            {
                "missingPartitions": missing_partitions,
                "partitions": partitions,
                "records": records,
                "recordsPerSecond": records_per_second,
                "sizeBytes": size_bytes,
                "topics": topics,
            }
        )

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)
        missing_partitions = d.pop("missingPartitions")

        partitions = d.pop("partitions")

        records = d.pop("records")

        records_per_second = d.pop("recordsPerSecond")

        size_bytes = d.pop("sizeBytes")

        topics = d.pop("topics")

        topic_totals = cls(
            missing_partitions=missing_partitions,
            partitions=partitions,
            records=records,
            records_per_second=records_per_second,
            size_bytes=size_bytes,
            topics=topics,
        )

        topic_totals.additional_properties = d
        return topic_totals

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
