from __future__ import annotations

import datetime
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, Self, TypeVar

from attrs import define as _attrs_define

from ..models.snapshot_event_type import SnapshotEventType
from ..types import UNSET, Unset

if TYPE_CHECKING:
    from ..models.operation import Operation
    from ..models.snapshot_broker import SnapshotBroker
    from ..models.snapshot_copies import SnapshotCopies
    from ..models.snapshot_topic import SnapshotTopic


T = TypeVar("T", bound="SnapshotEvent")


@_attrs_define
class SnapshotEvent:
    """The state of the cluster. It is the first event, and is sent again whenever it changes.

    Attributes:
        broker (str): The broker whose view this is. Example: 1.
        brokers (list[SnapshotBroker]):
        copies (list[SnapshotCopies]): These partitions, counted by their replicas in sync, fewest first.
        majority (bool): Whether this broker reaches a majority of the voters of the metadata.
        operations (list[Operation]): The running operations. They need the grant `observe`.
        partition_count (int): The number of their partitions.
        reset (bool): The recent history follows, and replaces all events that you have.
        time (datetime.datetime): When it happened. Example: 2026-01-31 12:00:00+00:00.
        topic_count (int): The number of topics that the caller may see.
        type_ (SnapshotEventType):
        controller (str | Unset): The leader of the metadata. Omitted while there is none. Example: 1.
        topics (list[SnapshotTopic] | Unset): In name order. Omitted if there are more than 200 partitions.
    """

    broker: str
    brokers: list[SnapshotBroker]
    copies: list[SnapshotCopies]
    majority: bool
    operations: list[Operation]
    partition_count: int
    reset: bool
    time: datetime.datetime
    topic_count: int
    type_: SnapshotEventType
    controller: str | Unset = UNSET
    topics: list[SnapshotTopic] | Unset = UNSET

    def to_dict(self) -> dict[str, Any]:
        broker = self.broker

        brokers = []
        for brokers_item_data in self.brokers:
            brokers_item = brokers_item_data.to_dict()
            brokers.append(brokers_item)

        copies = []
        for copies_item_data in self.copies:
            copies_item = copies_item_data.to_dict()
            copies.append(copies_item)

        majority = self.majority

        operations = []
        for operations_item_data in self.operations:
            operations_item = operations_item_data.to_dict()
            operations.append(operations_item)

        partition_count = self.partition_count

        reset = self.reset

        time = self.time.isoformat()

        topic_count = self.topic_count

        type_ = self.type_.value

        controller = self.controller

        topics: list[dict[str, Any]] | Unset = UNSET
        if not isinstance(self.topics, Unset):
            topics = []
            for topics_item_data in self.topics:
                topics_item = topics_item_data.to_dict()
                topics.append(topics_item)

        field_dict: dict[str, Any] = {}

        field_dict.update(
            {
                "broker": broker,
                "brokers": brokers,
                "copies": copies,
                "majority": majority,
                "operations": operations,
                "partitionCount": partition_count,
                "reset": reset,
                "time": time,
                "topicCount": topic_count,
                "type": type_,
            }
        )
        if controller is not UNSET:
            field_dict["controller"] = controller
        if topics is not UNSET:
            field_dict["topics"] = topics

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        from ..models.operation import Operation
        from ..models.snapshot_broker import SnapshotBroker
        from ..models.snapshot_copies import SnapshotCopies
        from ..models.snapshot_topic import SnapshotTopic

        d = dict(src_dict)
        broker = d.pop("broker")

        brokers = []
        _brokers = d.pop("brokers")
        for brokers_item_data in _brokers:
            brokers_item = SnapshotBroker.from_dict(brokers_item_data)

            brokers.append(brokers_item)

        copies = []
        _copies = d.pop("copies")
        for copies_item_data in _copies:
            copies_item = SnapshotCopies.from_dict(copies_item_data)

            copies.append(copies_item)

        majority = d.pop("majority")

        operations = []
        _operations = d.pop("operations")
        for operations_item_data in _operations:
            operations_item = Operation.from_dict(operations_item_data)

            operations.append(operations_item)

        partition_count = d.pop("partitionCount")

        reset = d.pop("reset")

        time = datetime.datetime.fromisoformat(d.pop("time"))

        topic_count = d.pop("topicCount")

        type_ = SnapshotEventType(d.pop("type"))

        controller = d.pop("controller", UNSET)

        _topics = d.pop("topics", UNSET)
        topics: list[SnapshotTopic] | Unset = UNSET
        if _topics is not UNSET:
            topics = []
            for topics_item_data in _topics:
                topics_item = SnapshotTopic.from_dict(topics_item_data)

                topics.append(topics_item)

        snapshot_event = cls(
            broker=broker,
            brokers=brokers,
            copies=copies,
            majority=majority,
            operations=operations,
            partition_count=partition_count,
            reset=reset,
            time=time,
            topic_count=topic_count,
            type_=type_,
            controller=controller,
            topics=topics,
        )

        return snapshot_event
