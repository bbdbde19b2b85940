from __future__ import annotations

import datetime
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, Self, TypeVar

from attrs import define as _attrs_define
from attrs import field as _attrs_field

from ..types import UNSET, Unset

if TYPE_CHECKING:
    from ..models.parked_record_headers import ParkedRecordHeaders
    from ..models.parked_record_headers_base_64 import ParkedRecordHeadersBase64


T = TypeVar("T", bound="ParkedRecord")


@_attrs_define
class ParkedRecord:
    """
    Attributes:
        attempts (int): How often the record was tried.
        offset (int): The position of a record in its partition. Offsets start at 0 and have no gaps.
        parked_at (datetime.datetime): When the record was parked. Example: 2026-01-31 12:00:00+00:00.
        partition (int): The partition number, starting at 0.
        topic (str): The name of a topic. Example: orders.
        base64 (str | Unset): The value, if it is binary.
        content_type (str | Unset): The content type that the producer sent.
        headers (ParkedRecordHeaders | Unset): Names keep their case. Example: {'trace': 'abc'}.
        headers_base_64 (ParkedRecordHeadersBase64 | Unset): The headers whose values are not UTF-8, in base64.
        key (str | Unset):
        key_base_64 (str | Unset): Replaces `key` if the key is not UTF-8.
        reason (str | Unset): Why the last attempt failed.
        text (str | Unset): The value, if it is text.
        timestamp (datetime.datetime | Unset): The producer’s timestamp, or else the time of the append. Example:
            2026-01-31 12:00:00+00:00.
        trimmed (bool | Unset): The topic no longer has the record, so its timestamp and content are omitted.
        value (Any | Unset): The value, if it was produced as JSON.
    """

    attempts: int
    offset: int
    parked_at: datetime.datetime
    partition: int
    topic: str
    base64: str | Unset = UNSET
    content_type: str | Unset = UNSET
    headers: ParkedRecordHeaders | Unset = UNSET
    headers_base_64: ParkedRecordHeadersBase64 | Unset = UNSET
    key: str | Unset = UNSET
    key_base_64: str | Unset = UNSET
    reason: str | Unset = UNSET
    text: str | Unset = UNSET
    timestamp: datetime.datetime | Unset = UNSET
    trimmed: bool | Unset = UNSET
    value: Any | Unset = UNSET
    additional_properties: dict[str, Any] = _attrs_field(init=False, factory=dict)

    def to_dict(self) -> dict[str, Any]:
        attempts = self.attempts

        offset = self.offset

        parked_at = self.parked_at.isoformat()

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

        key = self.key

        key_base_64 = self.key_base_64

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
                "parkedAt": parked_at,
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
        if key is not UNSET:
            field_dict["key"] = key
        if key_base_64 is not UNSET:
            field_dict["keyBase64"] = key_base_64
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
        from ..models.parked_record_headers import ParkedRecordHeaders
        from ..models.parked_record_headers_base_64 import ParkedRecordHeadersBase64

        d = dict(src_dict)
        attempts = d.pop("attempts")

        offset = d.pop("offset")

        parked_at = datetime.datetime.fromisoformat(d.pop("parkedAt"))

        partition = d.pop("partition")

        topic = d.pop("topic")

        base64 = d.pop("base64", UNSET)

        content_type = d.pop("contentType", UNSET)

        _headers = d.pop("headers", UNSET)
        headers: ParkedRecordHeaders | Unset
        if isinstance(_headers, Unset):
            headers = UNSET
        else:
            headers = ParkedRecordHeaders.from_dict(_headers)

        _headers_base_64 = d.pop("headersBase64", UNSET)
        headers_base_64: ParkedRecordHeadersBase64 | Unset
        if isinstance(_headers_base_64, Unset):
            headers_base_64 = UNSET
        else:
            headers_base_64 = ParkedRecordHeadersBase64.from_dict(_headers_base_64)

        key = d.pop("key", UNSET)

        key_base_64 = d.pop("keyBase64", UNSET)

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

        parked_record = cls(
            attempts=attempts,
            offset=offset,
            parked_at=parked_at,
            partition=partition,
            topic=topic,
            base64=base64,
            content_type=content_type,
            headers=headers,
            headers_base_64=headers_base_64,
            key=key,
            key_base_64=key_base_64,
            reason=reason,
            text=text,
            timestamp=timestamp,
            trimmed=trimmed,
            value=value,
        )

        parked_record.additional_properties = d
        return parked_record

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
