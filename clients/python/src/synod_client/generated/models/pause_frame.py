from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Self, TypeVar, cast

from attrs import define as _attrs_define

from ..models.pause_frame_type import PauseFrameType

T = TypeVar("T", bound="PauseFrame")


@_attrs_define
class PauseFrame:
    """Ordered mode: names all partitions of which the member wants no records for now.

    Attributes:
        partitions (list[int]):
        sid (str): A subscription id that the client chooses. It must be unique within the session. Example: a.
        type_ (PauseFrameType):
    """

    partitions: list[int]
    sid: str
    type_: PauseFrameType

    def to_dict(self) -> dict[str, Any]:
        partitions = self.partitions

        sid = self.sid

        type_ = self.type_.value

        field_dict: dict[str, Any] = {}

        field_dict.update(
            {
                "partitions": partitions,
                "sid": sid,
                "type": type_,
            }
        )

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)
        partitions = cast(list[int], d.pop("partitions"))

        sid = d.pop("sid")

        type_ = PauseFrameType(d.pop("type"))

        pause_frame = cls(
            partitions=partitions,
            sid=sid,
            type_=type_,
        )

        return pause_frame
