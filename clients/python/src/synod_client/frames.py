"""The binary frames of `synod.v1.bin`. They carry raw values, so byte credit can be counted exactly."""

import json
import struct
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from .models import parse_model
from .problem import InvalidValue, undecodable
from .records import Record, as_bytes, key_of

SUBPROTOCOL = "synod.v1.bin"

_LENGTH = struct.Struct(">I")


@dataclass(frozen=True, slots=True)
class FrameRecord:
    """A lazily decoded record, so that a decoding error does not block earlier records."""

    head: Mapping[str, Any]
    """The record's fields other than its value."""
    value: bytes | None
    """None: a tombstone."""

    @property
    def size(self) -> int:
        """The cost in credit is the size of the key and value."""
        return len(as_bytes(key_of(self.head) or b"")) + len(self.value or b"")

    def decoded(self, model: Any = None) -> Record:
        """Raises SynodError if Python cannot decode the record, and InvalidValue if its value does not fit the model."""
        form = None if self.value is None else self.head.get("form", "bytes")
        if model is not None and self.value is not None:
            try:
                return Record.of_head(self.head, form, parse_model(model, self.value))
            except Exception as cause:
                raise InvalidValue(self.head["partition"], self.head["offset"], model, cause) from cause
        try:
            return Record.of_head(self.head, form, _value_of(form, self.value or b""))
        except (ValueError, RecursionError) as cause:
            raise undecodable(self.head["partition"], self.head["offset"], cause) from cause


@dataclass(frozen=True, slots=True)
class RecordsFrame:
    records: Sequence[FrameRecord]
    members: Mapping[str, Any]

    @property
    def cursor(self) -> str:
        """The position after the frame. The frames of a consumer group have none."""
        return str(self.members["cursor"])


@dataclass(frozen=True, slots=True)
class OtherFrame:
    type: str
    members: Mapping[str, Any]


def encode_frame(frame: Mapping[str, Any]) -> bytes:
    header = json.dumps(frame).encode()
    return _LENGTH.pack(len(header)) + header


def decode_frame(message: bytes) -> RecordsFrame | OtherFrame:
    """May raise any exception for a malformed frame."""
    (header_size,) = _LENGTH.unpack_from(message)
    at = _LENGTH.size + header_size
    header = json.loads(message[_LENGTH.size : at])
    if header["type"] != "records":
        return OtherFrame(header["type"], header)
    records: list[FrameRecord] = []
    for head in header["records"]:
        # A tombstone has no size.
        size = head.get("size")
        records.append(FrameRecord(head, None if size is None else message[at : at + size]))
        at += size or 0
    return RecordsFrame(records, header)


def _value_of(form: str | None, raw: bytes) -> Any:
    if form is None:
        return None
    if form == "json":
        return json.loads(raw)
    return raw.decode() if form == "text" else raw
