from __future__ import annotations

import datetime
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, Self, TypeVar

from attrs import define as _attrs_define
from attrs import field as _attrs_field

from ..types import UNSET, Unset

if TYPE_CHECKING:
    from ..models.unfinished_record_headers import UnfinishedRecordHeaders
    from ..models.unfinished_record_headers_base_64 import UnfinishedRecordHeadersBase64


T = TypeVar("T", bound="UnfinishedRecord")


@_attrs_define
class UnfinishedRecord:
    """
    Attributes:
        attempts (int): How often the record was tried.
        offset (int): The position of a record in its partition. Offsets start at 0 and have no gaps.
        partition (int): The partition number, starting at 0.
        topic (str): The name of a topic. Example: orders.
        base64 (str | Unset): The value, if it is binary.
        content_type (str | Unset): The content type that the producer sent.
        headers (UnfinishedRecordHeaders | Unset): Names keep their case. Example: {'trace': 'abc'}.
        headers_base_64 (UnfinishedRecordHeadersBase64 | Unset): The headers whose values are not UTF-8, in base64.
        hidden (bool | Unset): The caller may not read the topic, so the timestamp and content are omitted.
        holder (str | Unset): Leased: the name of the worker, if it gave one.
        key (str | Unset):
        key_base_64 (str | Unset): Replaces `key` if the key is not UTF-8.
        leased_at (datetime.datetime | Unset): Leased: since when. Omitted for members, which report only positions.
            Example: 2026-01-31 12:00:00+00:00.
        next_attempt_at (datetime.datetime | Unset): Waiting: from when a worker can get it. Omitted while it waits for
            an earlier record with its key. Example: 2026-01-31 12:00:00+00:00.
        parked_at (datetime.datetime | Unset): Parked: since when. Example: 2026-01-31 12:00:00+00:00.
        reason (str | Unset): Why the last attempt failed.
        text (str | Unset): The value, if it is text.
        timestamp (datetime.datetime | Unset): The producer’s timestamp, or else the time of the append. Example:
            2026-01-31 12:00:00+00:00.
        trimmed (bool | Unset): The topic no longer has the record, so its timestamp and content are omitted.
        value (Any | Unset): The value, if it was produced as JSON.
    """

    attempts: int
    offset: int
    partition: int
    topic: str
    base64: str | Unset = UNSET
    content_type: str | Unset = UNSET
    headers: UnfinishedRecordHeaders | Unset = UNSET
    headers_base_64: UnfinishedRecordHeadersBase64 | Unset = UNSET
    hidden: bool | Unset = UNSET
    holder: str | Unset = UNSET
    key: str | Unset = UNSET
    key_base_64: str | Unset = UNSET
    leased_at: datetime.datetime | Unset = UNSET
    next_attempt_at: datetime.datetime | Unset = UNSET
    parked_at: datetime.datetime | Unset = UNSET
    reason: str | Unset = UNSET
    text: str | Unset = UNSET
    timestamp: datetime.datetime | Unset = UNSET
    trimmed: bool | Unset = UNSET
    value: Any | Unset = UNSET
    additional_properties: dict[str, Any] = _attrs_field(init=False, factory=dict)

    def to_dict(self) -> dict[str, Any]:
        attempts = self.attempts

        offset = self.offset

        partition = self.partition

        topic = self.topic

        base64 = self.base64

        content_type = self.content_type

        headers: dict[str, Any] | Unset = UNSET
        if not isinstance(self.headers, Unset):
            headers = self.headers.to_dict()

        headers_base_64: dict[str, Any] | Unset = UNSET
        if not isinstance(self.headers_base_64, Unset):
            headers_base_64 = self.headers_base_64.to_dict()

        hidden = self.hidden

        holder = self.holder

        key = self.key

        key_base_64 = self.key_base_64

        leased_at: str | Unset = UNSET
        if not isinstance(self.leased_at, Unset):
            leased_at = self.leased_at.isoformat()

        next_attempt_at: str | Unset = UNSET
        if not isinstance(self.next_attempt_at, Unset):
            next_attempt_at = self.next_attempt_at.isoformat()

        parked_at: str | Unset = UNSET
        if not isinstance(self.parked_at, Unset):
            parked_at = self.parked_at.isoformat()

        reason = self.reason

        text = self.text

        timestamp: str | Unset = UNSET
        if not isinstance(self.timestamp, Unset):
            timestamp = self.timestamp.isoformat()

        trimmed = self.trimmed

        value = self.value

        field_dict: dict[str, Any] = {}
        field_dict.update(self.additional_properties)
        field_dict.update(
            {
                "attempts": attempts,
                "offset": offset,
                "partition": partition,
                "topic": topic,
            }
        )
        if base64 is not UNSET:
            field_dict["base64"] = base64
        if content_type is not UNSET:
            field_dict["contentType"] = content_type
        if headers is not UNSET:
            field_dict["headers"] = headers
        if headers_base_64 is not UNSET:
            field_dict["headersBase64"] = headers_base_64
        if hidden is not UNSET:
            field_dict["hidden"] = hidden
        if holder is not UNSET:
            field_dict["holder"] = holder
        if key is not UNSET:
            field_dict["key"] = key
        if key_base_64 is not UNSET:
            field_dict["keyBase64"] = key_base_64
        if leased_at is not UNSET:
            field_dict["leasedAt"] = leased_at
        if next_attempt_at is not UNSET:
            field_dict["nextAttemptAt"] = next_attempt_at
        if parked_at is not UNSET:
            field_dict["parkedAt"] = parked_at
        if reason is not UNSET:
            field_dict["reason"] = reason
        if text is not UNSET:
            field_dict["text"] = text
        if timestamp is not UNSET:
            field_dict["timestamp"] = timestamp
        if trimmed is not UNSET:
            field_dict["trimmed"] = trimmed
        if value is not UNSET:
            field_dict["value"] = value

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        from ..models.unfinished_record_headers import UnfinishedRecordHeaders
        from ..models.unfinished_record_headers_base_64 import (
            UnfinishedRecordHeadersBase64,
        )

        d = dict(src_dict)
        attempts = d.pop("attempts")

        offset = d.pop("offset")

        partition = d.pop("partition")

        topic = d.pop("topic")

        base64 = d.pop("base64", UNSET)

        content_type = d.pop("contentType", UNSET)

        _headers = d.pop("headers", UNSET)
        headers: UnfinishedRecordHeaders | Unset
        if isinstance(_headers, Unset):
            headers = UNSET
        else:
            headers = UnfinishedRecordHeaders.from_dict(_headers)

        _headers_base_64 = d.pop("headersBase64", UNSET)
        headers_base_64: UnfinishedRecordHeadersBase64 | Unset
        if isinstance(_headers_base_64, Unset):
            headers_base_64 = UNSET
        else:
            headers_base_64 = UnfinishedRecordHeadersBase64.from_dict(_headers_base_64)

        hidden = d.pop("hidden", UNSET)

        holder = d.pop("holder", UNSET)

        key = d.pop("key", UNSET)

        key_base_64 = d.pop("keyBase64", UNSET)

        _leased_at = d.pop("leasedAt", UNSET)
        leased_at: datetime.datetime | Unset
        if isinstance(_leased_at, Unset):
            leased_at = UNSET
        else:
            leased_at = datetime.datetime.fromisoformat(_leased_at)

        _next_attempt_at = d.pop("nextAttemptAt", UNSET)
        next_attempt_at: datetime.datetime | Unset
        if isinstance(_next_attempt_at, Unset):
            next_attempt_at = UNSET
        else:
            next_attempt_at = datetime.datetime.fromisoformat(_next_attempt_at)

        _parked_at = d.pop("parkedAt", UNSET)
        parked_at: datetime.datetime | Unset
        if isinstance(_parked_at, Unset):
            parked_at = UNSET
        else:
            parked_at = datetime.datetime.fromisoformat(_parked_at)

        reason = d.pop("reason", UNSET)

        text = d.pop("text", UNSET)

        _timestamp = d.pop("timestamp", UNSET)
        timestamp: datetime.datetime | Unset
        if isinstance(_timestamp, Unset):
            timestamp = UNSET
        else:
            timestamp = datetime.datetime.fromisoformat(_timestamp)

        trimmed = d.pop("trimmed", UNSET)

        value = d.pop("value", UNSET)

        unfinished_record = cls(
            attempts=attempts,
            offset=offset,
            partition=partition,
            topic=topic,
            base64=base64,
            content_type=content_type,
            headers=headers,
            headers_base_64=headers_base_64,
            hidden=hidden,
            holder=holder,
            key=key,
            key_base_64=key_base_64,
            leased_at=leased_at,
            next_attempt_at=next_attempt_at,
            parked_at=parked_at,
            reason=reason,
            text=text,
            timestamp=timestamp,
            trimmed=trimmed,
            value=value,
        )

        unfinished_record.additional_properties = d
        return unfinished_record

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
