from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Self, TypeVar

from attrs import define as _attrs_define

T = TypeVar("T", bound="PartitionAssignment")


@_attrs_define
class PartitionAssignment:
    """
    Attributes:
        attempt (int): Counts the attempts to process this record, starting at 1.
        fence (int): Grows whenever a partition of an ordered group changes hands.
        next_offset (int): The offset at which the group continues.
        partition (int): The partition number, starting at 0.
        source (str): Identifies the group and partition, to deduplicate outputs. Only a seek changes it.
    """

    attempt: int
    fence: int
    next_offset: int
    partition: int
    source: str

    def to_dict(self) -> dict[str, Any]:
        attempt = self.attempt

        fence = self.fence

        next_offset = self.next_offset

        partition = self.partition

        source = self.source

        field_dict: dict[str, Any] = {}

        field_dict.update(
            {
                "attempt": attempt,
                "fence": fence,
                "nextOffset": next_offset,
                "partition": partition,
                "source": source,
            }
        )

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)
        attempt = d.pop("attempt")

        fence = d.pop("fence")

        next_offset = d.pop("nextOffset")

        partition = d.pop("partition")

        source = d.pop("source")

        partition_assignment = cls(
            attempt=attempt,
            fence=fence,
            next_offset=next_offset,
            partition=partition,
            source=source,
        )

        return partition_assignment
