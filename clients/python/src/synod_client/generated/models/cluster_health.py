from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, Self, TypeVar

from attrs import define as _attrs_define
from attrs import field as _attrs_field

if TYPE_CHECKING:
    from ..models.broker_health import BrokerHealth


T = TypeVar("T", bound="ClusterHealth")


@_attrs_define
class ClusterHealth:
    """
    Attributes:
        broker (str): The responding broker. Example: 1.
        items (list[BrokerHealth]):
    """

    broker: str
    items: list[BrokerHealth]
    additional_properties: dict[str, Any] = _attrs_field(init=False, factory=dict)

    def to_dict(self) -> dict[str, Any]:
        broker = self.broker

        items = []
        for items_item_data in self.items:
            items_item = items_item_data.to_dict()
            items.append(items_item)

        field_dict: dict[str, Any] = {}
        field_dict.update(self.additional_properties)
        field_dict.update(
            {
                "broker": broker,
                "items": items,
            }
        )

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        from ..models.broker_health import BrokerHealth

        d = dict(src_dict)
        broker = d.pop("broker")

        items = []
        _items = d.pop("items")
        for items_item_data in _items:
            items_item = BrokerHealth.from_dict(items_item_data)

            items.append(items_item)

        cluster_health = cls(
            broker=broker,
            items=items,
        )

        cluster_health.additional_properties = d
        return cluster_health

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
