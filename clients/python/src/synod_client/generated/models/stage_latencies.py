from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, Self, TypeVar

from attrs import define as _attrs_define
from attrs import field as _attrs_field

from ..types import UNSET, Unset

if TYPE_CHECKING:
    from ..models.latency import Latency


T = TypeVar("T", bound="StageLatencies")


@_attrs_define
class StageLatencies:
    """The latency of each stage over the last 30 to 60 seconds. Stages that did not run are omitted. `replication` is the
    time that this broker takes to store a batch on a majority.

    - `queue`: Time that the oldest record of a batch waited to be proposed.
    - `journal`: Time to write and sync one journal batch.
    - `replication`: Time from proposal to apply at the leader (sampled).
    - `apply`: Time to apply one batch of chosen entries to the state machine.
    - `append`: Time from an append request to its receipt, including forwarding.
    - `fanOut`: Time from reading records for a subscriber to writing them to its socket.

        Attributes:
            append (Latency | Unset):
            apply (Latency | Unset):
            fan_out (Latency | Unset):
            journal (Latency | Unset):
            queue (Latency | Unset):
            replication (Latency | Unset):
    """

    append: Latency | Unset = UNSET
    apply: Latency | Unset = UNSET
    fan_out: Latency | Unset = UNSET
    journal: Latency | Unset = UNSET
    queue: Latency | Unset = UNSET
    replication: Latency | Unset = UNSET
    additional_properties: dict[str, Any] = _attrs_field(init=False, factory=dict)

    def to_dict(self) -> dict[str, Any]:
        append: dict[str, Any] | Unset = UNSET
        if not isinstance(self.append, Unset):
            append = self.append.to_dict()

        apply: dict[str, Any] | Unset = UNSET
        if not isinstance(self.apply, Unset):
            apply = self.apply.to_dict()

        fan_out: dict[str, Any] | Unset = UNSET
        if not isinstance(self.fan_out, Unset):
            fan_out = self.fan_out.to_dict()

        journal: dict[str, Any] | Unset = UNSET
        if not isinstance(self.journal, Unset):
            journal = self.journal.to_dict()

        queue: dict[str, Any] | Unset = UNSET
        if not isinstance(self.queue, Unset):
            queue = self.queue.to_dict()

        replication: dict[str, Any] | Unset = UNSET
        if not isinstance(self.replication, Unset):
            replication = self.replication.to_dict()

        field_dict: dict[str, Any] = {}
        field_dict.update(self.additional_properties)
        field_dict.update({})
        if append is not UNSET:
            field_dict["append"] = append
        if apply is not UNSET:
            field_dict["apply"] = apply
        if fan_out is not UNSET:
            field_dict["fanOut"] = fan_out
        if journal is not UNSET:
            field_dict["journal"] = journal
        if queue is not UNSET:
            field_dict["queue"] = queue
        if replication is not UNSET:
            field_dict["replication"] = replication

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        from ..models.latency import Latency

        d = dict(src_dict)
        _append = d.pop("append", UNSET)
        append: Latency | Unset
        if isinstance(_append, Unset):
            append = UNSET
        else:
            append = Latency.from_dict(_append)

        _apply = d.pop("apply", UNSET)
        apply: Latency | Unset
        if isinstance(_apply, Unset):
            apply = UNSET
        else:
            apply = Latency.from_dict(_apply)

        _fan_out = d.pop("fanOut", UNSET)
        fan_out: Latency | Unset
        if isinstance(_fan_out, Unset):
            fan_out = UNSET
        else:
            fan_out = Latency.from_dict(_fan_out)

        _journal = d.pop("journal", UNSET)
        journal: Latency | Unset
        if isinstance(_journal, Unset):
            journal = UNSET
        else:
            journal = Latency.from_dict(_journal)

        _queue = d.pop("queue", UNSET)
        queue: Latency | Unset
        if isinstance(_queue, Unset):
            queue = UNSET
        else:
            queue = Latency.from_dict(_queue)

        _replication = d.pop("replication", UNSET)
        replication: Latency | Unset
        if isinstance(_replication, Unset):
            replication = UNSET
        else:
            replication = Latency.from_dict(_replication)

        stage_latencies = cls(
            append=append,
            apply=apply,
            fan_out=fan_out,
            journal=journal,
            queue=queue,
            replication=replication,
        )

        stage_latencies.additional_properties = d
        return stage_latencies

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
