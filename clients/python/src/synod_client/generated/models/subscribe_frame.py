from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, Self, TypeVar, cast

from attrs import define as _attrs_define

from ..models.subscribe_frame_type import SubscribeFrameType
from ..types import UNSET, Unset

if TYPE_CHECKING:
    from ..models.session_credit import SessionCredit
    from ..models.session_group import SessionGroup


T = TypeVar("T", bound="SubscribeFrame")


@_attrs_define
class SubscribeFrame:
    """Starts a subscription. The response is `subscribed` or `error`.

    Attributes:
        credit (SessionCredit):
        id (str): A request id that the client chooses. The response repeats it.
        sid (str): A subscription id that the client chooses. It must be unique within the session. Example: a.
        topic (str): The name of a topic. Example: orders.
        type_ (SubscribeFrameType):
        cursor (str | Unset): The position after this read. Continue with `from=cursor:…`. At most 8 KiB.
        from_ (str | Unset): Where to start, as in the query of a stream. Default: the cursor, `earliest` for a new
            group, or else `latest`.
        group (SessionGroup | Unset): Shares the records with the other subscribers of this group. Excludes `cursor` and
            `partitions`.
        partitions (list[int] | Unset): Default: all partitions, including those added later.
    """

    credit: SessionCredit
    id: str
    sid: str
    topic: str
    type_: SubscribeFrameType
    cursor: str | Unset = UNSET
    from_: str | Unset = UNSET
    group: SessionGroup | Unset = UNSET
    partitions: list[int] | Unset = UNSET

    def to_dict(self) -> dict[str, Any]:
        credit = self.credit.to_dict()

        id = self.id

        sid = self.sid

        topic = self.topic

        type_ = self.type_.value

        cursor = self.cursor

        from_ = self.from_

        group: dict[str, Any] | Unset = UNSET
        if not isinstance(self.group, Unset):
            group = self.group.to_dict()

        partitions: list[int] | Unset = UNSET
        if not isinstance(self.partitions, Unset):
            partitions = self.partitions

        field_dict: dict[str, Any] = {}

        field_dict.update(
            {
                "credit": credit,
                "id": id,
                "sid": sid,
                "topic": topic,
                "type": type_,
            }
        )
        if cursor is not UNSET:
            field_dict["cursor"] = cursor
        if from_ is not UNSET:
            field_dict["from"] = from_
        if group is not UNSET:
            field_dict["group"] = group
        if partitions is not UNSET:
            field_dict["partitions"] = partitions

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        from ..models.session_credit import SessionCredit
        from ..models.session_group import SessionGroup

        d = dict(src_dict)
        credit = SessionCredit.from_dict(d.pop("credit"))

        id = d.pop("id")

        sid = d.pop("sid")

        topic = d.pop("topic")

        type_ = SubscribeFrameType(d.pop("type"))

        cursor = d.pop("cursor", UNSET)

        from_ = d.pop("from", UNSET)

        _group = d.pop("group", UNSET)
        group: SessionGroup | Unset
        if isinstance(_group, Unset):
            group = UNSET
        else:
            group = SessionGroup.from_dict(_group)

        partitions = cast(list[int], d.pop("partitions", UNSET))

        subscribe_frame = cls(
            credit=credit,
            id=id,
            sid=sid,
            topic=topic,
            type_=type_,
            cursor=cursor,
            from_=from_,
            group=group,
            partitions=partitions,
        )

        return subscribe_frame
