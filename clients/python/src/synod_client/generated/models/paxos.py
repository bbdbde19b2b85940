from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, Self, TypeVar, cast

from attrs import define as _attrs_define
from attrs import field as _attrs_field

from ..models.paxos_role import PaxosRole
from ..types import UNSET, Unset

if TYPE_CHECKING:
    from ..models.leadership import Leadership
    from ..models.replica import Replica
    from ..models.slot_run import SlotRun


T = TypeVar("T", bound="Paxos")


@_attrs_define
class Paxos:
    """
    Attributes:
        accepted (str): The ballot of the last accepted entry.
        accepted_slot (int): The last slot accepted.
        answered_by (str): The broker that reported this state. Example: 1.
        ballot (str): The current ballot.
        chosen (int): The highest slot known to be chosen.
        high_watermark (int): The first offset that is not yet readable.
        in_sync_needed (int): Writes need this many replicas in sync: a majority, or `minInSync` if that is higher.
        leaderships (list[Leadership]): The last 16 elections that running brokers have seen, newest first.
        log_end (list[SlotRun]): The proposers of the last 64 chosen slots, oldest first. It omits slots that are older
            than all running brokers.
        max_lag_ms (int): A replica that lags by more milliseconds is not in sync.
        max_lag_slots (int): A replica that lags by more slots is not in sync.
        partition (int): The partition number, starting at 0.
        promised (str): The highest ballot promised.
        replicas (list[Replica]):
        role (PaxosRole):
        topic (str): The name of a topic. Example: orders.
        voters (list[str]): A majority of them decides.
        leader (str | Unset): Omitted until the replicas elect a leader. Example: 1.
    """

    accepted: str
    accepted_slot: int
    answered_by: str
    ballot: str
    chosen: int
    high_watermark: int
    in_sync_needed: int
    leaderships: list[Leadership]
    log_end: list[SlotRun]
    max_lag_ms: int
    max_lag_slots: int
    partition: int
    promised: str
    replicas: list[Replica]
    role: PaxosRole
    topic: str
    voters: list[str]
    leader: str | Unset = UNSET
    additional_properties: dict[str, Any] = _attrs_field(init=False, factory=dict)

    def to_dict(self) -> dict[str, Any]:
        accepted = self.accepted

        accepted_slot = self.accepted_slot

        answered_by = self.answered_by

        ballot = self.ballot

        chosen = self.chosen

        high_watermark = self.high_watermark

        in_sync_needed = self.in_sync_needed

        leaderships = []
        for leaderships_item_data in self.leaderships:
            leaderships_item = leaderships_item_data.to_dict()
            leaderships.append(leaderships_item)

        log_end = []
        for log_end_item_data in self.log_end:
            log_end_item = log_end_item_data.to_dict()
            log_end.append(log_end_item)

        max_lag_ms = self.max_lag_ms

        max_lag_slots = self.max_lag_slots

        partition = self.partition

        promised = self.promised

        replicas = []
        for replicas_item_data in self.replicas:
            replicas_item = replicas_item_data.to_dict()
            replicas.append(replicas_item)

        role = self.role.value

        topic = self.topic

        voters = self.voters

        leader = self.leader

        field_dict: dict[str, Any] = {}
        field_dict.update(self.additional_properties)
        field_dict.update(
            {
                "accepted": accepted,
                "acceptedSlot": accepted_slot,
                "answeredBy": answered_by,
                "ballot": ballot,
                "chosen": chosen,
                "highWatermark": high_watermark,
                "inSyncNeeded": in_sync_needed,
                "leaderships": leaderships,
                "logEnd": log_end,
                "maxLagMs": max_lag_ms,
                "maxLagSlots": max_lag_slots,
                "partition": partition,
                "promised": promised,
                "replicas": replicas,
                "role": role,
                "topic": topic,
                "voters": voters,
            }
        )
        if leader is not UNSET:
            field_dict["leader"] = leader

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        from ..models.leadership import Leadership
        from ..models.replica import Replica
        from ..models.slot_run import SlotRun

        d = dict(src_dict)
        accepted = d.pop("accepted")

        accepted_slot = d.pop("acceptedSlot")

        answered_by = d.pop("answeredBy")

        ballot = d.pop("ballot")

        chosen = d.pop("chosen")

        high_watermark = d.pop("highWatermark")

        in_sync_needed = d.pop("inSyncNeeded")

        leaderships = []
        _leaderships = d.pop("leaderships")
        for leaderships_item_data in _leaderships:
            leaderships_item = Leadership.from_dict(leaderships_item_data)

            leaderships.append(leaderships_item)

        log_end = []
        _log_end = d.pop("logEnd")
        for log_end_item_data in _log_end:
            log_end_item = SlotRun.from_dict(log_end_item_data)

            log_end.append(log_end_item)

        max_lag_ms = d.pop("maxLagMs")

        max_lag_slots = d.pop("maxLagSlots")

        partition = d.pop("partition")

        promised = d.pop("promised")

        replicas = []
        _replicas = d.pop("replicas")
        for replicas_item_data in _replicas:
            replicas_item = Replica.from_dict(replicas_item_data)

            replicas.append(replicas_item)

        role = PaxosRole(d.pop("role"))

        topic = d.pop("topic")

        voters = cast(list[str], d.pop("voters"))

        leader = d.pop("leader", UNSET)

        paxos = cls(
            accepted=accepted,
            accepted_slot=accepted_slot,
            answered_by=answered_by,
            ballot=ballot,
            chosen=chosen,
            high_watermark=high_watermark,
            in_sync_needed=in_sync_needed,
            leaderships=leaderships,
            log_end=log_end,
            max_lag_ms=max_lag_ms,
            max_lag_slots=max_lag_slots,
            partition=partition,
            promised=promised,
            replicas=replicas,
            role=role,
            topic=topic,
            voters=voters,
            leader=leader,
        )

        paxos.additional_properties = d
        return paxos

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
