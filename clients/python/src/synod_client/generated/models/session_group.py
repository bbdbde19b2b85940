from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Self, TypeVar

from attrs import define as _attrs_define

from ..models.group_mode import GroupMode
from ..models.session_group_ack import SessionGroupAck
from ..types import UNSET, Unset

T = TypeVar("T", bound="SessionGroup")


@_attrs_define
class SessionGroup:
    """Shares the records with the other subscribers of this group. Excludes `cursor` and `partitions`.

    Attributes:
        name (str): The name of a consumer group. Example: mailer.
        ack (SessionGroupAck | Unset): With `auto`, a record is acknowledged as soon as the client has received it.
            Default: manual.
        id (str | Unset): When reconnecting: the `groupId` of `subscribed`. The group is then never created.
        member (str | Unset): The name of a worker. In an ordered group it identifies the member, and in a queue it is
            only shown. Example: worker-1.
        mode (GroupMode | Unset): `ordered`: each partition has one owner at a time. `queue`: each record is leased to
            one worker at a time.
    """

    name: str
    ack: SessionGroupAck | Unset = UNSET
    id: str | Unset = UNSET
    member: str | Unset = UNSET
    mode: GroupMode | Unset = UNSET

    def to_dict(self) -> dict[str, Any]:
        name = self.name

        ack: str | Unset = UNSET
        if not isinstance(self.ack, Unset):
            ack = self.ack.value

        id = self.id

        member = self.member

        mode: str | Unset = UNSET
        if not isinstance(self.mode, Unset):
            mode = self.mode.value

        field_dict: dict[str, Any] = {}

        field_dict.update(
            {
                "name": name,
            }
        )
        if ack is not UNSET:
            field_dict["ack"] = ack
        if id is not UNSET:
            field_dict["id"] = id
        if member is not UNSET:
            field_dict["member"] = member
        if mode is not UNSET:
            field_dict["mode"] = mode

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)
        name = d.pop("name")

        _ack = d.pop("ack", UNSET)
        ack: SessionGroupAck | Unset
        if isinstance(_ack, Unset):
            ack = UNSET
        else:
            ack = SessionGroupAck(_ack)

        id = d.pop("id", UNSET)

        member = d.pop("member", UNSET)

        _mode = d.pop("mode", UNSET)
        mode: GroupMode | Unset
        if isinstance(_mode, Unset):
            mode = UNSET
        else:
            mode = GroupMode(_mode)

        session_group = cls(
            name=name,
            ack=ack,
            id=id,
            member=member,
            mode=mode,
        )

        return session_group
