from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, Self, TypeVar

from attrs import define as _attrs_define

from ..models.group_mode import GroupMode
from ..models.subscribed_frame_type import SubscribedFrameType
from ..types import UNSET, Unset

if TYPE_CHECKING:
    from ..models.session_position import SessionPosition


T = TypeVar("T", bound="SubscribedFrame")


@_attrs_define
class SubscribedFrame:
    """The subscription has started. Records follow from these positions.

    Attributes:
        epoch (int): Starts at 0 and increases whenever a seek or reset moves the subscription.
        id (str): A request id that the client chooses. The response repeats it.
        positions (list[SessionPosition]):
        sid (str): A subscription id that the client chooses. It must be unique within the session. Example: a.
        type_ (SubscribedFrameType):
        cursor (str | Unset): The position after this frame. Omitted only for a group.
        group_id (str | Unset): Groups only: changes if the group is deleted and created again.
        lease_ms (int | Unset): Groups only: the lease. Reconnect if no frame arrives for half of it.
        member (str | Unset): The name of a worker. In an ordered group it identifies the member, and in a queue it is
            only shown. Example: worker-1.
        mode (GroupMode | Unset): `ordered`: each partition has one owner at a time. `queue`: each record is leased to
            one worker at a time.
        timeout_ms (int | Unset): Groups only: how long one attempt may take, if there is a limit.
        topic_id (str | Unset): Changes if the topic is created again, here or in another cluster, which reuses its
            offsets.
    """

    epoch: int
    id: str
    positions: list[SessionPosition]
    sid: str
    type_: SubscribedFrameType
    cursor: str | Unset = UNSET
    group_id: str | Unset = UNSET
    lease_ms: int | Unset = UNSET
    member: str | Unset = UNSET
    mode: GroupMode | Unset = UNSET
    timeout_ms: int | Unset = UNSET
    topic_id: str | Unset = UNSET

    def to_dict(self) -> dict[str, Any]:
        epoch = self.epoch

        id = self.id

        positions = []
        for positions_item_data in self.positions:
            positions_item = positions_item_data.to_dict()
            positions.append(positions_item)

        sid = self.sid

        type_ = self.type_.value

        cursor = self.cursor

        group_id = self.group_id

        lease_ms = self.lease_ms

        member = self.member

        mode: str | Unset = UNSET
        if not isinstance(self.mode, Unset):
            mode = self.mode.value

        timeout_ms = self.timeout_ms

        topic_id = self.topic_id

        field_dict: dict[str, Any] = {}

        field_dict.update(
            {
                "epoch": epoch,
                "id": id,
                "positions": positions,
                "sid": sid,
                "type": type_,
            }
        )
        if cursor is not UNSET:
            field_dict["cursor"] = cursor
        if group_id is not UNSET:
            field_dict["groupId"] = group_id
        if lease_ms is not UNSET:
            field_dict["leaseMs"] = lease_ms
        if member is not UNSET:
            field_dict["member"] = member
        if mode is not UNSET:
            field_dict["mode"] = mode
        if timeout_ms is not UNSET:
            field_dict["timeoutMs"] = timeout_ms
        if topic_id is not UNSET:
            field_dict["topicId"] = topic_id

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        from ..models.session_position import SessionPosition

        d = dict(src_dict)
        epoch = d.pop("epoch")

        id = d.pop("id")

        positions = []
        _positions = d.pop("positions")
        for positions_item_data in _positions:
            positions_item = SessionPosition.from_dict(positions_item_data)

            positions.append(positions_item)

        sid = d.pop("sid")

        type_ = SubscribedFrameType(d.pop("type"))

        cursor = d.pop("cursor", UNSET)

        group_id = d.pop("groupId", UNSET)

        lease_ms = d.pop("leaseMs", UNSET)

        member = d.pop("member", UNSET)

        _mode = d.pop("mode", UNSET)
        mode: GroupMode | Unset
        if isinstance(_mode, Unset):
            mode = UNSET
        else:
            mode = GroupMode(_mode)

        timeout_ms = d.pop("timeoutMs", UNSET)

        topic_id = d.pop("topicId", UNSET)

        subscribed_frame = cls(
            epoch=epoch,
            id=id,
            positions=positions,
            sid=sid,
            type_=type_,
            cursor=cursor,
            group_id=group_id,
            lease_ms=lease_ms,
            member=member,
            mode=mode,
            timeout_ms=timeout_ms,
            topic_id=topic_id,
        )

        return subscribed_frame
