from __future__ import annotations

import datetime
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, Self, TypeVar

from attrs import define as _attrs_define

from ..types import UNSET, Unset

if TYPE_CHECKING:
    from ..models.record_input_headers import RecordInputHeaders
    from ..models.record_input_headers_base_64 import RecordInputHeadersBase64


T = TypeVar("T", bound="RecordInput")


@_attrs_define
class RecordInput:
    """Set at most one of `value`, `text` and `base64`. A record with none of them is a tombstone. A null field counts as
    omitted, except for `value` when neither `text` nor `base64` is set.

        Attributes:
            base64 (str | Unset): Instead of `value`: any bytes, in base64.
            content_type (str | Unset): Readers get it back. With a JSON type, `text` and `base64` must hold JSON, and
                become `value`.
            headers (RecordInputHeaders | Unset): Names keep their case. Example: {'trace': 'abc'}.
            headers_base_64 (RecordInputHeadersBase64 | Unset): More headers, with values of any bytes in base64.
            key (str | Unset): Records with the same key stay in one partition, in order.
            key_base_64 (str | Unset): Instead of `key`: any bytes, in base64.
            partition (int | Unset): The partition number, starting at 0.
            text (str | Unset): Instead of `value`: a string.
            timestamp (datetime.datetime | Unset): The producer’s timestamp. Readers see it, but the broker does not use it.
                Example: 2026-01-31 12:00:00+00:00.
            value (Any | Unset): Any JSON; kept byte for byte.
    """

    base64: str | Unset = UNSET
    content_type: str | Unset = UNSET
    headers: RecordInputHeaders | Unset = UNSET
    headers_base_64: RecordInputHeadersBase64 | Unset = UNSET
    key: str | Unset = UNSET
    key_base_64: str | Unset = UNSET
    partition: int | Unset = UNSET
    text: str | Unset = UNSET
    timestamp: datetime.datetime | Unset = UNSET
    value: Any | Unset = UNSET

    def to_dict(self) -> dict[str, Any]:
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

        partition = self.partition

        text = self.text

        timestamp: str | Unset = UNSET
        if not isinstance(self.timestamp, Unset):
            timestamp = self.timestamp.isoformat()

        value = self.value

        field_dict: dict[str, Any] = {}

        field_dict.update({})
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
        if partition is not UNSET:
            field_dict["partition"] = partition
        if text is not UNSET:
            field_dict["text"] = text
        if timestamp is not UNSET:
            field_dict["timestamp"] = timestamp
        if value is not UNSET:
            field_dict["value"] = value

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        from ..models.record_input_headers import RecordInputHeaders
        from ..models.record_input_headers_base_64 import RecordInputHeadersBase64

        d = dict(src_dict)
        base64 = d.pop("base64", UNSET)

        content_type = d.pop("contentType", UNSET)

        _headers = d.pop("headers", UNSET)
        headers: RecordInputHeaders | Unset
        if isinstance(_headers, Unset):
            headers = UNSET
        else:
            headers = RecordInputHeaders.from_dict(_headers)

        _headers_base_64 = d.pop("headersBase64", UNSET)
        headers_base_64: RecordInputHeadersBase64 | Unset
        if isinstance(_headers_base_64, Unset):
            headers_base_64 = UNSET
        else:
            headers_base_64 = RecordInputHeadersBase64.from_dict(_headers_base_64)

        key = d.pop("key", UNSET)

        key_base_64 = d.pop("keyBase64", UNSET)

        partition = d.pop("partition", UNSET)

        text = d.pop("text", UNSET)

        _timestamp = d.pop("timestamp", UNSET)
        timestamp: datetime.datetime | Unset
        if isinstance(_timestamp, Unset):
            timestamp = UNSET
        else:
            timestamp = datetime.datetime.fromisoformat(_timestamp)

        value = d.pop("value", UNSET)

        record_input = cls(
            base64=base64,
            content_type=content_type,
            headers=headers,
            headers_base_64=headers_base_64,
            key=key,
            key_base_64=key_base_64,
            partition=partition,
            text=text,
            timestamp=timestamp,
            value=value,
        )

        return record_input
