"""One produce request, and the headers that make its retries safe."""

import secrets
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from typing import Self

from .brokers import Brokers, Query, topic_path
from .groups.output import produce_once
from .groups.record import GroupRecord
from .problem import SynodError
from .records import NewRecord, Receipt, base64_of, batch_body, receipts_of


@dataclass(frozen=True, slots=True)
class Payload:
    """Two payloads are equal only if they store the same records."""

    endpoint: str
    query: Query
    headers: Mapping[str, str]
    content: bytes
    record_count: int

    @classmethod
    def batch(cls, records: Sequence[NewRecord]) -> Self:
        return cls.encoded(batch_body(records), len(records))

    @classmethod
    def encoded(cls, body: bytes, record_count: int) -> Self:
        return cls("batches", {}, {"content-type": "application/json"}, body, record_count)

    @classmethod
    def raw(cls, value: bytes, query: Query, content_type: str, headers: Mapping[str, str | bytes]) -> Self:
        return cls("records", query, {**record_headers(headers), "content-type": content_type}, value, 1)


@dataclass(frozen=True, slots=True)
class Produce:
    brokers: Brokers
    topic: str
    payload: Payload
    acks: str | None
    expected_offset: int | None
    timeout: float
    max_tries: int | None
    should_retry: Callable[[SynodError], bool] | None = None

    async def run(self, idempotency_key: str | None, from_record: GroupRecord | None) -> Sequence[Receipt]:
        if from_record is None:
            return await self.send({"idempotency-key": idempotency_key or secrets.token_hex(16)})
        if idempotency_key is not None:
            raise ValueError("Pass either `from_record` or `idempotency_key`, not both.")
        return await produce_once(from_record, self.topic, self.payload, self.payload.record_count, self.send)

    async def send(self, identity: Mapping[str, str]) -> Sequence[Receipt]:
        headers = {**self.payload.headers, **identity}
        if self.expected_offset is not None:
            headers["expected-offset"] = str(self.expected_offset)
        response = await self.brokers.request(
            "POST",
            f"{topic_path(self.topic)}/{self.payload.endpoint}",
            query={**self.payload.query, "acks": self.acks},
            headers=headers,
            content=self.payload.content,
            timeout=self.timeout,
            max_tries=self.max_tries,
            should_retry=self.should_retry,
        )
        return receipts_of(response.json(), self.payload.record_count)


def record_headers(headers: Mapping[str, str | bytes]) -> dict[str, str]:
    """Unlike Record-Header-*, this form carries any bytes, and proxies cannot change the case of its names."""
    listed = ",".join(f"{name}={base64_of(value)}" for name, value in headers.items())
    return {"record-headers-base64": listed} if listed else {}
