from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, Self, TypeVar

from attrs import define as _attrs_define
from attrs import field as _attrs_field

from ..models.group_mode import GroupMode

if TYPE_CHECKING:
    from ..models.group_config import GroupConfig
    from ..models.group_position import GroupPosition


T = TypeVar("T", bound="GroupInfo")


@_attrs_define
class GroupInfo:
    """
    Attributes:
        config (GroupConfig):
        id (str): Changes if the group is deleted and created again.
        mode (GroupMode): `ordered`: each partition has one owner at a time. `queue`: each record is leased to one
            worker at a time.
        name (str): The name of a consumer group. Example: mailer.
        paused (bool): A paused group delivers no records. Workers can still settle the ones they have.
        positions (list[GroupPosition]):
        topic (str): The name of a topic. Example: orders.
    """

    config: GroupConfig
    id: str
    mode: GroupMode
    name: str
    paused: bool
    positions: list[GroupPosition]
    topic: str
    additional_properties: dict[str, Any] = _attrs_field(init=False, factory=dict)

    def to_dict(self) -> dict[str, Any]:
        config = self.config.to_dict()

        id = self.id

        mode = self.mode.value

        name = self.name

        paused = self.paused

        positions = []
        for positions_item_data in self.positions:
            positions_item = positions_item_data.to_dict()
            positions.append(positions_item)

        topic = self.topic

        field_dict: dict[str, Any] = {}
        field_dict.update(self.additional_properties)
        field_dict.update(
            {
                "config": config,
                "id": id,
                "mode": mode,
                "name": name,
                "paused": paused,
                "positions": positions,
                "topic": topic,
            }
        )

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        from ..models.group_config import GroupConfig
        from ..models.group_position import GroupPosition

        d = dict(src_dict)
        config = GroupConfig.from_dict(d.pop("config"))

        id = d.pop("id")

        mode = GroupMode(d.pop("mode"))

        name = d.pop("name")

        paused = d.pop("paused")

        positions = []
        _positions = d.pop("positions")
        for positions_item_data in _positions:
            positions_item = GroupPosition.from_dict(positions_item_data)

            positions.append(positions_item)

        topic = d.pop("topic")

        group_info = cls(
            config=config,
            id=id,
            mode=mode,
            name=name,
            paused=paused,
            positions=positions,
            topic=topic,
        )

        group_info.additional_properties = d
        return group_info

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
