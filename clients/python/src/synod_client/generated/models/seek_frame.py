from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Self, TypeVar

from attrs import define as _attrs_define

from ..models.seek_frame_type import SeekFrameType
from ..types import UNSET, Unset

T = TypeVar("T", bound="SeekFrame")


@_attrs_define
class SeekFrame:
    """Moves a subscription to another position. It starts a new epoch and keeps its remaining credit.

    Attributes:
        id (str): A request id that the client chooses. The response repeats it.
        sid (str): A subscription id that the client chooses. It must be unique within the session. Example: a.
        type_ (SeekFrameType):
        cursor (str | Unset): The position after this read. Continue with `from=cursor:…`. At most 8 KiB.
        from_ (str | Unset): Where to start, as in the query of a stream. Default: the cursor, `earliest` for a new
            group, or else `latest`.
    """

    id: str
    sid: str
    type_: SeekFrameType
    cursor: str | Unset = UNSET
    from_: str | Unset = UNSET

    def to_dict(self) -> dict[str, Any]:
        id = self.id

        sid = self.sid

        type_ = self.type_.value

        cursor = self.cursor

        from_ = self.from_

        field_dict: dict[str, Any] = {}

        field_dict.update(
            {
                "id": id,
                "sid": sid,
                "type": type_,
            }
        )
        if cursor is not UNSET:
            field_dict["cursor"] = cursor
        if from_ is not UNSET:
            field_dict["from"] = from_

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)
        id = d.pop("id")

        sid = d.pop("sid")

        type_ = SeekFrameType(d.pop("type"))

        cursor = d.pop("cursor", UNSET)

        from_ = d.pop("from", UNSET)

        seek_frame = cls(
            id=id,
            sid=sid,
            type_=type_,
            cursor=cursor,
            from_=from_,
        )

        return seek_frame
