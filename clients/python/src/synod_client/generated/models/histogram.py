from __future__ import annotations

import datetime
from collections.abc import Mapping
from typing import Any, Self, TypeVar, cast

from attrs import define as _attrs_define
from attrs import field as _attrs_field

T = TypeVar("T", bound="Histogram")


@_attrs_define
class Histogram:
    """
    Attributes:
        bucket_ms (int): The length of a bucket.
        counts (list[int]): One count per bucket, oldest first.
        from_ (datetime.datetime): The start of the first bucket. Example: 2026-01-31 12:00:00+00:00.
        missing_partitions (list[int]): Partitions that are not counted, because none of their replicas responded.
        to (datetime.datetime): The exclusive end of the last bucket, which may be shorter than the others. Example:
            2026-01-31 12:00:00+00:00.
    """

    bucket_ms: int
    counts: list[int]
    from_: datetime.datetime
    missing_partitions: list[int]
    to: datetime.datetime
    additional_properties: dict[str, Any] = _attrs_field(init=False, factory=dict)

    def to_dict(self) -> dict[str, Any]:
        bucket_ms = self.bucket_ms

        counts = self.counts

        from_ = self.from_.isoformat()

        missing_partitions = self.missing_partitions

        to = self.to.isoformat()

        field_dict: dict[str, Any] = {}
        field_dict.update(self.additional_properties)
        field_dict.update(
            {
                "bucketMs": bucket_ms,
                "counts": counts,
                "from": from_,
                "missingPartitions": missing_partitions,
                "to": to,
            }
        )

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)
        bucket_ms = d.pop("bucketMs")

        counts = cast(list[int], d.pop("counts"))

        from_ = datetime.datetime.fromisoformat(d.pop("from"))

        missing_partitions = cast(list[int], d.pop("missingPartitions"))

        to = datetime.datetime.fromisoformat(d.pop("to"))

        histogram = cls(
            bucket_ms=bucket_ms,
            counts=counts,
            from_=from_,
            missing_partitions=missing_partitions,
            to=to,
        )

        histogram.additional_properties = d
        return histogram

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
