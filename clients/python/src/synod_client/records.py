"""Records, as they are sent and as they are read."""

import base64
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from typing import TYPE_CHECKING, Any, Generic, Literal, Self

from .models import dumps
from .problem import NoResponse

Form = Literal["json", "text", "bytes"]

# Before Python 3.13, only type checkers know the default of a type variable.
if TYPE_CHECKING:
    from typing_extensions import TypeVar

    Value = TypeVar("Value", default=Any)
else:
    from typing import TypeVar

    Value = TypeVar("Value")


@dataclass(frozen=True, slots=True)
class Record(Generic[Value]):
    """A stored record."""

    topic: str
    partition: int
    offset: int
    """It grows within the partition. Compaction and erasure leave gaps."""
    timestamp: datetime
    form: Form | None
    """None: a tombstone, which has no value."""
    value: Value = None  # type: ignore[assignment]
    """Parsed JSON, a str, or bytes, depending on the form. With `model`, an instance of it. None for a tombstone."""
    key: str | bytes | None = None
    """A str if it is valid UTF-8, else bytes. The same holds for header values."""
    content_type: str | None = None
    headers: Mapping[str, str | bytes | None] = field(default_factory=dict)
    """Only a Kafka producer can store None."""

    @property
    def key_bytes(self) -> bytes | None:
        return None if self.key is None else as_bytes(self.key)

    @property
    def is_tombstone(self) -> bool:
        return self.form is None

    @classmethod
    def of_head(cls, head: Mapping[str, Any], form: Form | None, value: Any) -> Self:
        """Combines a value with the record's other fields."""
        return cls(
            topic=head["topic"],
            partition=head["partition"],
            offset=head["offset"],
            timestamp=datetime.fromisoformat(head["timestamp"]),
            form=form,
            value=value,
            key=key_of(head),
            content_type=head.get("contentType"),
            headers=head.get("headers", {})
            | {name: base64.b64decode(text) for name, text in head.get("headersBase64", {}).items()},
        )

    @classmethod
    def of_json(cls, said: Mapping[str, Any]) -> Self:
        """Decodes the HTTP form of a record."""
        if "value" in said:
            return cls.of_head(said, "json", said["value"])
        if "text" in said:
            return cls.of_head(said, "text", said["text"])
        if "base64" in said:
            return cls.of_head(said, "bytes", base64.b64decode(said["base64"]))
        return cls.of_head(said, None, None)


@dataclass(frozen=True, slots=True)
class NewRecord:
    """A record to produce: made by `json`, `text`, `data` or `tombstone`."""

    members: Mapping[str, Any]
    """The HTTP form of the record."""

    @classmethod
    def json(cls, value: Any, **more: Any) -> Self:
        """
        Any JSON, a dataclass or a pydantic model. Here and below, `more` takes `key`, `headers`, `partition`, `timestamp`,
        `expected_key_offset`, and for a topic with priorities `priority`, of which 0 is the most urgent.
        """
        return cls({"value": value, **_common(**more)})

    @classmethod
    def text(cls, text: str, **more: Any) -> Self:
        return cls({"text": text, **_common(**more)})

    @classmethod
    def data(cls, data: bytes, **more: Any) -> Self:
        """Any bytes."""
        return cls({"base64": base64_of(data), **_common(**more)})

    @classmethod
    def tombstone(cls, **more: Any) -> Self:
        """Creates a record without a value, which marks its key as deleted."""
        return cls(_common(**more))


def _common(
    *,
    key: str | bytes | None = None,
    headers: Mapping[str, str | bytes | None] | None = None,
    partition: int | None = None,
    priority: int | None = None,
    timestamp: datetime | None = None,
    expected_key_offset: int | None = None,
) -> dict[str, Any]:
    given = (headers or {}).items()
    common = {
        **key_member(key),
        "headers": None
        if headers is None
        else {name: each for name, each in given if not isinstance(each, bytes)},
        "headersBase64": {name: base64_of(each) for name, each in given if isinstance(each, bytes)} or None,
        "partition": partition,
        "priority": priority,
        "timestamp": None if timestamp is None else timestamp.isoformat(),
        "expectedKeyOffset": expected_key_offset,
    }
    return without_none(common)


def without_none(members: Mapping[str, Any]) -> dict[str, Any]:
    return {name: value for name, value in members.items() if value is not None}


def as_bytes(value: str | bytes) -> bytes:
    return value.encode() if isinstance(value, str) else value


def base64_of(value: str | bytes) -> str:
    return base64.b64encode(as_bytes(value)).decode("ascii")


def key_member(key: str | bytes | None) -> dict[str, str | None]:
    return {"keyBase64": base64_of(key)} if isinstance(key, bytes) else {"key": key}


def key_of(members: Mapping[str, Any]) -> str | bytes | None:
    return base64.b64decode(members["keyBase64"]) if "keyBase64" in members else members.get("key")


def batch_body(records: Sequence[NewRecord]) -> bytes:
    return dumps({"records": [record.members for record in records]}).encode()


@dataclass(frozen=True, slots=True)
class Receipt:
    """Identifies a stored record, which is durable on a majority."""

    topic: str
    partition: int
    offset: int | None
    """None for a duplicate so old that the broker no longer knows its offset."""
    timestamp: datetime
    duplicate: bool
    """An earlier attempt already stored the record."""

    @classmethod
    def of_json(cls, said: Mapping[str, Any]) -> Self:
        return cls(
            topic=said["topic"],
            partition=said["partition"],
            offset=said.get("offset"),
            timestamp=datetime.fromisoformat(said["timestamp"]),
            duplicate=said["duplicate"],
        )


def receipts_of(body: Mapping[str, Any], record_count: int) -> list[Receipt]:
    """Parses the response to a record or a batch."""
    results = body.get("results", [body])
    if len(results) != record_count:
        message = f"The response has {len(results)} receipts for {record_count} records, so it is unknown which are stored."
        raise NoResponse(message, was_sent=True)
    return [Receipt.of_json(result) for result in results]


@dataclass(frozen=True, slots=True)
class Page:
    """Holds one page of records from all partitions."""

    records: Sequence[Record]
    cursor: str
    """Where the next page begins."""
    up_to_date: bool
    """There was nothing more to read. Otherwise continue at the cursor, even if this page is empty."""
    end: Literal["until", "closed"] | None = None
    """No later page has a record: the read has reached its `until`, or the last record of a closed topic."""
    until: str | None = None
    """The request's `until` as a fixed position, for the next page."""

    @classmethod
    def of_json(cls, said: Mapping[str, Any]) -> Self:
        records = [Record.of_json(each) for each in said["records"]]
        return cls(records, said["cursor"], said["upToDate"], said.get("end"), said.get("until"))


@dataclass(frozen=True, slots=True)
class Batch(Generic[Value]):
    """Consecutive records of a subscription."""

    records: Sequence[Record[Value]]
    """At least one, in order within each partition."""
    cursor: str
    """The position exactly after these records, in all partitions. Pass it as `cursor` to resume."""


def places_of(receipts: Sequence[Receipt]) -> str:
    """Builds the Read-After header, which makes a read at any broker see these writes."""
    last: dict[int, int] = {}
    for receipt in receipts:
        last[receipt.partition] = max(receipt.offset or 0, last.get(receipt.partition, 0))
    return ",".join(f"{partition}@{offset}" for partition, offset in last.items())
