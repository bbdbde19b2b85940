"""The binary frames of `synod.v1.bin`: values come as the bytes that they are, so that credit in bytes adds up exactly."""

import json
import struct
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from .problem import undecodable
from .records import Record, as_bytes, key_of

SUBPROTOCOL = "synod.v1.bin"

_LENGTH = struct.Struct(">I")


@dataclass(frozen=True, slots=True)
class FrameRecord:
    """A record that is decoded when the loop takes it, so that one that fails stops none before it."""

    head: Mapping[str, Any]
    """What stands beside the value."""
    value: bytes | None
    """None: a tombstone."""

    @property
    def size(self) -> int:
        """What it costs of the credit: the bytes of its key and value."""
        return len(as_bytes(key_of(self.head) or b"")) + len(self.value or b"")

    def decoded(self) -> Record:
        """Raises SynodError for what Python does not take."""
        form = None if self.value is None else self.head.get("form", "bytes")
        try:
            return Record.of_head(self.head, form, _value_of(form, self.value or b""))
        except (ValueError, RecursionError) as cause:
            raise undecodable(self.head["partition"], self.head["offset"], cause) from cause


@dataclass(frozen=True, slots=True)
class RecordsFrame:
    records: Sequence[FrameRecord]
    cursor: str
    """The place after the frame."""


@dataclass(frozen=True, slots=True)
class OtherFrame:
    type: str
    members: Mapping[str, Any]


def encode_frame(frame: Mapping[str, Any]) -> bytes:
    header = json.dumps(frame).encode()
    return _LENGTH.pack(len(header)) + header


def decode_frame(message: bytes) -> RecordsFrame | OtherFrame:
    """Raises whatever comes of it for what is no frame."""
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
    return RecordsFrame(records, header["cursor"])


def _value_of(form: str | None, raw: bytes) -> Any:
    if form is None:
        return None
    if form == "json":
        return json.loads(raw)
    return raw.decode() if form == "text" else raw
