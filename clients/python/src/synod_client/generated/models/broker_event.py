from __future__ import annotations

import datetime
from collections.abc import Mapping
from typing import Any, Self, TypeVar

from attrs import define as _attrs_define

from ..models.broker_event_cause import BrokerEventCause
from ..models.broker_event_state import BrokerEventState
from ..models.broker_event_type import BrokerEventType
from ..types import UNSET, Unset

T = TypeVar("T", bound="BrokerEvent")


@_attrs_define
class BrokerEvent:
    """A broker has a new state. For `dead`, the time is that of its last message.

    Attributes:
        broker (str): The broker. Example: 1.
        state (BrokerEventState):
        time (datetime.datetime): When it happened. Example: 2026-01-31 12:00:00+00:00.
        type_ (BrokerEventType):
        cause (BrokerEventCause | Unset): `started`: a new process runs. `process-ended`: its port refuses connections.
            `silent`: it does not respond, and may be paused or cut off.
    """

    broker: str
    state: BrokerEventState
    time: datetime.datetime
    type_: BrokerEventType
    cause: BrokerEventCause | Unset = UNSET

    def to_dict(self) -> dict[str, Any]:
        broker = self.broker

        state = self.state.value

        time = self.time.isoformat()

        type_ = self.type_.value

        cause: str | Unset = UNSET
        if not isinstance(self.cause, Unset):
            cause = self.cause.value

        field_dict: dict[str, Any] = {}

        field_dict.update(
            {
                "broker": broker,
                "state": state,
                "time": time,
                "type": type_,
            }
        )
        if cause is not UNSET:
            field_dict["cause"] = cause

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)
        broker = d.pop("broker")

        state = BrokerEventState(d.pop("state"))

        time = datetime.datetime.fromisoformat(d.pop("time"))

        type_ = BrokerEventType(d.pop("type"))

        _cause = d.pop("cause", UNSET)
        cause: BrokerEventCause | Unset
        if isinstance(_cause, Unset):
            cause = UNSET
        else:
            cause = BrokerEventCause(_cause)

        broker_event = cls(
            broker=broker,
            state=state,
            time=time,
            type_=type_,
            cause=cause,
        )

        return broker_event
