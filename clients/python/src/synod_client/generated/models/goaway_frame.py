from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Self, TypeVar

from attrs import define as _attrs_define

from ..models.goaway_frame_type import GoawayFrameType

T = TypeVar("T", bound="GoawayFrame")


@_attrs_define
class GoawayFrame:
    """The broker is shutting down. Resume from your cursors on another broker.

    Attributes:
        close_in_ms (int): The time until the broker closes the socket.
        type_ (GoawayFrameType):
    """

    close_in_ms: int
    type_: GoawayFrameType

    def to_dict(self) -> dict[str, Any]:
        close_in_ms = self.close_in_ms

        type_ = self.type_.value

        field_dict: dict[str, Any] = {}

        field_dict.update(
            {
                "closeInMs": close_in_ms,
                "type": type_,
            }
        )

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)
        close_in_ms = d.pop("closeInMs")

        type_ = GoawayFrameType(d.pop("type"))

        goaway_frame = cls(
            close_in_ms=close_in_ms,
            type_=type_,
        )

        return goaway_frame
