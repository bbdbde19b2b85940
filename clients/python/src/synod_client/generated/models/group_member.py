from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Self, TypeVar, cast

from attrs import define as _attrs_define
from attrs import field as _attrs_field

T = TypeVar("T", bound="GroupMember")


@_attrs_define
class GroupMember:
    """
    Attributes:
        heard_ms (int): The time since the member’s lease was last renewed.
        leased (int): Records that the member had received but not acknowledged, `heardMs` ago.
        member (str): The name of a worker. In an ordered group it identifies the member, and in a queue it is only
            shown. Example: worker-1.
        partitions (list[int]): Empty for a standby member.
    """

    heard_ms: int
    leased: int
    member: str
    partitions: list[int]
    additional_properties: dict[str, Any] = _attrs_field(init=False, factory=dict)

    def to_dict(self) -> dict[str, Any]:
        heard_ms = self.heard_ms

        leased = self.leased

        member = self.member

        partitions = self.partitions

        field_dict: dict[str, Any] = {}
        field_dict.update(self.additional_properties)
        field_dict.update(
            {
                "heardMs": heard_ms,
                "leased": leased,
                "member": member,
                "partitions": partitions,
            }
        )

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)
        heard_ms = d.pop("heardMs")

        leased = d.pop("leased")

        member = d.pop("member")

        partitions = cast(list[int], d.pop("partitions"))

        group_member = cls(
            heard_ms=heard_ms,
            leased=leased,
            member=member,
            partitions=partitions,
        )

        group_member.additional_properties = d
        return group_member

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
