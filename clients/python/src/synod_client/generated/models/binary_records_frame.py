from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, Self, TypeVar

from attrs import define as _attrs_define
from attrs import field as _attrs_field

from ..models.records_frame_type import RecordsFrameType
from ..types import UNSET, Unset

if TYPE_CHECKING:
    from ..models.session_record import SessionRecord


T = TypeVar("T", bound="BinaryRecordsFrame")


@_attrs_define
class BinaryRecordsFrame:
    """`records` in synod.v1.bin.

    Attributes:
        epoch (int): Starts at 0 and increases whenever a seek or reset moves the subscription.
        records (list[SessionRecord]):
        sid (str): A subscription id that the client chooses. It must be unique within the session. Example: a.
        type_ (RecordsFrameType):
        cursor (str | Unset): The position after this frame. Omitted only for a group.
        delivery (str | Unset): An opaque token for records that were leased together. At most 200 characters.
        fence (int | Unset): Grows whenever a partition of an ordered group changes hands.
        lease_ms (int | Unset): Queue mode: what is left of the delivery’s lease.
        source (str | Unset): Identifies the group and partition, to deduplicate outputs. Only a seek changes it.
    """

    epoch: int
    records: list[SessionRecord]
    sid: str
    type_: RecordsFrameType
    cursor: str | Unset = UNSET
    delivery: str | Unset = UNSET
    fence: int | Unset = UNSET
    lease_ms: int | Unset = UNSET
    source: str | Unset = UNSET
    additional_properties: dict[str, Any] = _attrs_field(init=False, factory=dict)

    def to_dict(self) -> dict[str, Any]:
        epoch = self.epoch

        records = []
        for records_item_data in self.records:
            records_item = records_item_data.to_dict()
            records.append(records_item)

        sid = self.sid

        type_ = self.type_.value

        cursor = self.cursor

        delivery = self.delivery

        fence = self.fence

        lease_ms = self.lease_ms

        source = self.source

        field_dict: dict[str, Any] = {}
        field_dict.update(self.additional_properties)
        field_dict.update(
            {
                "epoch": epoch,
                "records": records,
                "sid": sid,
                "type": type_,
            }
        )
        if cursor is not UNSET:
            field_dict["cursor"] = cursor
        if delivery is not UNSET:
            field_dict["delivery"] = delivery
        if fence is not UNSET:
            field_dict["fence"] = fence
        if lease_ms is not UNSET:
            field_dict["leaseMs"] = lease_ms
        if source is not UNSET:
            field_dict["source"] = source

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        from ..models.session_record import SessionRecord

        d = dict(src_dict)
        epoch = d.pop("epoch")

        records = []
        _records = d.pop("records")
        for records_item_data in _records:
            records_item = SessionRecord.from_dict(records_item_data)

            records.append(records_item)

        sid = d.pop("sid")

        type_ = RecordsFrameType(d.pop("type"))

        cursor = d.pop("cursor", UNSET)

        delivery = d.pop("delivery", UNSET)

        fence = d.pop("fence", UNSET)

        lease_ms = d.pop("leaseMs", UNSET)

        source = d.pop("source", UNSET)

        binary_records_frame = cls(
            epoch=epoch,
            records=records,
            sid=sid,
            type_=type_,
            cursor=cursor,
            delivery=delivery,
            fence=fence,
            lease_ms=lease_ms,
            source=source,
        )

        binary_records_frame.additional_properties = d
        return binary_records_frame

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
