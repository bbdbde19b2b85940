from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Self, TypeVar

from attrs import define as _attrs_define

from ..types import UNSET, Unset

T = TypeVar("T", bound="AckPosition")


@_attrs_define
class AckPosition:
    """
    Attributes:
        next_offset (int): The offset at which the group continues.
        partition (int): The partition number, starting at 0.
        fence (int | Unset): Ordered mode: the fence from `assigned`. Without it, only records that were sent since then
            count.
    """

    next_offset: int
    partition: int
    fence: int | Unset = UNSET

    def to_dict(self) -> dict[str, Any]:
        next_offset = self.next_offset

        partition = self.partition

        fence = self.fence

        field_dict: dict[str, Any] = {}

        field_dict.update(
            {
                "nextOffset": next_offset,
                "partition": partition,
            }
        )
        if fence is not UNSET:
            field_dict["fence"] = fence

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)
        next_offset = d.pop("nextOffset")

        partition = d.pop("partition")

        fence = d.pop("fence", UNSET)

        ack_position = cls(
            next_offset=next_offset,
            partition=partition,
            fence=fence,
        )

        return ack_position
