from __future__ import annotations

import datetime
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, Self, TypeVar

from attrs import define as _attrs_define

from ..models.binary_record_input_form import BinaryRecordInputForm
from ..types import UNSET, Unset

if TYPE_CHECKING:
    from ..models.binary_record_input_headers import BinaryRecordInputHeaders
    from ..models.binary_record_input_headers_base_64 import (
        BinaryRecordInputHeadersBase64,
    )


T = TypeVar("T", bound="BinaryRecordInput")


@_attrs_define
class BinaryRecordInput:
    """A record whose value follows the header.

    Attributes:
        content_type (str | Unset): Readers get it back. With a JSON type, `text` and `base64` must hold JSON, and
            become `value`.
        form (BinaryRecordInputForm | Unset): The kind of the value. Default: bytes.
        headers (BinaryRecordInputHeaders | Unset): Names keep their case. Example: {'trace': 'abc'}.
        headers_base_64 (BinaryRecordInputHeadersBase64 | Unset): More headers, with values of any bytes in base64.
        key (str | Unset): Records with the same key stay in one partition, in order.
        key_base_64 (str | Unset): Instead of `key`: any bytes, in base64.
        partition (int | Unset): The partition number, starting at 0.
        size (int | Unset): Bytes of the value, which follows the header; a tombstone has none.
        timestamp (datetime.datetime | Unset): The producer’s timestamp. Readers see it, but the broker does not use it.
            Example: 2026-01-31 12:00:00+00:00.
    """

    content_type: str | Unset = UNSET
    form: BinaryRecordInputForm | Unset = UNSET
    headers: BinaryRecordInputHeaders | Unset = UNSET
    headers_base_64: BinaryRecordInputHeadersBase64 | Unset = UNSET
    key: str | Unset = UNSET
    key_base_64: str | Unset = UNSET
    partition: int | Unset = UNSET
    size: int | Unset = UNSET
    timestamp: datetime.datetime | Unset = UNSET

    def to_dict(self) -> dict[str, Any]:
        content_type = self.content_type

        form: str | Unset = UNSET
        if not isinstance(self.form, Unset):
            form = self.form.value

        headers: dict[str, Any] | Unset = UNSET
        if not isinstance(self.headers, Unset):
            headers = self.headers.to_dict()

        headers_base_64: dict[str, Any] | Unset = UNSET
        if not isinstance(self.headers_base_64, Unset):
            headers_base_64 = self.headers_base_64.to_dict()

        key = self.key

        key_base_64 = self.key_base_64

        partition = self.partition

        size = self.size

        timestamp: str | Unset = UNSET
        if not isinstance(self.timestamp, Unset):
            timestamp = self.timestamp.isoformat()

        field_dict: dict[str, Any] = {}

        field_dict.update({})
        if content_type is not UNSET:
            field_dict["contentType"] = content_type
        if form is not UNSET:
            field_dict["form"] = form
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
        if size is not UNSET:
            field_dict["size"] = size
        if timestamp is not UNSET:
            field_dict["timestamp"] = timestamp

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        from ..models.binary_record_input_headers import BinaryRecordInputHeaders
        from ..models.binary_record_input_headers_base_64 import (
            BinaryRecordInputHeadersBase64,
        )

        d = dict(src_dict)
        content_type = d.pop("contentType", UNSET)

        _form = d.pop("form", UNSET)
        form: BinaryRecordInputForm | Unset
        if isinstance(_form, Unset):
            form = UNSET
        else:
            form = BinaryRecordInputForm(_form)

        _headers = d.pop("headers", UNSET)
        headers: BinaryRecordInputHeaders | Unset
        if isinstance(_headers, Unset):
            headers = UNSET
        else:
            headers = BinaryRecordInputHeaders.from_dict(_headers)

        _headers_base_64 = d.pop("headersBase64", UNSET)
        headers_base_64: BinaryRecordInputHeadersBase64 | Unset
        if isinstance(_headers_base_64, Unset):
            headers_base_64 = UNSET
        else:
            headers_base_64 = BinaryRecordInputHeadersBase64.from_dict(_headers_base_64)

        key = d.pop("key", UNSET)

        key_base_64 = d.pop("keyBase64", UNSET)

        partition = d.pop("partition", UNSET)

        size = d.pop("size", UNSET)

        _timestamp = d.pop("timestamp", UNSET)
        timestamp: datetime.datetime | Unset
        if isinstance(_timestamp, Unset):
            timestamp = UNSET
        else:
            timestamp = datetime.datetime.fromisoformat(_timestamp)

        binary_record_input = cls(
            content_type=content_type,
            form=form,
            headers=headers,
            headers_base_64=headers_base_64,
            key=key,
            key_base_64=key_base_64,
            partition=partition,
            size=size,
            timestamp=timestamp,
        )

        return binary_record_input
