from __future__ import annotations

import datetime
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, Self, TypeVar

from attrs import define as _attrs_define

from ..models.binary_record_form import BinaryRecordForm
from ..types import UNSET, Unset

if TYPE_CHECKING:
    from ..models.binary_record_headers import BinaryRecordHeaders
    from ..models.binary_record_headers_base_64 import BinaryRecordHeadersBase64
    from ..models.listed_header import ListedHeader


T = TypeVar("T", bound="BinaryRecord")


@_attrs_define
class BinaryRecord:
    """A record whose value follows the header.

    Attributes:
        offset (int): The position of a record in its partition. Offsets start at 0 and have no gaps.
        partition (int): The partition number, starting at 0.
        timestamp (datetime.datetime): The producer’s timestamp, or else the time of the append. Example: 2026-01-31
            12:00:00+00:00.
        topic (str): The name of a topic. Example: orders.
        appended_at (datetime.datetime | Unset): The time of the append, which `from=time:` uses, if `timestamp` is
            another. Not sent to groups.
        attempt (int | Unset): Counts the attempts to process this record, starting at 1.
        content_type (str | Unset): The content type that the producer sent.
        form (BinaryRecordForm | Unset): The kind of the value. Default: bytes.
        header_list (list[ListedHeader] | Unset): All headers in their order, if a name is repeated. Not sent to groups.
        headers (BinaryRecordHeaders | Unset): Names keep their case. Example: {'trace': 'abc'}.
        headers_base_64 (BinaryRecordHeadersBase64 | Unset): The headers whose values are not UTF-8, in base64.
        key (str | Unset):
        key_base_64 (str | Unset): Replaces `key` if the key is not UTF-8.
        size (int | Unset): Bytes of the value, which follows the header; a tombstone has none.
    """

    offset: int
    partition: int
    timestamp: datetime.datetime
    topic: str
    appended_at: datetime.datetime | Unset = UNSET
    attempt: int | Unset = UNSET
    content_type: str | Unset = UNSET
    form: BinaryRecordForm | Unset = UNSET
    header_list: list[ListedHeader] | Unset = UNSET
    headers: BinaryRecordHeaders | Unset = UNSET
    headers_base_64: BinaryRecordHeadersBase64 | Unset = UNSET
    key: str | Unset = UNSET
    key_base_64: str | Unset = UNSET
    size: int | Unset = UNSET

    def to_dict(self) -> dict[str, Any]:
        offset = self.offset

        partition = self.partition

        timestamp = self.timestamp.isoformat()

        topic = self.topic

        appended_at: str | Unset = UNSET
        if not isinstance(self.appended_at, Unset):
            appended_at = self.appended_at.isoformat()

        attempt = self.attempt

        content_type = self.content_type

        form: str | Unset = UNSET
        if not isinstance(self.form, Unset):
            form = self.form.value

        header_list: list[dict[str, Any]] | Unset = UNSET
        if not isinstance(self.header_list, Unset):
            header_list = []
            for header_list_item_data in self.header_list:
                header_list_item = header_list_item_data.to_dict()
                header_list.append(header_list_item)

        headers: dict[str, Any] | Unset = UNSET
        if not isinstance(self.headers, Unset):
            headers = self.headers.to_dict()

        headers_base_64: dict[str, Any] | Unset = UNSET
        if not isinstance(self.headers_base_64, Unset):
            headers_base_64 = self.headers_base_64.to_dict()

        key = self.key

        key_base_64 = self.key_base_64

        size = self.size

        field_dict: dict[str, Any] = {}

        field_dict.update(
            {
                "offset": offset,
                "partition": partition,
                "timestamp": timestamp,
                "topic": topic,
            }
        )
        if appended_at is not UNSET:
            field_dict["appendedAt"] = appended_at
        if attempt is not UNSET:
            field_dict["attempt"] = attempt
        if content_type is not UNSET:
            field_dict["contentType"] = content_type
        if form is not UNSET:
            field_dict["form"] = form
        if header_list is not UNSET:
            field_dict["headerList"] = header_list
        if headers is not UNSET:
            field_dict["headers"] = headers
        if headers_base_64 is not UNSET:
            field_dict["headersBase64"] = headers_base_64
        if key is not UNSET:
            field_dict["key"] = key
        if key_base_64 is not UNSET:
            field_dict["keyBase64"] = key_base_64
        if size is not UNSET:
            field_dict["size"] = size

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        from ..models.binary_record_headers import BinaryRecordHeaders
        from ..models.binary_record_headers_base_64 import BinaryRecordHeadersBase64
        from ..models.listed_header import ListedHeader

        d = dict(src_dict)
        offset = d.pop("offset")

        partition = d.pop("partition")

        timestamp = datetime.datetime.fromisoformat(d.pop("timestamp"))

        topic = d.pop("topic")

        _appended_at = d.pop("appendedAt", UNSET)
        appended_at: datetime.datetime | Unset
        if isinstance(_appended_at, Unset):
            appended_at = UNSET
        else:
            appended_at = datetime.datetime.fromisoformat(_appended_at)

        attempt = d.pop("attempt", UNSET)

        content_type = d.pop("contentType", UNSET)

        _form = d.pop("form", UNSET)
        form: BinaryRecordForm | Unset
        if isinstance(_form, Unset):
            form = UNSET
        else:
            form = BinaryRecordForm(_form)

        _header_list = d.pop("headerList", UNSET)
        header_list: list[ListedHeader] | Unset = UNSET
        if _header_list is not UNSET:
            header_list = []
            for header_list_item_data in _header_list:
                header_list_item = ListedHeader.from_dict(header_list_item_data)

                header_list.append(header_list_item)

        _headers = d.pop("headers", UNSET)
        headers: BinaryRecordHeaders | Unset
        if isinstance(_headers, Unset):
            headers = UNSET
        else:
            headers = BinaryRecordHeaders.from_dict(_headers)

        _headers_base_64 = d.pop("headersBase64", UNSET)
        headers_base_64: BinaryRecordHeadersBase64 | Unset
        if isinstance(_headers_base_64, Unset):
            headers_base_64 = UNSET
        else:
            headers_base_64 = BinaryRecordHeadersBase64.from_dict(_headers_base_64)

        key = d.pop("key", UNSET)

        key_base_64 = d.pop("keyBase64", UNSET)

        size = d.pop("size", UNSET)

        binary_record = cls(
            offset=offset,
            partition=partition,
            timestamp=timestamp,
            topic=topic,
            appended_at=appended_at,
            attempt=attempt,
            content_type=content_type,
            form=form,
            header_list=header_list,
            headers=headers,
            headers_base_64=headers_base_64,
            key=key,
            key_base_64=key_base_64,
            size=size,
        )

        return binary_record
