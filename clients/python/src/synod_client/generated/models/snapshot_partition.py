from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Self, TypeVar

from attrs import define as _attrs_define

from ..types import UNSET, Unset

T = TypeVar("T", bound="SnapshotPartition")


@_attrs_define
class SnapshotPartition:
    """
    Attributes:
        replica_count (int): The number of replicas.
        in_sync_count (int | Unset): 0 without a leader. Omitted if the leader has not reported it.
        leader (str | Unset): Omitted while the partition has no leader. Example: 1.
    """

    replica_count: int
    in_sync_count: int | Unset = UNSET
    leader: str | Unset = UNSET

    def to_dict(self) -> dict[str, Any]:
        replica_count = self.replica_count

        in_sync_count = self.in_sync_count

        leader = self.leader

        field_dict: dict[str, Any] = {}

        field_dict.update(
            {
                "replicaCount": replica_count,
            }
        )
        if in_sync_count is not UNSET:
            field_dict["inSyncCount"] = in_sync_count
        if leader is not UNSET:
            field_dict["leader"] = leader

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)
        replica_count = d.pop("replicaCount")

        in_sync_count = d.pop("inSyncCount", UNSET)

        leader = d.pop("leader", UNSET)

        snapshot_partition = cls(
            replica_count=replica_count,
            in_sync_count=in_sync_count,
            leader=leader,
        )

        return snapshot_partition
