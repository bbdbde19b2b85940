from __future__ import annotations

import datetime
from collections.abc import Mapping
from typing import Any, Self, TypeVar

from attrs import define as _attrs_define
from attrs import field as _attrs_field

from ..models.snapshot_broker_cause import SnapshotBrokerCause
from ..models.snapshot_broker_disk import SnapshotBrokerDisk
from ..models.snapshot_broker_membership import SnapshotBrokerMembership
from ..models.snapshot_broker_state import SnapshotBrokerState
from ..types import UNSET, Unset

T = TypeVar("T", bound="SnapshotBroker")


@_attrs_define
class SnapshotBroker:
    """
    Attributes:
        id (str): The broker’s id. Example: 1.
        lagging_count (int): The number of its replicas that lag by more than MaxLag.
        leader_count (int): The number of partitions that the broker leads.
        membership (SnapshotBrokerMembership): A draining broker receives no new replicas.
        state (SnapshotBrokerState): `fenced`: reachable, but excluded from voting because its store lost data or was
            replaced.
        url (str): The broker’s URL for clients.
        voter (bool): Whether the broker votes on the metadata.
        cause (SnapshotBrokerCause | Unset): `started`: a new process runs. `process-ended`: its port refuses
            connections. `silent`: it does not respond, and may be paused or cut off.
        disk (SnapshotBrokerDisk | Unset): Whether the broker’s disk accepts writes. Omitted while its heartbeats do not
            arrive.
        since (datetime.datetime | Unset): When the broker entered this state, if that is known. Example: 2026-01-31
            12:00:00+00:00.
    """

    id: str
    lagging_count: int
    leader_count: int
    membership: SnapshotBrokerMembership
    state: SnapshotBrokerState
    url: str
    voter: bool
    cause: SnapshotBrokerCause | Unset = UNSET
    disk: SnapshotBrokerDisk | Unset = UNSET
    since: datetime.datetime | Unset = UNSET
    additional_properties: dict[str, Any] = _attrs_field(init=False, factory=dict)

    def to_dict(self) -> dict[str, Any]:
        id = self.id

        lagging_count = self.lagging_count

        leader_count = self.leader_count

        membership = self.membership.value

        state = self.state.value

        url = self.url

        voter = self.voter

        cause: str | Unset = UNSET
        if not isinstance(self.cause, Unset):
            cause = self.cause.value

        disk: str | Unset = UNSET
        if not isinstance(self.disk, Unset):
            disk = self.disk.value

        since: str | Unset = UNSET
        if not isinstance(self.since, Unset):
            since = self.since.isoformat()

        field_dict: dict[str, Any] = {}
        field_dict.update(self.additional_properties)
        field_dict.update(
            {
                "id": id,
                "laggingCount": lagging_count,
                "leaderCount": leader_count,
                "membership": membership,
                "state": state,
                "url": url,
                "voter": voter,
            }
        )
        if cause is not UNSET:
            field_dict["cause"] = cause
        if disk is not UNSET:
            field_dict["disk"] = disk
        if since is not UNSET:
            field_dict["since"] = since

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)
        id = d.pop("id")

        lagging_count = d.pop("laggingCount")

        leader_count = d.pop("leaderCount")

        membership = SnapshotBrokerMembership(d.pop("membership"))

        state = SnapshotBrokerState(d.pop("state"))

        url = d.pop("url")

        voter = d.pop("voter")

        _cause = d.pop("cause", UNSET)
        cause: SnapshotBrokerCause | Unset
        if isinstance(_cause, Unset):
            cause = UNSET
        else:
            cause = SnapshotBrokerCause(_cause)

        _disk = d.pop("disk", UNSET)
        disk: SnapshotBrokerDisk | Unset
        if isinstance(_disk, Unset):
            disk = UNSET
        else:
            disk = SnapshotBrokerDisk(_disk)

        _since = d.pop("since", UNSET)
        since: datetime.datetime | Unset
        if isinstance(_since, Unset):
            since = UNSET
        else:
            since = datetime.datetime.fromisoformat(_since)

        snapshot_broker = cls(
            id=id,
            lagging_count=lagging_count,
            leader_count=leader_count,
            membership=membership,
            state=state,
            url=url,
            voter=voter,
            cause=cause,
            disk=disk,
            since=since,
        )

        snapshot_broker.additional_properties = d
        return snapshot_broker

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
