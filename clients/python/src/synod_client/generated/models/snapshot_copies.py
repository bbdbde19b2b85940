from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Self, TypeVar

from attrs import define as _attrs_define

T = TypeVar("T", bound="SnapshotCopies")


@_attrs_define
class SnapshotCopies:
    """
    Attributes:
        in_sync_count (int): The number of replicas that are in sync; 0 without a leader.
        in_sync_needed (int): Writes need this many replicas in sync: a majority, or `minInSync` if that is higher.
        partition_count (int): The number of partitions in this condition.
        replica_count (int): The number of replicas.
    """

    in_sync_count: int
    in_sync_needed: int
    partition_count: int
    replica_count: int

    def to_dict(self) -> dict[str, Any]:
        in_sync_count = self.in_sync_count

        in_sync_needed = self.in_sync_needed

        partition_count = self.partition_count

        replica_count = self.replica_count

        field_dict: dict[str, Any] = {}

        field_dict.update(
            {
                "inSyncCount": in_sync_count,
                "inSyncNeeded": in_sync_needed,
                "partitionCount": partition_count,
                "replicaCount": replica_count,
            }
        )

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)
        in_sync_count = d.pop("inSyncCount")

        in_sync_needed = d.pop("inSyncNeeded")

        partition_count = d.pop("partitionCount")

        replica_count = d.pop("replicaCount")

        snapshot_copies = cls(
            in_sync_count=in_sync_count,
            in_sync_needed=in_sync_needed,
            partition_count=partition_count,
            replica_count=replica_count,
        )

        return snapshot_copies
