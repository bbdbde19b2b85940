from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Self, TypeVar, cast

from attrs import define as _attrs_define
from attrs import field as _attrs_field

from ..models.topic_config_cleanup import TopicConfigCleanup
from ..models.topic_config_on_full import TopicConfigOnFull
from ..models.topic_config_partitioner import TopicConfigPartitioner

T = TypeVar("T", bound="TopicConfig")


@_attrs_define
class TopicConfig:
    """
    Attributes:
        cleanup (TopicConfigCleanup): `none` turns retention off: only an explicit trim removes records.
        closed (bool): A closed topic takes no more records.
        dedup_window_count (int): How many idempotency keys a partition remembers. Cannot be changed once the topic
            exists.
        dedup_window_ms (int): How long an idempotency key is remembered. Cannot be changed once the topic exists.
        max_lag_ms (int): MaxLag: the longest delay at which a replica still counts as in sync.
        max_lag_slots (int): The most log entries that an in-sync replica may lack.
        min_in_sync (int | None): How many replicas must be in sync to accept a record. null: a majority of the
            replicas.
        on_full (TopicConfigOnFull): Whether a partition that has reached retentionBytes trims its oldest records, or
            rejects new ones with `topic-full`.
        partitioner (TopicConfigPartitioner): The hash that maps a key to a partition. `crc32` matches librdkafka, and
            `murmur2` matches Kafka’s Java client. Cannot be changed once the topic exists.
        record_bytes_max (int): The largest record: key, value and headers together.
        retention_bytes (int | None): The size of a partition at which its oldest records are trimmed. null: no limit.
        retention_ms (int | None): The age at which records are trimmed. null: no limit.
    """

    cleanup: TopicConfigCleanup
    closed: bool
    dedup_window_count: int
    dedup_window_ms: int
    max_lag_ms: int
    max_lag_slots: int
    min_in_sync: int | None
    on_full: TopicConfigOnFull
    partitioner: TopicConfigPartitioner
    record_bytes_max: int
    retention_bytes: int | None
    retention_ms: int | None
    additional_properties: dict[str, Any] = _attrs_field(init=False, factory=dict)

    def to_dict(self) -> dict[str, Any]:
        cleanup = self.cleanup.value

        closed = self.closed

        dedup_window_count = self.dedup_window_count

        dedup_window_ms = self.dedup_window_ms

        max_lag_ms = self.max_lag_ms

        max_lag_slots = self.max_lag_slots

        min_in_sync: int | None
        min_in_sync = self.min_in_sync

        on_full = self.on_full.value

        partitioner = self.partitioner.value

        record_bytes_max = self.record_bytes_max

        retention_bytes: int | None
        retention_bytes = self.retention_bytes

        retention_ms: int | None
        retention_ms = self.retention_ms

        field_dict: dict[str, Any] = {}
        field_dict.update(self.additional_properties)
        field_dict.update(
            {
                "cleanup": cleanup,
                "closed": closed,
                "dedupWindowCount": dedup_window_count,
                "dedupWindowMs": dedup_window_ms,
                "maxLagMs": max_lag_ms,
                "maxLagSlots": max_lag_slots,
                "minInSync": min_in_sync,
                "onFull": on_full,
                "partitioner": partitioner,
                "recordBytesMax": record_bytes_max,
                "retentionBytes": retention_bytes,
                "retentionMs": retention_ms,
            }
        )

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)
        cleanup = TopicConfigCleanup(d.pop("cleanup"))

        closed = d.pop("closed")

        dedup_window_count = d.pop("dedupWindowCount")

        dedup_window_ms = d.pop("dedupWindowMs")

        max_lag_ms = d.pop("maxLagMs")

        max_lag_slots = d.pop("maxLagSlots")

        def _parse_min_in_sync(data: object) -> int | None:
            if data is None:
                return data
            return cast(int | None, data)

        min_in_sync = _parse_min_in_sync(d.pop("minInSync"))

        on_full = TopicConfigOnFull(d.pop("onFull"))

        partitioner = TopicConfigPartitioner(d.pop("partitioner"))

        record_bytes_max = d.pop("recordBytesMax")

        def _parse_retention_bytes(data: object) -> int | None:
            if data is None:
                return data
            return cast(int | None, data)

        retention_bytes = _parse_retention_bytes(d.pop("retentionBytes"))

        def _parse_retention_ms(data: object) -> int | None:
            if data is None:
                return data
            return cast(int | None, data)

        retention_ms = _parse_retention_ms(d.pop("retentionMs"))

        topic_config = cls(
            cleanup=cleanup,
            closed=closed,
            dedup_window_count=dedup_window_count,
            dedup_window_ms=dedup_window_ms,
            max_lag_ms=max_lag_ms,
            max_lag_slots=max_lag_slots,
            min_in_sync=min_in_sync,
            on_full=on_full,
            partitioner=partitioner,
            record_bytes_max=record_bytes_max,
            retention_bytes=retention_bytes,
            retention_ms=retention_ms,
        )

        topic_config.additional_properties = d
        return topic_config

    @property
    def additional_keys(self) -> list[str]:
        return list(self.additional_properties.keys())

    def __getitem__(self, key: str) -> Any:
        return self.additional_properties[key]

    def __setitem__(self, key: str, value: Any) -> None:
        self.additional_properties[key] = value

    def __delitem__(self, key: str) -> None:
        del self.additional_properties[key]

    def __contains__(self, key: str) -> bool:
        return key in self.additional_properties
