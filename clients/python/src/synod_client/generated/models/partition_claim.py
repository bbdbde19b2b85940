from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Self, TypeVar

from attrs import define as _attrs_define

T = TypeVar("T", bound="PartitionClaim")


@_attrs_define
class PartitionClaim:
    """
    Attributes:
        fence (int): Grows whenever a partition of an ordered group changes hands.
        partition (int): The partition number, starting at 0.
    """

    fence: int
    partition: int

    def to_dict(self) -> dict[str, Any]:
        fence = self.fence

        partition = self.partition

        field_dict: dict[str, Any] = {}

        field_dict.update(
            {
                "fence": fence,
                "partition": partition,
            }
        )

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)
        fence = d.pop("fence")

        partition = d.pop("partition")

        partition_claim = cls(
            fence=fence,
            partition=partition,
        )

        return partition_claim
