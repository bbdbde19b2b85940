from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, Self, TypeVar

from attrs import define as _attrs_define

from ..models.revoking_frame_type import RevokingFrameType

if TYPE_CHECKING:
    from ..models.partition_claim import PartitionClaim


T = TypeVar("T", bound="RevokingFrame")


@_attrs_define
class RevokingFrame:
    """No more records of these partitions follow. Finish, commit, and send `release`.

    Attributes:
        in_ms (int): The time until the member loses them anyway.
        partitions (list[PartitionClaim]):
        sid (str): A subscription id that the client chooses. It must be unique within the session. Example: a.
        type_ (RevokingFrameType):
    """

    in_ms: int
    partitions: list[PartitionClaim]
    sid: str
    type_: RevokingFrameType

    def to_dict(self) -> dict[str, Any]:
        in_ms = self.in_ms

        partitions = []
        for partitions_item_data in self.partitions:
            partitions_item = partitions_item_data.to_dict()
            partitions.append(partitions_item)

        sid = self.sid

        type_ = self.type_.value

        field_dict: dict[str, Any] = {}

        field_dict.update(
            {
                "inMs": in_ms,
                "partitions": partitions,
                "sid": sid,
                "type": type_,
            }
        )

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        from ..models.partition_claim import PartitionClaim

        d = dict(src_dict)
        in_ms = d.pop("inMs")

        partitions = []
        _partitions = d.pop("partitions")
        for partitions_item_data in _partitions:
            partitions_item = PartitionClaim.from_dict(partitions_item_data)

            partitions.append(partitions_item)

        sid = d.pop("sid")

        type_ = RevokingFrameType(d.pop("type"))

        revoking_frame = cls(
            in_ms=in_ms,
            partitions=partitions,
            sid=sid,
            type_=type_,
        )

        return revoking_frame
