from __future__ import annotations

import datetime
from collections.abc import Mapping
from typing import Any, Self, TypeVar

from attrs import define as _attrs_define
from attrs import field as _attrs_field

from ..models.group_mode import GroupMode

T = TypeVar("T", bound="GroupSummary")


@_attrs_define
class GroupSummary:
    """
    Attributes:
        lag (int): Retained records that are neither acknowledged nor parked.
        lag_ms (int): The age of the oldest record that counts as lag, or 0.
        members (int): The members of an ordered group. HTTP workers and queue workers are not members.
        mode (GroupMode): `ordered`: each partition has one owner at a time. `queue`: each record is leased to one
            worker at a time.
        name (str): The name of a consumer group. Example: mailer.
        parked (int): Records that have used up their attempts.
        paused (bool): A paused group delivers no records. Workers can still settle the ones they have.
        topic (str): The name of a topic. Example: orders.
        used_at (datetime.datetime): When the group was last used. Example: 2026-01-31 12:00:00+00:00.
    """

    lag: int
    lag_ms: int
    members: int
    mode: GroupMode
    name: str
    parked: int
    paused: bool
    topic: str
    used_at: datetime.datetime
    additional_properties: dict[str, Any] = _attrs_field(init=False, factory=dict)

    def to_dict(self) -> dict[str, Any]:
        lag = self.lag

        lag_ms = self.lag_ms

        members = self.members

        mode = self.mode.value

        name = self.name

        parked = self.parked

        paused = self.paused

        topic = self.topic

        used_at = self.used_at.isoformat()

        field_dict: dict[str, Any] = {}
        field_dict.update(self.additional_properties)
        field_dict.update(
            {
                "lag": lag,
                "lagMs": lag_ms,
                "members": members,
                "mode": mode,
                "name": name,
                "parked": parked,
                "paused": paused,
                "topic": topic,
                "usedAt": used_at,
            }
        )

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)
        lag = d.pop("lag")

        lag_ms = d.pop("lagMs")

        members = d.pop("members")

        mode = GroupMode(d.pop("mode"))

        name = d.pop("name")

        parked = d.pop("parked")

        paused = d.pop("paused")

        topic = d.pop("topic")

        used_at = datetime.datetime.fromisoformat(d.pop("usedAt"))

        group_summary = cls(
            lag=lag,
            lag_ms=lag_ms,
            members=members,
            mode=mode,
            name=name,
            parked=parked,
            paused=paused,
            topic=topic,
            used_at=used_at,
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
