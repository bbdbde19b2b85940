from __future__ import annotations

import datetime
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, Self, TypeVar

from attrs import define as _attrs_define
from attrs import field as _attrs_field

from ..models.group_mode import GroupMode
from ..models.group_summary_blocked_by import GroupSummaryBlockedBy
from ..types import UNSET, Unset

if TYPE_CHECKING:
    from ..models.group_rates import GroupRates
    from ..models.group_verdict import GroupVerdict
    from ..models.running_record import RunningRecord


T = TypeVar("T", bound="GroupSummary")


@_attrs_define
class GroupSummary:
    """
    Attributes:
        fetches (int): Fetches that wait for records or hold some. Queue workers and HTTP workers show up here.
        lag (int): Retained records that are neither acknowledged nor parked.
        lag_ms (int): The age of the oldest record that counts as lag, or 0.
        leased (int): Records that are running. Of a member, only the first in each partition counts.
        members (int): The members of an ordered group. HTTP workers and queue workers are not members.
        mode (GroupMode): `ordered`: each partition has one owner at a time. `queue`: each record is leased to one
            worker at a time.
        name (str): The name of a consumer group. Example: mailer.
        parked (int): Records that have used up their attempts, or that were parked on purpose.
        paused (bool): A paused group delivers no records. Workers can still settle the ones they have.
        stuck_partitions (int): Ordered partitions that wait for a failing record.
        topic (str): The name of a topic. Example: orders.
        unknown_partitions (int): Partitions that `lag` omits, because none of their replicas responded.
        used_at (datetime.datetime): When the group was last used. Example: 2026-01-31 12:00:00+00:00.
        verdict (GroupVerdict):
        waiting (int): Records that wait for a retry, or for an earlier record with the same key.
        blocked_by (GroupSummaryBlockedBy | Unset): Present while too many records are open to start new ones. Names the
            state of most of them. `key`: they wait for a busy key. `shard`: the groups that are stored together have
            reached their shared limit.
        longest_running (RunningRecord | Unset): Omitted for members, which report only positions.
        rates (GroupRates | Unset): Averages of the last 30 seconds. Omitted unless the lag of the group is being
            sampled.
    """

    fetches: int
    lag: int
    lag_ms: int
    leased: int
    members: int
    mode: GroupMode
    name: str
    parked: int
    paused: bool
    stuck_partitions: int
    topic: str
    unknown_partitions: int
    used_at: datetime.datetime
    verdict: GroupVerdict
    waiting: int
    blocked_by: GroupSummaryBlockedBy | Unset = UNSET
    longest_running: RunningRecord | Unset = UNSET
    rates: GroupRates | Unset = UNSET
    additional_properties: dict[str, Any] = _attrs_field(init=False, factory=dict)

    def to_dict(self) -> dict[str, Any]:
        fetches = self.fetches

        lag = self.lag

        lag_ms = self.lag_ms

        leased = self.leased

        members = self.members

        mode = self.mode.value

        name = self.name

        parked = self.parked

        paused = self.paused

        stuck_partitions = self.stuck_partitions

        topic = self.topic

        unknown_partitions = self.unknown_partitions

        used_at = self.used_at.isoformat()

        verdict = self.verdict.to_dict()

        waiting = self.waiting

        blocked_by: str | Unset = UNSET
        if not isinstance(self.blocked_by, Unset):
            blocked_by = self.blocked_by.value

        longest_running: dict[str, Any] | Unset = UNSET
        if not isinstance(self.longest_running, Unset):
            longest_running = self.longest_running.to_dict()

        rates: dict[str, Any] | Unset = UNSET
        if not isinstance(self.rates, Unset):
            rates = self.rates.to_dict()

        field_dict: dict[str, Any] = {}
        field_dict.update(self.additional_properties)
        field_dict.update(
            {
                "fetches": fetches,
                "lag": lag,
                "lagMs": lag_ms,
                "leased": leased,
                "members": members,
                "mode": mode,
                "name": name,
                "parked": parked,
                "paused": paused,
                "stuckPartitions": stuck_partitions,
                "topic": topic,
                "unknownPartitions": unknown_partitions,
                "usedAt": used_at,
                "verdict": verdict,
                "waiting": waiting,
            }
        )
        if blocked_by is not UNSET:
            field_dict["blockedBy"] = blocked_by
        if longest_running is not UNSET:
            field_dict["longestRunning"] = longest_running
        if rates is not UNSET:
            field_dict["rates"] = rates

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        from ..models.group_rates import GroupRates
        from ..models.group_verdict import GroupVerdict
        from ..models.running_record import RunningRecord

        d = dict(src_dict)
        fetches = d.pop("fetches")

        lag = d.pop("lag")

        lag_ms = d.pop("lagMs")

        leased = d.pop("leased")

        members = d.pop("members")

        mode = GroupMode(d.pop("mode"))

        name = d.pop("name")

        parked = d.pop("parked")

        paused = d.pop("paused")

        stuck_partitions = d.pop("stuckPartitions")

        topic = d.pop("topic")

        unknown_partitions = d.pop("unknownPartitions")

        used_at = datetime.datetime.fromisoformat(d.pop("usedAt"))

        verdict = GroupVerdict.from_dict(d.pop("verdict"))

        waiting = d.pop("waiting")

        _blocked_by = d.pop("blockedBy", UNSET)
        blocked_by: GroupSummaryBlockedBy | Unset
        if isinstance(_blocked_by, Unset):
            blocked_by = UNSET
        else:
            blocked_by = GroupSummaryBlockedBy(_blocked_by)

        _longest_running = d.pop("longestRunning", UNSET)
        longest_running: RunningRecord | Unset
        if isinstance(_longest_running, Unset):
            longest_running = UNSET
        else:
            longest_running = RunningRecord.from_dict(_longest_running)

        _rates = d.pop("rates", UNSET)
        rates: GroupRates | Unset
        if isinstance(_rates, Unset):
            rates = UNSET
        else:
            rates = GroupRates.from_dict(_rates)

        group_summary = cls(
            fetches=fetches,
            lag=lag,
            lag_ms=lag_ms,
            leased=leased,
            members=members,
            mode=mode,
            name=name,
            parked=parked,
            paused=paused,
            stuck_partitions=stuck_partitions,
            topic=topic,
            unknown_partitions=unknown_partitions,
            used_at=used_at,
            verdict=verdict,
            waiting=waiting,
            blocked_by=blocked_by,
            longest_running=longest_running,
            rates=rates,
        )

        group_summary.additional_properties = d
        return group_summary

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
