from __future__ import annotations

import datetime
from collections.abc import Mapping
from typing import Any, Self, TypeVar

from attrs import define as _attrs_define

from ..models.topic_event_change import TopicEventChange
from ..models.topic_event_type import TopicEventType

T = TypeVar("T", bound="TopicEvent")


@_attrs_define
class TopicEvent:
    """A topic was created, altered or deleted.

    Attributes:
        change (TopicEventChange):
        partition_count (int): The number of its partitions.
        time (datetime.datetime): When it happened. Example: 2026-01-31 12:00:00+00:00.
        topic (str): The name of a topic. Example: orders.
        type_ (TopicEventType):
    """

    change: TopicEventChange
    partition_count: int
    time: datetime.datetime
    topic: str
    type_: TopicEventType

    def to_dict(self) -> dict[str, Any]:
        change = self.change.value

        partition_count = self.partition_count

        time = self.time.isoformat()

        topic = self.topic

        type_ = self.type_.value

        field_dict: dict[str, Any] = {}

        field_dict.update(
            {
                "change": change,
                "partitionCount": partition_count,
                "time": time,
                "topic": topic,
                "type": type_,
            }
        )

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)
        change = TopicEventChange(d.pop("change"))

        partition_count = d.pop("partitionCount")

        time = datetime.datetime.fromisoformat(d.pop("time"))

        topic = d.pop("topic")

        type_ = TopicEventType(d.pop("type"))

        topic_event = cls(
            change=change,
            partition_count=partition_count,
            time=time,
            topic=topic,
            type_=type_,
        )

        return topic_event
