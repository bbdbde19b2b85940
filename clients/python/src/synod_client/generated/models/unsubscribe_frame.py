from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Self, TypeVar

from attrs import define as _attrs_define

from ..models.unsubscribe_frame_rest import UnsubscribeFrameRest
from ..models.unsubscribe_frame_type import UnsubscribeFrameType
from ..types import UNSET, Unset

T = TypeVar("T", bound="UnsubscribeFrame")


@_attrs_define
class UnsubscribeFrame:
    """Ends a subscription. The response is `end`.

    Attributes:
        id (str): A request id that the client chooses. The response repeats it.
        sid (str): A subscription id that the client chooses. It must be unique within the session. Example: a.
        type_ (UnsubscribeFrameType):
        rest (UnsubscribeFrameRest | Unset): Queue mode: the work on the unacknowledged records never began, so the
            attempt does not count.
    """

    id: str
    sid: str
    type_: UnsubscribeFrameType
    rest: UnsubscribeFrameRest | Unset = UNSET

    def to_dict(self) -> dict[str, Any]:
        id = self.id

        sid = self.sid

        type_ = self.type_.value

        rest: str | Unset = UNSET
        if not isinstance(self.rest, Unset):
            rest = self.rest.value

        field_dict: dict[str, Any] = {}

        field_dict.update(
            {
                "id": id,
                "sid": sid,
                "type": type_,
            }
        )
        if rest is not UNSET:
            field_dict["rest"] = rest

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)
        id = d.pop("id")

        sid = d.pop("sid")

        type_ = UnsubscribeFrameType(d.pop("type"))

        _rest = d.pop("rest", UNSET)
        rest: UnsubscribeFrameRest | Unset
        if isinstance(_rest, Unset):
            rest = UNSET
        else:
            rest = UnsubscribeFrameRest(_rest)

        unsubscribe_frame = cls(
            id=id,
            sid=sid,
            type_=type_,
            rest=rest,
        )

        return unsubscribe_frame
