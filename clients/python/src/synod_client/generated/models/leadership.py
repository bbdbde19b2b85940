from __future__ import annotations

import datetime
from collections.abc import Mapping
from typing import Any, Self, TypeVar

from attrs import define as _attrs_define
from attrs import field as _attrs_field

from ..models.leadership_reason import LeadershipReason
from ..types import UNSET, Unset

T = TypeVar("T", bound="Leadership")


@_attrs_define
class Leadership:
    """
    Attributes:
        ballot (str): The ballot of the new leader. Example: 1.2.3.
        leader (str): The new leader. Example: 1.
        reason (LeadershipReason): `created`: the first election. `failure`: the previous leader died or was
            unreachable. `shutdown`: it was stopped in an orderly way. `transfer`: it handed over, on request or for
            balance. `stepped-down`: it lost its majority, or its disk stalled. `reconfiguration`: the replicas changed.
            `restart`: the new leader had just started, and found no leader.
        since (datetime.datetime): When it was elected. Example: 2026-01-31 12:00:00+00:00.
        leaderless_ms (int | Unset): How long there was no leader, if that is known. After a failure, it counts from the
            last message of the previous leader.
        previous (str | Unset): The leader before it, if there was one. Example: 1.
    """

    ballot: str
    leader: str
    reason: LeadershipReason
    since: datetime.datetime
    leaderless_ms: int | Unset = UNSET
    previous: str | Unset = UNSET
    additional_properties: dict[str, Any] = _attrs_field(init=False, factory=dict)

    def to_dict(self) -> dict[str, Any]:
        ballot = self.ballot

        leader = self.leader

        reason = self.reason.value

        since = self.since.isoformat()

        leaderless_ms = self.leaderless_ms

        previous = self.previous

        field_dict: dict[str, Any] = {}
        field_dict.update(self.additional_properties)
        field_dict.update(
            {
                "ballot": ballot,
                "leader": leader,
                "reason": reason,
                "since": since,
            }
        )
        if leaderless_ms is not UNSET:
            field_dict["leaderlessMs"] = leaderless_ms
        if previous is not UNSET:
            field_dict["previous"] = previous

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)
        ballot = d.pop("ballot")

        leader = d.pop("leader")

        reason = LeadershipReason(d.pop("reason"))

        since = datetime.datetime.fromisoformat(d.pop("since"))

        leaderless_ms = d.pop("leaderlessMs", UNSET)

        previous = d.pop("previous", UNSET)

        leadership = cls(
            ballot=ballot,
            leader=leader,
            reason=reason,
            since=since,
            leaderless_ms=leaderless_ms,
            previous=previous,
        )

        leadership.additional_properties = d
        return leadership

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
