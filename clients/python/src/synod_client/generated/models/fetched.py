from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, Self, TypeVar, cast

from attrs import define as _attrs_define
from attrs import field as _attrs_field

from ..models.fetched_why import FetchedWhy
from ..types import UNSET, Unset

if TYPE_CHECKING:
    from ..models.leased_record import LeasedRecord


T = TypeVar("T", bound="Fetched")


@_attrs_define
class Fetched:
    """
    Attributes:
        lease_ms (int): The time that is left to settle the records or to extend their lease.
        records (list[LeasedRecord]):
        topic_id (str): Changes if the topic is created again, here or in another cluster, which reuses its offsets.
        delivery (str | Unset): An opaque token for records that were leased together. At most 200 characters.
        lost (list[str] | Unset): Records that the delivery does not hold, or whose lease could not be extended.
        why (FetchedWhy | Unset): The reason for an empty response. `owned-by-members`: WebSocket members own the
            partitions. `open-full`: the group has reached `openMax`. `limited`: `concurrencyMax` or `ratePerSecond` holds
            the records back.
    """

    lease_ms: int
    records: list[LeasedRecord]
    topic_id: str
    delivery: str | Unset = UNSET
    lost: list[str] | Unset = UNSET
    why: FetchedWhy | Unset = UNSET
    additional_properties: dict[str, Any] = _attrs_field(init=False, factory=dict)

    def to_dict(self) -> dict[str, Any]:
        lease_ms = self.lease_ms

        records = []
        for records_item_data in self.records:
            records_item = records_item_data.to_dict()
            records.append(records_item)

        topic_id = self.topic_id

        delivery = self.delivery

        lost: list[str] | Unset = UNSET
        if not isinstance(self.lost, Unset):
            lost = self.lost

        why: str | Unset = UNSET
        if not isinstance(self.why, Unset):
            why = self.why.value

        field_dict: dict[str, Any] = {}
        field_dict.update(self.additional_properties)
        field_dict.update(
            {
                "leaseMs": lease_ms,
                "records": records,
                "topicId": topic_id,
            }
        )
        if delivery is not UNSET:
            field_dict["delivery"] = delivery
        if lost is not UNSET:
            field_dict["lost"] = lost
        if why is not UNSET:
            field_dict["why"] = why

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        from ..models.leased_record import LeasedRecord

        d = dict(src_dict)
        lease_ms = d.pop("leaseMs")

        records = []
        _records = d.pop("records")
        for records_item_data in _records:
            records_item = LeasedRecord.from_dict(records_item_data)

            records.append(records_item)

        topic_id = d.pop("topicId")

        delivery = d.pop("delivery", UNSET)

        lost = cast(list[str], d.pop("lost", UNSET))

        _why = d.pop("why", UNSET)
        why: FetchedWhy | Unset
        if isinstance(_why, Unset):
            why = UNSET
        else:
            why = FetchedWhy(_why)

        fetched = cls(
            lease_ms=lease_ms,
            records=records,
            topic_id=topic_id,
            delivery=delivery,
            lost=lost,
            why=why,
        )

        fetched.additional_properties = d
        return fetched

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
