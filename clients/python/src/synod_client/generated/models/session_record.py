from __future__ import annotations

import datetime
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, Self, TypeVar

from attrs import define as _attrs_define
from attrs import field as _attrs_field

from ..types import UNSET, Unset

if TYPE_CHECKING:
    from ..models.session_record_headers import SessionRecordHeaders
    from ..models.session_record_headers_base_64 import SessionRecordHeadersBase64


T = TypeVar("T", bound="SessionRecord")


@_attrs_define
class SessionRecord:
    """A record. In a group, it has an `attempt`.

    Attributes:
        offset (int): The position of a record in its partition. Offsets start at 0 and have no gaps.
        partition (int): The partition number, starting at 0.
        timestamp (datetime.datetime): The producer’s timestamp, or else the time of the append. Example: 2026-01-31
            12:00:00+00:00.
        topic (str): The name of a topic. Example: orders.
        attempt (int | Unset): Counts the attempts to process this record, starting at 1.
        base64 (str | Unset): The value, if it is binary.
        content_type (str | Unset): The content type that the producer sent.
        headers (SessionRecordHeaders | Unset): Names keep their case. Example: {'trace': 'abc'}.
        headers_base_64 (SessionRecordHeadersBase64 | Unset): The headers whose values are not UTF-8, in base64.
        key (str | Unset):
        key_base_64 (str | Unset): Replaces `key` if the key is not UTF-8.
        text (str | Unset): The value, if it is text.
        value (Any | Unset): The value, if it was produced as JSON.
    """

    offset: int
    partition: int
    timestamp: datetime.datetime
    topic: str
    attempt: int | Unset = UNSET
    base64: str | Unset = UNSET
    content_type: str | Unset = UNSET
    headers: SessionRecordHeaders | Unset = UNSET
    headers_base_64: SessionRecordHeadersBase64 | Unset = UNSET
    key: str | Unset = UNSET
    key_base_64: str | Unset = UNSET
    text: str | Unset = UNSET
    value: Any | Unset = UNSET
    additional_properties: dict[str, Any] = _attrs_field(init=False, factory=dict)

    def to_dict(self) -> dict[str, Any]:
        offset = self.offset

        partition = self.partition

        timestamp = self.timestamp.isoformat()

        topic = self.topic

        attempt = self.attempt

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

        text = self.text

        value = self.value

        field_dict: dict[str, Any] = {}
        field_dict.update(self.additional_properties)
        field_dict.update(
            {
                "offset": offset,
                "partition": partition,
                "timestamp": timestamp,
                "topic": topic,
            }
        )
        if attempt is not UNSET:
            field_dict["attempt"] = attempt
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
        if text is not UNSET:
            field_dict["text"] = text
        if value is not UNSET:
            field_dict["value"] = value

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        from ..models.session_record_headers import SessionRecordHeaders
        from ..models.session_record_headers_base_64 import SessionRecordHeadersBase64

        d = dict(src_dict)
        offset = d.pop("offset")

        partition = d.pop("partition")

        timestamp = datetime.datetime.fromisoformat(d.pop("timestamp"))

        topic = d.pop("topic")

        attempt = d.pop("attempt", UNSET)

        base64 = d.pop("base64", UNSET)

        content_type = d.pop("contentType", UNSET)

        _headers = d.pop("headers", UNSET)
        headers: SessionRecordHeaders | Unset
        if isinstance(_headers, Unset):
            headers = UNSET
        else:
            headers = SessionRecordHeaders.from_dict(_headers)

        _headers_base_64 = d.pop("headersBase64", UNSET)
        headers_base_64: SessionRecordHeadersBase64 | Unset
        if isinstance(_headers_base_64, Unset):
            headers_base_64 = UNSET
        else:
            headers_base_64 = SessionRecordHeadersBase64.from_dict(_headers_base_64)

        key = d.pop("key", UNSET)

        key_base_64 = d.pop("keyBase64", UNSET)

        text = d.pop("text", UNSET)

        value = d.pop("value", UNSET)

        session_record = cls(
            offset=offset,
            partition=partition,
            timestamp=timestamp,
            topic=topic,
            attempt=attempt,
            base64=base64,
            content_type=content_type,
            headers=headers,
            headers_base_64=headers_base_64,
            key=key,
            key_base_64=key_base_64,
            text=text,
            value=value,
        )

        session_record.additional_properties = d
        return session_record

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
