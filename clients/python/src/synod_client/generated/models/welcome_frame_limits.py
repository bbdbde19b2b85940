from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Self, TypeVar

from attrs import define as _attrs_define

T = TypeVar("T", bound="WelcomeFrameLimits")


@_attrs_define
class WelcomeFrameLimits:
    """
    Attributes:
        frame_bytes (int): The largest frame that the client may send.
        record_bytes (int): The largest record: key, value and headers together.
        server_frame_bytes (int): The largest frame that the broker sends. The client has to accept this size.
        subscriptions (int): The maximum number of concurrent subscriptions.
    """

    frame_bytes: int
    record_bytes: int
    server_frame_bytes: int
    subscriptions: int

    def to_dict(self) -> dict[str, Any]:
        frame_bytes = self.frame_bytes

        record_bytes = self.record_bytes

        server_frame_bytes = self.server_frame_bytes

        subscriptions = self.subscriptions

        field_dict: dict[str, Any] = {}

        field_dict.update(
            {
                "frameBytes": frame_bytes,
                "recordBytes": record_bytes,
                "serverFrameBytes": server_frame_bytes,
                "subscriptions": subscriptions,
            }
        )

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)
        frame_bytes = d.pop("frameBytes")

        record_bytes = d.pop("recordBytes")

        server_frame_bytes = d.pop("serverFrameBytes")

        subscriptions = d.pop("subscriptions")

        welcome_frame_limits = cls(
            frame_bytes=frame_bytes,
            record_bytes=record_bytes,
            server_frame_bytes=server_frame_bytes,
            subscriptions=subscriptions,
        )

        return welcome_frame_limits
