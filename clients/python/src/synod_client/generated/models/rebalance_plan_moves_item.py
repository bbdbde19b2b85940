from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Self, TypeVar, cast

from attrs import define as _attrs_define
from attrs import field as _attrs_field

T = TypeVar("T", bound="RebalancePlanMovesItem")


@_attrs_define
class RebalancePlanMovesItem:
    """
    Attributes:
        from_ (list[str]): The replicas now, preferred leader first.
        partition (int): The partition number, starting at 0.
        to (list[str]): The replicas afterwards, preferred leader first.
        topic (str): The topic, which may be internal. Example: orders.
    """

    from_: list[str]
    partition: int
    to: list[str]
    topic: str
    additional_properties: dict[str, Any] = _attrs_field(init=False, factory=dict)

    def to_dict(self) -> dict[str, Any]:
        from_ = self.from_

        partition = self.partition

        to = self.to

        topic = self.topic

        field_dict: dict[str, Any] = {}
        field_dict.update(self.additional_properties)
        field_dict.update(
            {
                "from": from_,
                "partition": partition,
                "to": to,
                "topic": topic,
            }
        )

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)
        from_ = cast(list[str], d.pop("from"))

        partition = d.pop("partition")

        to = cast(list[str], d.pop("to"))

        topic = d.pop("topic")

        rebalance_plan_moves_item = cls(
            from_=from_,
            partition=partition,
            to=to,
            topic=topic,
        )

        rebalance_plan_moves_item.additional_properties = d
        return rebalance_plan_moves_item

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
