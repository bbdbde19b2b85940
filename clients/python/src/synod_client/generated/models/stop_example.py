from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Self, TypeVar

from attrs import define as _attrs_define
from attrs import field as _attrs_field

from ..models.stop_impact import StopImpact

T = TypeVar("T", bound="StopExample")


@_attrs_define
class StopExample:
    """
    Attributes:
        impact (StopImpact): How stopping the broker would affect writes. `none`: the broker is not a voter. `spare`:
            writes continue, even if another broker fails. `no-spare`: writes continue, but not if another broker fails.
            `unknown`: there is no leader, or it did not respond. `stops`: too few replicas are in sync to accept writes.
        partition (int): The partition number, starting at 0.
        replica_count (int): The number of its replicas.
        topic (str): The name of a topic. Example: orders.
    """

    impact: StopImpact
    partition: int
    replica_count: int
    topic: str
    additional_properties: dict[str, Any] = _attrs_field(init=False, factory=dict)

    def to_dict(self) -> dict[str, Any]:
        impact = self.impact.value

        partition = self.partition

        replica_count = self.replica_count

        topic = self.topic

        field_dict: dict[str, Any] = {}
        field_dict.update(self.additional_properties)
        field_dict.update(
            {
                "impact": impact,
                "partition": partition,
                "replicaCount": replica_count,
                "topic": topic,
            }
        )

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)
        impact = StopImpact(d.pop("impact"))

        partition = d.pop("partition")

        replica_count = d.pop("replicaCount")

        topic = d.pop("topic")

        stop_example = cls(
            impact=impact,
            partition=partition,
            replica_count=replica_count,
            topic=topic,
        )

        stop_example.additional_properties = d
        return stop_example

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
