from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, Self, TypeVar

from attrs import define as _attrs_define

from ..models.revoked_frame_reason import RevokedFrameReason
from ..models.revoked_frame_type import RevokedFrameType

if TYPE_CHECKING:
    from ..models.partition_claim import PartitionClaim


T = TypeVar("T", bound="RevokedFrame")


@_attrs_define
class RevokedFrame:
    """The member no longer owns these partitions. Stop working on their records.

    Attributes:
        partitions (list[PartitionClaim]):
        reason (RevokedFrameReason):
        sid (str): A subscription id that the client chooses. It must be unique within the session. Example: a.
        type_ (RevokedFrameType):
    """

    partitions: list[PartitionClaim]
    reason: RevokedFrameReason
    sid: str
    type_: RevokedFrameType

    def to_dict(self) -> dict[str, Any]:
        partitions = []
        for partitions_item_data in self.partitions:
            partitions_item = partitions_item_data.to_dict()
            partitions.append(partitions_item)

        reason = self.reason.value

        sid = self.sid

        type_ = self.type_.value

        field_dict: dict[str, Any] = {}

        field_dict.update(
            {
                "partitions": partitions,
                "reason": reason,
                "sid": sid,
                "type": type_,
            }
        )

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        from ..models.partition_claim import PartitionClaim

        d = dict(src_dict)
        partitions = []
        _partitions = d.pop("partitions")
        for partitions_item_data in _partitions:
            partitions_item = PartitionClaim.from_dict(partitions_item_data)

            partitions.append(partitions_item)

        reason = RevokedFrameReason(d.pop("reason"))

        sid = d.pop("sid")

        type_ = RevokedFrameType(d.pop("type"))

        revoked_frame = cls(
            partitions=partitions,
            reason=reason,
            sid=sid,
            type_=type_,
        )

        return revoked_frame
