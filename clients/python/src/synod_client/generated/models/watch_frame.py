from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Self, TypeVar

from attrs import define as _attrs_define

from ..models.watch_frame_feed import WatchFrameFeed
from ..models.watch_frame_type import WatchFrameType
from ..types import UNSET, Unset

T = TypeVar("T", bound="WatchFrame")


@_attrs_define
class WatchFrame:
    """Starts a subscription to a feed of events. `topic` and `partition` are for the feeds of one partition. The response
    is the first `events` frame, or `error`. It needs no credit, and `unsubscribe` ends it.

        Attributes:
            feed (WatchFrameFeed): The feed to watch.
            id (str): A request id that the client chooses. The response repeats it.
            sid (str): A subscription id that the client chooses. It must be unique within the session. Example: a.
            type_ (WatchFrameType):
            after (str | Unset): The `cursor` of an earlier `events` frame, to continue after it.
            partition (int | Unset): The partition number, starting at 0.
            slot (int | Unset): Asks the `paxos` feed for the path of this slot, such as the `Record-Slot` of a receipt.
            topic (str | Unset): The name of a topic. Example: orders.
    """

    feed: WatchFrameFeed
    id: str
    sid: str
    type_: WatchFrameType
    after: str | Unset = UNSET
    partition: int | Unset = UNSET
    slot: int | Unset = UNSET
    topic: str | Unset = UNSET

    def to_dict(self) -> dict[str, Any]:
        feed = self.feed.value

        id = self.id

        sid = self.sid

        type_ = self.type_.value

        after = self.after

        partition = self.partition

        slot = self.slot

        topic = self.topic

        field_dict: dict[str, Any] = {}

        field_dict.update(
            {
                "feed": feed,
                "id": id,
                "sid": sid,
                "type": type_,
            }
        )
        if after is not UNSET:
            field_dict["after"] = after
        if partition is not UNSET:
            field_dict["partition"] = partition
        if slot is not UNSET:
            field_dict["slot"] = slot
        if topic is not UNSET:
            field_dict["topic"] = topic

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)
        feed = WatchFrameFeed(d.pop("feed"))

        id = d.pop("id")

        sid = d.pop("sid")

        type_ = WatchFrameType(d.pop("type"))

        after = d.pop("after", UNSET)

        partition = d.pop("partition", UNSET)

        slot = d.pop("slot", UNSET)

        topic = d.pop("topic", UNSET)

        watch_frame = cls(
            feed=feed,
            id=id,
            sid=sid,
            type_=type_,
            after=after,
            partition=partition,
            slot=slot,
            topic=topic,
        )

        return watch_frame
