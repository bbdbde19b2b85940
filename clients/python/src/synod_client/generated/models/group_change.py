from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, Self, TypeVar

from attrs import define as _attrs_define

from ..types import UNSET, Unset

if TYPE_CHECKING:
    from ..models.group_config_change import GroupConfigChange


T = TypeVar("T", bound="GroupChange")


@_attrs_define
class GroupChange:
    """
    Attributes:
        config (GroupConfigChange | Unset): Omitted settings keep their values, or get their defaults in a new group.
        paused (bool | Unset): A paused group delivers no records. Workers can still settle the ones they have.
    """

    config: GroupConfigChange | Unset = UNSET
    paused: bool | Unset = UNSET

    def to_dict(self) -> dict[str, Any]:
        config: dict[str, Any] | Unset = UNSET
        if not isinstance(self.config, Unset):
            config = self.config.to_dict()

        paused = self.paused

        field_dict: dict[str, Any] = {}

        field_dict.update({})
        if config is not UNSET:
            field_dict["config"] = config
        if paused is not UNSET:
            field_dict["paused"] = paused

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        from ..models.group_config_change import GroupConfigChange

        d = dict(src_dict)
        _config = d.pop("config", UNSET)
        config: GroupConfigChange | Unset
        if isinstance(_config, Unset):
            config = UNSET
        else:
            config = GroupConfigChange.from_dict(_config)

        paused = d.pop("paused", UNSET)

        group_change = cls(
            config=config,
            paused=paused,
        )

        return group_change
