from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, Self, TypeVar

from attrs import define as _attrs_define

from ..models.events_frame_type import EventsFrameType
from ..types import UNSET, Unset

if TYPE_CHECKING:
    from ..models.feed_event import FeedEvent


T = TypeVar("T", bound="EventsFrame")


@_attrs_define
class EventsFrame:
    """Events of a feed. The first such frame has the `id` of the `watch` frame.

    Attributes:
        events (list[FeedEvent]):
        sid (str): A subscription id that the client chooses. It must be unique within the session. Example: a.
        type_ (EventsFrameType):
        cursor (str | Unset): The position after these events. Omitted if more follow at once, and by the `paxos` feed.
        id (str | Unset): A request id that the client chooses. The response repeats it.
    """

    events: list[FeedEvent]
    sid: str
    type_: EventsFrameType
    cursor: str | Unset = UNSET
    id: str | Unset = UNSET

    def to_dict(self) -> dict[str, Any]:
        events = []
        for events_item_data in self.events:
            events_item = events_item_data.to_dict()
            events.append(events_item)

        sid = self.sid

        type_ = self.type_.value

        cursor = self.cursor

        id = self.id

        field_dict: dict[str, Any] = {}

        field_dict.update(
            {
                "events": events,
                "sid": sid,
                "type": type_,
            }
        )
        if cursor is not UNSET:
            field_dict["cursor"] = cursor
        if id is not UNSET:
            field_dict["id"] = id

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        from ..models.feed_event import FeedEvent

        d = dict(src_dict)
        events = []
        _events = d.pop("events")
        for events_item_data in _events:
            events_item = FeedEvent.from_dict(events_item_data)

            events.append(events_item)

        sid = d.pop("sid")

        type_ = EventsFrameType(d.pop("type"))

        cursor = d.pop("cursor", UNSET)

        id = d.pop("id", UNSET)

        events_frame = cls(
            events=events,
            sid=sid,
            type_=type_,
            cursor=cursor,
            id=id,
        )

        return events_frame
