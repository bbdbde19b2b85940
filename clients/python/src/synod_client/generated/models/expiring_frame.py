from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Self, TypeVar

from attrs import define as _attrs_define

from ..models.expiring_frame_type import ExpiringFrameType

T = TypeVar("T", bound="ExpiringFrame")


@_attrs_define
class ExpiringFrame:
    """The credentials expire soon. Send `auth` with new ones, or the session will be closed.

    Attributes:
        in_ms (int): The time until the credentials expire.
        type_ (ExpiringFrameType):
    """

    in_ms: int
    type_: ExpiringFrameType

    def to_dict(self) -> dict[str, Any]:
        in_ms = self.in_ms

        type_ = self.type_.value

        field_dict: dict[str, Any] = {}

        field_dict.update(
            {
                "inMs": in_ms,
                "type": type_,
            }
        )

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)
        in_ms = d.pop("inMs")

        type_ = ExpiringFrameType(d.pop("type"))

        expiring_frame = cls(
            in_ms=in_ms,
            type_=type_,
        )

        return expiring_frame
