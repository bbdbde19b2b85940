from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, Self, TypeVar

from attrs import define as _attrs_define

from ..models.group_mode import GroupMode
from ..types import UNSET, Unset

if TYPE_CHECKING:
    from ..models.group_config_change import GroupConfigChange


T = TypeVar("T", bound="GroupSpec")


@_attrs_define
class GroupSpec:
    """
    Attributes:
        config (GroupConfigChange | Unset): Omitted settings keep their values, or get their defaults in a new group.
        from_ (str | Unset): Where a new group starts: `earliest` (the default), `latest`, or any other start position
            of a read. An existing group ignores it.
        mode (GroupMode | Unset): `ordered`: each partition has one owner at a time. `queue`: each record is leased to
            one worker at a time.
    """

    config: GroupConfigChange | Unset = UNSET
    from_: str | Unset = UNSET
    mode: GroupMode | Unset = UNSET

    def to_dict(self) -> dict[str, Any]:
        config: dict[str, Any] | Unset = UNSET
        if not isinstance(self.config, Unset):
            config = self.config.to_dict()

        from_ = self.from_

        mode: str | Unset = UNSET
        if not isinstance(self.mode, Unset):
            mode = self.mode.value

        field_dict: dict[str, Any] = {}

        field_dict.update({})
        if config is not UNSET:
            field_dict["config"] = config
        if from_ is not UNSET:
            field_dict["from"] = from_
        if mode is not UNSET:
            field_dict["mode"] = mode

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

        from_ = d.pop("from", UNSET)

        _mode = d.pop("mode", UNSET)
        mode: GroupMode | Unset
        if isinstance(_mode, Unset):
            mode = UNSET
        else:
            mode = GroupMode(_mode)

        group_spec = cls(
            config=config,
            from_=from_,
            mode=mode,
        )

        return group_spec
