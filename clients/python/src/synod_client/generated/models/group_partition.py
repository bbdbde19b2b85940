from __future__ import annotations

import datetime
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, Self, TypeVar

from attrs import define as _attrs_define
from attrs import field as _attrs_field

from ..types import UNSET, Unset

if TYPE_CHECKING:
    from ..models.stuck_record import StuckRecord


T = TypeVar("T", bound="GroupPartition")


@_attrs_define
class GroupPartition:
    """
    Attributes:
        leased (int): Records that queue workers or HTTP workers hold. Members report theirs in `members`.
        next_offset (int): The offset at which the group continues.
        parked (int): Records that have used up their attempts, or that were parked on purpose.
        partition (int): The partition number, starting at 0.
        waiting (int): Records that wait for a retry, or for an earlier record with the same key.
        high_watermark (int | Unset): The end of the partition. Omitted, like `lag`, if no replica responded.
        lag (int | Unset): Retained records that are neither acknowledged nor parked.
        oldest_at (datetime.datetime | Unset): When the oldest record that counts as lag was appended. Example:
            2026-01-31 12:00:00+00:00.
        owner (str | Unset): The member that owns the partition.
        release_in_ms (int | Unset): The time that the owner has left to hand the partition over.
        stuck (StuckRecord | Unset): The record at `nextOffset` keeps failing and holds up an ordered partition.
    """

    leased: int
    next_offset: int
    parked: int
    partition: int
    waiting: int
    high_watermark: int | Unset = UNSET
    lag: int | Unset = UNSET
    oldest_at: datetime.datetime | Unset = UNSET
    owner: str | Unset = UNSET
    release_in_ms: int | Unset = UNSET
    stuck: StuckRecord | Unset = UNSET
    additional_properties: dict[str, Any] = _attrs_field(init=False, factory=dict)

    def to_dict(self) -> dict[str, Any]:
        leased = self.leased

        next_offset = self.next_offset

        parked = self.parked

        partition = self.partition

        waiting = self.waiting

        high_watermark = self.high_watermark

        lag = self.lag

        oldest_at: str | Unset = UNSET
        if not isinstance(self.oldest_at, Unset):
            oldest_at = self.oldest_at.isoformat()

        owner = self.owner

        release_in_ms = self.release_in_ms

        stuck: dict[str, Any] | Unset = UNSET
        if not isinstance(self.stuck, Unset):
            stuck = self.stuck.to_dict()

        field_dict: dict[str, Any] = {}
        field_dict.update(self.additional_properties)
        field_dict.update(
            {
                "leased": leased,
                "nextOffset": next_offset,
                "parked": parked,
                "partition": partition,
                "waiting": waiting,
            }
        )
        if high_watermark is not UNSET:
            field_dict["highWatermark"] = high_watermark
        if lag is not UNSET:
            field_dict["lag"] = lag
        if oldest_at is not UNSET:
            field_dict["oldestAt"] = oldest_at
        if owner is not UNSET:
            field_dict["owner"] = owner
        if release_in_ms is not UNSET:
            field_dict["releaseInMs"] = release_in_ms
        if stuck is not UNSET:
            field_dict["stuck"] = stuck

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        from ..models.stuck_record import StuckRecord

        d = dict(src_dict)
        leased = d.pop("leased")

        next_offset = d.pop("nextOffset")

        parked = d.pop("parked")

        partition = d.pop("partition")

        waiting = d.pop("waiting")

        high_watermark = d.pop("highWatermark", UNSET)

        lag = d.pop("lag", UNSET)

        _oldest_at = d.pop("oldestAt", UNSET)
        oldest_at: datetime.datetime | Unset
        if isinstance(_oldest_at, Unset):
            oldest_at = UNSET
        else:
            oldest_at = datetime.datetime.fromisoformat(_oldest_at)

        owner = d.pop("owner", UNSET)

        release_in_ms = d.pop("releaseInMs", UNSET)

        _stuck = d.pop("stuck", UNSET)
        stuck: StuckRecord | Unset
        if isinstance(_stuck, Unset):
            stuck = UNSET
        else:
            stuck = StuckRecord.from_dict(_stuck)

        group_partition = cls(
            leased=leased,
            next_offset=next_offset,
            parked=parked,
            partition=partition,
            waiting=waiting,
            high_watermark=high_watermark,
            lag=lag,
            oldest_at=oldest_at,
            owner=owner,
            release_in_ms=release_in_ms,
            stuck=stuck,
        )

        group_partition.additional_properties = d
        return group_partition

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
