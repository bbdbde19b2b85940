from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Self, TypeVar

from attrs import define as _attrs_define

from ..models.unsubscribe_frame_type import UnsubscribeFrameType

T = TypeVar("T", bound="UnsubscribeFrame")


@_attrs_define
class UnsubscribeFrame:
    """Ends a subscription. The response is `end`.

    Attributes:
        id (str): A request id that the client chooses. The response repeats it.
        sid (str): A subscription id that the client chooses. It must be unique within the session. Example: a.
        type_ (UnsubscribeFrameType):
    """

    id: str
    sid: str
    type_: UnsubscribeFrameType

    def to_dict(self) -> dict[str, Any]:
        id = self.id

        sid = self.sid

        type_ = self.type_.value

        field_dict: dict[str, Any] = {}

        field_dict.update(
            {
                "id": id,
                "sid": sid,
                "type": type_,
            }
        )

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)
        id = d.pop("id")

        sid = d.pop("sid")

        type_ = UnsubscribeFrameType(d.pop("type"))

        unsubscribe_frame = cls(
            id=id,
            sid=sid,
            type_=type_,
        )

        return unsubscribe_frame
