from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Self, TypeVar

from attrs import define as _attrs_define

from ..models.drain_frame_type import DrainFrameType

T = TypeVar("T", bound="DrainFrame")


@_attrs_define
class DrainFrame:
    """The worker is stopping. It gets no more records, and all its partitions get `revoking`.

    Attributes:
        sid (str): A subscription id that the client chooses. It must be unique within the session. Example: a.
        type_ (DrainFrameType):
    """

    sid: str
    type_: DrainFrameType

    def to_dict(self) -> dict[str, Any]:
        sid = self.sid

        type_ = self.type_.value

        field_dict: dict[str, Any] = {}

        field_dict.update(
            {
                "sid": sid,
                "type": type_,
            }
        )

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)
        sid = d.pop("sid")

        type_ = DrainFrameType(d.pop("type"))

        drain_frame = cls(
            sid=sid,
            type_=type_,
        )

        return drain_frame
