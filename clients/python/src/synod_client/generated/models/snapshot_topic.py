from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, Self, TypeVar

from attrs import define as _attrs_define

if TYPE_CHECKING:
    from ..models.snapshot_partition import SnapshotPartition


T = TypeVar("T", bound="SnapshotTopic")


@_attrs_define
class SnapshotTopic:
    """
    Attributes:
        name (str): The name of a topic. Example: orders.
        partitions (list[SnapshotPartition]):
    """

    name: str
    partitions: list[SnapshotPartition]

    def to_dict(self) -> dict[str, Any]:
        name = self.name

        partitions = []
        for partitions_item_data in self.partitions:
            partitions_item = partitions_item_data.to_dict()
            partitions.append(partitions_item)

        field_dict: dict[str, Any] = {}

        field_dict.update(
            {
                "name": name,
                "partitions": partitions,
            }
        )

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        from ..models.snapshot_partition import SnapshotPartition

        d = dict(src_dict)
        name = d.pop("name")

        partitions = []
        _partitions = d.pop("partitions")
        for partitions_item_data in _partitions:
            partitions_item = SnapshotPartition.from_dict(partitions_item_data)

            partitions.append(partitions_item)

        snapshot_topic = cls(
            name=name,
            partitions=partitions,
        )

        return snapshot_topic
