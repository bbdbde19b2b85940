from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Self, TypeVar

from attrs import define as _attrs_define

from ..types import UNSET, Unset

T = TypeVar("T", bound="ReleasedPartition")


@_attrs_define
class ReleasedPartition:
    """
    Attributes:
        partition (int): The partition number, starting at 0.
        fence (int | Unset): Grows whenever a partition of an ordered group changes hands.
    """

    partition: int
    fence: int | Unset = UNSET

    def to_dict(self) -> dict[str, Any]:
        partition = self.partition

        fence = self.fence

        field_dict: dict[str, Any] = {}

        field_dict.update(
            {
                "partition": partition,
            }
        )
        if fence is not UNSET:
            field_dict["fence"] = fence

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)
        partition = d.pop("partition")

        fence = d.pop("fence", UNSET)

        released_partition = cls(
            partition=partition,
            fence=fence,
        )

        return released_partition
