from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, Self, TypeVar

from attrs import define as _attrs_define
from attrs import field as _attrs_field

from ..models.stop_impact import StopImpact

if TYPE_CHECKING:
    from ..models.stop_example import StopExample
    from ..models.stop_impact_counts import StopImpactCounts


T = TypeVar("T", bound="StopCheck")


@_attrs_define
class StopCheck:
    """
    Attributes:
        examples (list[StopExample]): Up to ten partitions that make a stop unsafe.
        internal_topics (StopImpact): How stopping the broker would affect writes. `none`: the broker is not a voter.
            `spare`: writes continue, even if another broker fails. `no-spare`: writes continue, but not if another broker
            fails. `unknown`: there is no leader, or it did not respond. `stops`: too few replicas are in sync to accept
            writes.
        metadata (StopImpact): How stopping the broker would affect writes. `none`: the broker is not a voter. `spare`:
            writes continue, even if another broker fails. `no-spare`: writes continue, but not if another broker fails.
            `unknown`: there is no leader, or it did not respond. `stops`: too few replicas are in sync to accept writes.
        partitions (StopImpactCounts):
        safe (bool): `true` if no impact is `stops` or `unknown`.
    """

    examples: list[StopExample]
    internal_topics: StopImpact
    metadata: StopImpact
    partitions: StopImpactCounts
    safe: bool
    additional_properties: dict[str, Any] = _attrs_field(init=False, factory=dict)

    def to_dict(self) -> dict[str, Any]:
        examples = []
        for examples_item_data in self.examples:
            examples_item = examples_item_data.to_dict()
            examples.append(examples_item)

        internal_topics = self.internal_topics.value

        metadata = self.metadata.value

        partitions = self.partitions.to_dict()

        safe = self.safe

        field_dict: dict[str, Any] = {}
        field_dict.update(self.additional_properties)
        field_dict.update(
            {
                "examples": examples,
                "internalTopics": internal_topics,
                "metadata": metadata,
                "partitions": partitions,
                "safe": safe,
            }
        )

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        from ..models.stop_example import StopExample
        from ..models.stop_impact_counts import StopImpactCounts

        d = dict(src_dict)
        examples = []
        _examples = d.pop("examples")
        for examples_item_data in _examples:
            examples_item = StopExample.from_dict(examples_item_data)

            examples.append(examples_item)

        internal_topics = StopImpact(d.pop("internalTopics"))

        metadata = StopImpact(d.pop("metadata"))

        partitions = StopImpactCounts.from_dict(d.pop("partitions"))

        safe = d.pop("safe")

        stop_check = cls(
            examples=examples,
            internal_topics=internal_topics,
            metadata=metadata,
            partitions=partitions,
            safe=safe,
        )

        stop_check.additional_properties = d
        return stop_check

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
