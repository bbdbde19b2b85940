from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Self, TypeVar

from attrs import define as _attrs_define
from attrs import field as _attrs_field

from ..models.group_verdict_level import GroupVerdictLevel
from ..models.group_verdict_state import GroupVerdictState

T = TypeVar("T", bound="GroupVerdict")


@_attrs_define
class GroupVerdict:
    """
    Attributes:
        level (GroupVerdictLevel): Whether someone should look, or must act.
        message (str): What is going on, and what to do. The wording may change.
        state (GroupVerdictState): The manual explains each state. Later versions may add others.
    """

    level: GroupVerdictLevel
    message: str
    state: GroupVerdictState
    additional_properties: dict[str, Any] = _attrs_field(init=False, factory=dict)

    def to_dict(self) -> dict[str, Any]:
        level = self.level.value

        message = self.message

        state = self.state.value

        field_dict: dict[str, Any] = {}
        field_dict.update(self.additional_properties)
        field_dict.update(
            {
                "level": level,
                "message": message,
                "state": state,
            }
        )

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)
        level = GroupVerdictLevel(d.pop("level"))

        message = d.pop("message")

        state = GroupVerdictState(d.pop("state"))

        group_verdict = cls(
            level=level,
            message=message,
            state=state,
        )

        group_verdict.additional_properties = d
        return group_verdict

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
