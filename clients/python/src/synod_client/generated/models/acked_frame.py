from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Self, TypeVar, cast

from attrs import define as _attrs_define

from ..models.acked_frame_type import AckedFrameType
from ..types import UNSET, Unset

T = TypeVar("T", bound="AckedFrame")


@_attrs_define
class AckedFrame:
    """The ack is durable on a majority.

    Attributes:
        id (str): A request id that the client chooses. The response repeats it.
        lost (list[str]): Records that the client no longer held, or whose lease could not be extended.
        sid (str): A subscription id that the client chooses. It must be unique within the session. Example: a.
        type_ (AckedFrameType):
        lease_ms (int | Unset): The new lease, if it was extended.
    """

    id: str
    lost: list[str]
    sid: str
    type_: AckedFrameType
    lease_ms: int | Unset = UNSET

    def to_dict(self) -> dict[str, Any]:
        id = self.id

        lost = self.lost

        sid = self.sid

        type_ = self.type_.value

        lease_ms = self.lease_ms

        field_dict: dict[str, Any] = {}

        field_dict.update(
            {
                "id": id,
                "lost": lost,
                "sid": sid,
                "type": type_,
            }
        )
        if lease_ms is not UNSET:
            field_dict["leaseMs"] = lease_ms

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)
        id = d.pop("id")

        lost = cast(list[str], d.pop("lost"))

        sid = d.pop("sid")

        type_ = AckedFrameType(d.pop("type"))

        lease_ms = d.pop("leaseMs", UNSET)

        acked_frame = cls(
            id=id,
            lost=lost,
            sid=sid,
            type_=type_,
            lease_ms=lease_ms,
        )

        return acked_frame
