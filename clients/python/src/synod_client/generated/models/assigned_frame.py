from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, Self, TypeVar

from attrs import define as _attrs_define

from ..models.assigned_frame_type import AssignedFrameType

if TYPE_CHECKING:
    from ..models.partition_assignment import PartitionAssignment


T = TypeVar("T", bound="AssignedFrame")


@_attrs_define
class AssignedFrame:
    """The member now also owns these partitions. With an unchanged fence, this cancels `revoking`.

    Attributes:
        partitions (list[PartitionAssignment]):
        sid (str): A subscription id that the client chooses. It must be unique within the session. Example: a.
        type_ (AssignedFrameType):
    """

    partitions: list[PartitionAssignment]
    sid: str
    type_: AssignedFrameType

    def to_dict(self) -> dict[str, Any]:
        partitions = []
        for partitions_item_data in self.partitions:
            partitions_item = partitions_item_data.to_dict()
            partitions.append(partitions_item)

        sid = self.sid

        type_ = self.type_.value

        field_dict: dict[str, Any] = {}

        field_dict.update(
            {
                "partitions": partitions,
                "sid": sid,
                "type": type_,
            }
        )

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        from ..models.partition_assignment import PartitionAssignment

        d = dict(src_dict)
        partitions = []
        _partitions = d.pop("partitions")
        for partitions_item_data in _partitions:
            partitions_item = PartitionAssignment.from_dict(partitions_item_data)

            partitions.append(partitions_item)

        sid = d.pop("sid")

        type_ = AssignedFrameType(d.pop("type"))

        assigned_frame = cls(
            partitions=partitions,
            sid=sid,
            type_=type_,
        )

        return assigned_frame
