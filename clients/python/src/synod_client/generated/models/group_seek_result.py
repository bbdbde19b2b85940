from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, Self, TypeVar

from attrs import define as _attrs_define
from attrs import field as _attrs_field

if TYPE_CHECKING:
    from ..models.group_seek_position import GroupSeekPosition


T = TypeVar("T", bound="GroupSeekResult")


@_attrs_define
class GroupSeekResult:
    """
    Attributes:
        positions (list[GroupSeekPosition]):
        within_ms (int): The seek takes effect within this time, because a queue waits for running leases. 0 in a dry
            run.
    """

    positions: list[GroupSeekPosition]
    within_ms: int
    additional_properties: dict[str, Any] = _attrs_field(init=False, factory=dict)

    def to_dict(self) -> dict[str, Any]:
        positions = []
        for positions_item_data in self.positions:
            positions_item = positions_item_data.to_dict()
            positions.append(positions_item)

        within_ms = self.within_ms

        field_dict: dict[str, Any] = {}
        field_dict.update(self.additional_properties)
        field_dict.update(
            {
                "positions": positions,
                "withinMs": within_ms,
            }
        )

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        from ..models.group_seek_position import GroupSeekPosition

        d = dict(src_dict)
        positions = []
        _positions = d.pop("positions")
        for positions_item_data in _positions:
            positions_item = GroupSeekPosition.from_dict(positions_item_data)

            positions.append(positions_item)

        within_ms = d.pop("withinMs")

        group_seek_result = cls(
            positions=positions,
            within_ms=within_ms,
        )

        group_seek_result.additional_properties = d
        return group_seek_result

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
