from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Self, TypeVar

from attrs import define as _attrs_define

from ..models.paxos_step_kind import PaxosStepKind
from ..models.paxos_step_message import PaxosStepMessage
from ..models.paxos_step_role import PaxosStepRole
from ..types import UNSET, Unset

T = TypeVar("T", bound="PaxosStep")


@_attrs_define
class PaxosStep:
    """
    Attributes:
        at_ms (float): Milliseconds since the `time` of the event. No message arrives before it was sent.
        broker (str): The broker at which it happened. Example: 1.
        kind (PaxosStepKind): `sent`, `received`: the two ends of a message. `syncing`, `synced`: a write went to the
            disk, and became durable. `role`: the replica’s role or leader changed. `chosen`: it learned that slots are
            chosen. `down`: the leader was last heard from.
        ballot (str | Unset): `0` if there is none.
        commit (int | Unset): The sender knows that the log is chosen up to this slot.
        first_slot (int | Unset): The first slot of the entries. If it is above `lastSlot`, there are no entries.
        id (int | Unset): The same for both ends of a write.
        inferred (bool | Unset): The broker’s own trace is gone. This end of the message is known from the other, and
            its time is a guess.
        last_slot (int | Unset): The last slot of the entries, or the slot that a message without entries reports.
        message (PaxosStepMessage | Unset): The protocol’s documentation explains each message.
        peer (str | Unset): The broker at the other end of the message. Example: 1.
        role (PaxosStepRole | Unset):
    """

    at_ms: float
    broker: str
    kind: PaxosStepKind
    ballot: str | Unset = UNSET
    commit: int | Unset = UNSET
    first_slot: int | Unset = UNSET
    id: int | Unset = UNSET
    inferred: bool | Unset = UNSET
    last_slot: int | Unset = UNSET
    message: PaxosStepMessage | Unset = UNSET
    peer: str | Unset = UNSET
    role: PaxosStepRole | Unset = UNSET

    def to_dict(self) -> dict[str, Any]:
        at_ms = self.at_ms

        broker = self.broker

        kind = self.kind.value

        ballot = self.ballot

        commit = self.commit

        first_slot = self.first_slot

        id = self.id

        inferred = self.inferred

        last_slot = self.last_slot

        message: str | Unset = UNSET
        if not isinstance(self.message, Unset):
            message = self.message.value

        peer = self.peer

        role: str | Unset = UNSET
        if not isinstance(self.role, Unset):
            role = self.role.value

        field_dict: dict[str, Any] = {}

        field_dict.update(
            {
                "atMs": at_ms,
                "broker": broker,
                "kind": kind,
            }
        )
        if ballot is not UNSET:
            field_dict["ballot"] = ballot
        if commit is not UNSET:
            field_dict["commit"] = commit
        if first_slot is not UNSET:
            field_dict["firstSlot"] = first_slot
        if id is not UNSET:
            field_dict["id"] = id
        if inferred is not UNSET:
            field_dict["inferred"] = inferred
        if last_slot is not UNSET:
            field_dict["lastSlot"] = last_slot
        if message is not UNSET:
            field_dict["message"] = message
        if peer is not UNSET:
            field_dict["peer"] = peer
        if role is not UNSET:
            field_dict["role"] = role

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)
        at_ms = d.pop("atMs")

        broker = d.pop("broker")

        kind = PaxosStepKind(d.pop("kind"))

        ballot = d.pop("ballot", UNSET)

        commit = d.pop("commit", UNSET)

        first_slot = d.pop("firstSlot", UNSET)

        id = d.pop("id", UNSET)

        inferred = d.pop("inferred", UNSET)

        last_slot = d.pop("lastSlot", UNSET)

        _message = d.pop("message", UNSET)
        message: PaxosStepMessage | Unset
        if isinstance(_message, Unset):
            message = UNSET
        else:
            message = PaxosStepMessage(_message)

        peer = d.pop("peer", UNSET)

        _role = d.pop("role", UNSET)
        role: PaxosStepRole | Unset
        if isinstance(_role, Unset):
            role = UNSET
        else:
            role = PaxosStepRole(_role)

        paxos_step = cls(
            at_ms=at_ms,
            broker=broker,
            kind=kind,
            ballot=ballot,
            commit=commit,
            first_slot=first_slot,
            id=id,
            inferred=inferred,
            last_slot=last_slot,
            message=message,
            peer=peer,
            role=role,
        )

        return paxos_step
