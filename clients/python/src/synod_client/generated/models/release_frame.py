from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, Self, TypeVar

from attrs import define as _attrs_define

from ..models.release_frame_type import ReleaseFrameType

if TYPE_CHECKING:
    from ..models.released_partition import ReleasedPartition


T = TypeVar("T", bound="ReleaseFrame")


@_attrs_define
class ReleaseFrame:
    """Gives partitions back to an ordered group. `revoked` follows.

    Attributes:
        partitions (list[ReleasedPartition]):
        sid (str): A subscription id that the client chooses. It must be unique within the session. Example: a.
        type_ (ReleaseFrameType):
    """

    partitions: list[ReleasedPartition]
    sid: str
    type_: ReleaseFrameType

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
        from ..models.released_partition import ReleasedPartition

        d = dict(src_dict)
        partitions = []
        _partitions = d.pop("partitions")
        for partitions_item_data in _partitions:
            partitions_item = ReleasedPartition.from_dict(partitions_item_data)

            partitions.append(partitions_item)

        sid = d.pop("sid")

        type_ = ReleaseFrameType(d.pop("type"))

        release_frame = cls(
            partitions=partitions,
            sid=sid,
            type_=type_,
        )

        return release_frame
