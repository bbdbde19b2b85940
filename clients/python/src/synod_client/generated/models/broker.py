from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, Self, TypeVar

from attrs import define as _attrs_define
from attrs import field as _attrs_field

from ..models.broker_disk import BrokerDisk
from ..models.broker_membership import BrokerMembership
from ..models.broker_state import BrokerState
from ..types import UNSET, Unset

if TYPE_CHECKING:
    from ..models.broker_lag import BrokerLag
    from ..models.stage_latencies import StageLatencies


T = TypeVar("T", bound="Broker")


@_attrs_define
class Broker:
    """
    Attributes:
        failure_domain (str): A rack or zone. The replicas of a partition are spread across failure domains.
        feature_level_max (int): The highest feature level that the broker supports.
        id (str): The broker’s id. Example: 1.
        leader_count (int): The number of partitions that the broker leads.
        membership (BrokerMembership): A draining broker receives no new replicas.
        replica_count (int): The number of replicas that the broker holds.
        state (BrokerState): `fenced`: reachable, but excluded from voting because its store lost data or was replaced.
        url (str): The broker’s URL for clients.
        version (str):
        disk (BrokerDisk | Unset): Whether the broker’s disk accepts writes. Omitted while its heartbeats do not arrive.
        disk_free_bytes (int | Unset): Free space on the disk of the data folder.
        disk_size_bytes (int | Unset): The size of that disk.
        lag (BrokerLag | Unset): The lag of this broker’s slowest replica, among the partitions that the responding
            broker leads. Omitted if there are no such replicas.
        latency (StageLatencies | Unset): The latency of each stage over the last 30 to 60 seconds. Stages that did not
            run are omitted. `replication` is the time that this broker takes to store a batch on a majority.

            - `queue`: Time that the oldest record of a batch waited to be proposed.
            - `journal`: Time to write and sync one journal batch.
            - `replication`: Time from proposal to apply at the leader (sampled).
            - `apply`: Time to apply one batch of chosen entries to the state machine.
            - `append`: Time from an append request to its receipt, including forwarding.
            - `fanOut`: Time from reading records for a subscriber to writing them to its socket.
        pending_store (str | Unset): The new store that is waiting to replace the broker’s lost store.
        reason (str | Unset): Why the broker is fenced.
        records_per_second (float | Unset): Records stored per second, over the last 5 to 10 seconds.
    """

    failure_domain: str
    feature_level_max: int
    id: str
    leader_count: int
    membership: BrokerMembership
    replica_count: int
    state: BrokerState
    url: str
    version: str
    disk: BrokerDisk | Unset = UNSET
    disk_free_bytes: int | Unset = UNSET
    disk_size_bytes: int | Unset = UNSET
    lag: BrokerLag | Unset = UNSET
    latency: StageLatencies | Unset = UNSET
    pending_store: str | Unset = UNSET
    reason: str | Unset = UNSET
    records_per_second: float | Unset = UNSET
    additional_properties: dict[str, Any] = _attrs_field(init=False, factory=dict)

    def to_dict(self) -> dict[str, Any]:
        failure_domain = self.failure_domain

        feature_level_max = self.feature_level_max

        id = self.id

        leader_count = self.leader_count

        membership = self.membership.value

        replica_count = self.replica_count

        state = self.state.value

        url = self.url

        version = self.version

        disk: str | Unset = UNSET
        if not isinstance(self.disk, Unset):
            disk = self.disk.value

        disk_free_bytes = self.disk_free_bytes

        disk_size_bytes = self.disk_size_bytes

        lag: dict[str, Any] | Unset = UNSET
        if not isinstance(self.lag, Unset):
            lag = self.lag.to_dict()

        latency: dict[str, Any] | Unset = UNSET
        if not isinstance(self.latency, Unset):
            latency = self.latency.to_dict()

        pending_store = self.pending_store

        reason = self.reason

        records_per_second = self.records_per_second

        field_dict: dict[str, Any] = {}
        field_dict.update(self.additional_properties)
        field_dict.update(
            {
                "failureDomain": failure_domain,
                "featureLevelMax": feature_level_max,
                "id": id,
                "leaderCount": leader_count,
                "membership": membership,
                "replicaCount": replica_count,
                "state": state,
                "url": url,
                "version": version,
            }
        )
        if disk is not UNSET:
            field_dict["disk"] = disk
        if disk_free_bytes is not UNSET:
            field_dict["diskFreeBytes"] = disk_free_bytes
        if disk_size_bytes is not UNSET:
            field_dict["diskSizeBytes"] = disk_size_bytes
        if lag is not UNSET:
            field_dict["lag"] = lag
        if latency is not UNSET:
            field_dict["latency"] = latency
        if pending_store is not UNSET:
            field_dict["pendingStore"] = pending_store
        if reason is not UNSET:
            field_dict["reason"] = reason
        if records_per_second is not UNSET:
            field_dict["recordsPerSecond"] = records_per_second

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        from ..models.broker_lag import BrokerLag
        from ..models.stage_latencies import StageLatencies

        d = dict(src_dict)
        failure_domain = d.pop("failureDomain")

        feature_level_max = d.pop("featureLevelMax")

        id = d.pop("id")

        leader_count = d.pop("leaderCount")

        membership = BrokerMembership(d.pop("membership"))

        replica_count = d.pop("replicaCount")

        state = BrokerState(d.pop("state"))

        url = d.pop("url")

        version = d.pop("version")

        _disk = d.pop("disk", UNSET)
        disk: BrokerDisk | Unset
        if isinstance(_disk, Unset):
            disk = UNSET
        else:
            disk = BrokerDisk(_disk)

        disk_free_bytes = d.pop("diskFreeBytes", UNSET)

        disk_size_bytes = d.pop("diskSizeBytes", UNSET)

        _lag = d.pop("lag", UNSET)
        lag: BrokerLag | Unset
        if isinstance(_lag, Unset):
            lag = UNSET
        else:
            lag = BrokerLag.from_dict(_lag)

        _latency = d.pop("latency", UNSET)
        latency: StageLatencies | Unset
        if isinstance(_latency, Unset):
            latency = UNSET
        else:
            latency = StageLatencies.from_dict(_latency)

        pending_store = d.pop("pendingStore", UNSET)

        reason = d.pop("reason", UNSET)

        records_per_second = d.pop("recordsPerSecond", UNSET)

        broker = cls(
            failure_domain=failure_domain,
            feature_level_max=feature_level_max,
            id=id,
            leader_count=leader_count,
            membership=membership,
            replica_count=replica_count,
            state=state,
            url=url,
            version=version,
            disk=disk,
            disk_free_bytes=disk_free_bytes,
            disk_size_bytes=disk_size_bytes,
            lag=lag,
            latency=latency,
            pending_store=pending_store,
            reason=reason,
            records_per_second=records_per_second,
        )

        broker.additional_properties = d
        return broker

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
