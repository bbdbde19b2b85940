from __future__ import annotations

import datetime
from collections.abc import Mapping
from typing import Any, Self, TypeVar

from attrs import define as _attrs_define

from ..models.replica_event_state import ReplicaEventState
from ..models.replica_event_type import ReplicaEventType

T = TypeVar("T", bound="ReplicaEvent")


@_attrs_define
class ReplicaEvent:
    """The replica of a live broker lags by more than MaxLag, or is in sync again.

    Attributes:
        broker (str): The broker that holds the replica. Example: 1.
        partition (int): The partition number, starting at 0.
        state (ReplicaEventState):
        time (datetime.datetime): When it happened. Example: 2026-01-31 12:00:00+00:00.
        topic (str): The name of a topic. Example: orders.
        type_ (ReplicaEventType):
    """

    broker: str
    partition: int
    state: ReplicaEventState
    time: datetime.datetime
    topic: str
    type_: ReplicaEventType

    def to_dict(self) -> dict[str, Any]:
        broker = self.broker

        partition = self.partition

        state = self.state.value

        time = self.time.isoformat()

        topic = self.topic

        type_ = self.type_.value

        field_dict: dict[str, Any] = {}

        field_dict.update(
            {
                "broker": broker,
                "partition": partition,
                "state": state,
                "time": time,
                "topic": topic,
                "type": type_,
            }
        )

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)
        broker = d.pop("broker")

        partition = d.pop("partition")

        state = ReplicaEventState(d.pop("state"))

        time = datetime.datetime.fromisoformat(d.pop("time"))

        topic = d.pop("topic")

        type_ = ReplicaEventType(d.pop("type"))

        replica_event = cls(
            broker=broker,
            partition=partition,
            state=state,
            time=time,
            topic=topic,
            type_=type_,
        )

        return replica_event
