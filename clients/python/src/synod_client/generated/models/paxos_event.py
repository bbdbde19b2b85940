from __future__ import annotations

import datetime
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, Self, TypeVar

from attrs import define as _attrs_define

from ..models.paxos_event_type import PaxosEventType
from ..types import UNSET, Unset

if TYPE_CHECKING:
    from ..models.paxos_step import PaxosStep


T = TypeVar("T", bound="PaxosEvent")


@_attrs_define
class PaxosEvent:
    """What all replicas of a partition did for one purpose. It replaces an earlier event with the same `type`, `ballot`,
    `slot` and `replica`.

        Attributes:
            ballot (str): The ballot of the leader, or the one that won the election.
            steps (list[PaxosStep]):
            time (datetime.datetime): When it began. Example: 2026-01-31 12:00:00+00:00.
            type_ (PaxosEventType): `slot`: the path of one batch of records, from its proposal until it is chosen.
            replica (str | Unset): The broker that caught up. Example: 1.
            slot (int | Unset): The slot of a path, or the first slot that a catch-up brought.
    """

    ballot: str
    steps: list[PaxosStep]
    time: datetime.datetime
    type_: PaxosEventType
    replica: str | Unset = UNSET
    slot: int | Unset = UNSET

    def to_dict(self) -> dict[str, Any]:
        ballot = self.ballot

        steps = []
        for steps_item_data in self.steps:
            steps_item = steps_item_data.to_dict()
            steps.append(steps_item)

        time = self.time.isoformat()

        type_ = self.type_.value

        replica = self.replica

        slot = self.slot

        field_dict: dict[str, Any] = {}

        field_dict.update(
            {
                "ballot": ballot,
                "steps": steps,
                "time": time,
                "type": type_,
            }
        )
        if replica is not UNSET:
            field_dict["replica"] = replica
        if slot is not UNSET:
            field_dict["slot"] = slot

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        from ..models.paxos_step import PaxosStep

        d = dict(src_dict)
        ballot = d.pop("ballot")

        steps = []
        _steps = d.pop("steps")
        for steps_item_data in _steps:
            steps_item = PaxosStep.from_dict(steps_item_data)

            steps.append(steps_item)

        time = datetime.datetime.fromisoformat(d.pop("time"))

        type_ = PaxosEventType(d.pop("type"))

        replica = d.pop("replica", UNSET)

        slot = d.pop("slot", UNSET)

        paxos_event = cls(
            ballot=ballot,
            steps=steps,
            time=time,
            type_=type_,
            replica=replica,
            slot=slot,
        )

        return paxos_event
