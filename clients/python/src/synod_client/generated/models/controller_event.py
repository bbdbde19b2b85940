from __future__ import annotations

import datetime
from collections.abc import Mapping
from typing import Any, Self, TypeVar

from attrs import define as _attrs_define

from ..models.controller_event_reason import ControllerEventReason
from ..models.controller_event_type import ControllerEventType
from ..types import UNSET, Unset

T = TypeVar("T", bound="ControllerEvent")


@_attrs_define
class ControllerEvent:
    """The brokers have elected a controller.

    Attributes:
        ballot (str): The ballot of the new leader. Example: 1.2.3.
        leader (str): The new leader. Example: 1.
        reason (ControllerEventReason): `created`: the first election. `failure`: the previous leader died or was
            unreachable. `shutdown`: it was stopped in an orderly way. `transfer`: it handed over, on request or for
            balance. `stepped-down`: it lost its majority, or its disk stalled. `reconfiguration`: the replicas changed.
            `restart`: the new leader had just started, and found no leader.
        time (datetime.datetime): When it happened. Example: 2026-01-31 12:00:00+00:00.
        type_ (ControllerEventType):
        leaderless_ms (int | Unset): How long there was no leader, if that is known. After a failure, it counts from the
            last message of the previous leader.
        previous (str | Unset): The leader before it, if there was one. Example: 1.
    """

    ballot: str
    leader: str
    reason: ControllerEventReason
    time: datetime.datetime
    type_: ControllerEventType
    leaderless_ms: int | Unset = UNSET
    previous: str | Unset = UNSET

    def to_dict(self) -> dict[str, Any]:
        ballot = self.ballot

        leader = self.leader

        reason = self.reason.value

        time = self.time.isoformat()

        type_ = self.type_.value

        leaderless_ms = self.leaderless_ms

        previous = self.previous

        field_dict: dict[str, Any] = {}

        field_dict.update(
            {
                "ballot": ballot,
                "leader": leader,
                "reason": reason,
                "time": time,
                "type": type_,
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

        reason = ControllerEventReason(d.pop("reason"))

        time = datetime.datetime.fromisoformat(d.pop("time"))

        type_ = ControllerEventType(d.pop("type"))

        leaderless_ms = d.pop("leaderlessMs", UNSET)

        previous = d.pop("previous", UNSET)

        controller_event = cls(
            ballot=ballot,
            leader=leader,
            reason=reason,
            time=time,
            type_=type_,
            leaderless_ms=leaderless_ms,
            previous=previous,
        )

        return controller_event
