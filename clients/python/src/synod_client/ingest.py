"""Repeatable loads. "How ingest works" in clients/CONFORMANCE.md specifies the algorithm and its constants."""

import re
import zlib
from collections import defaultdict
from collections.abc import AsyncIterable, AsyncIterator, Callable, Iterable
from dataclasses import dataclass, field

from .brokers import Brokers
from .models import dumps
from .problem import SynodError, SynodProblem
from .records import NewRecord, as_bytes, key_of, receipts_of

_BATCH_RECORDS = 1_000
_BATCH_BYTES = 512 * 1024
_BUFFER_BYTES = 32 * 1024 * 1024

Source = Iterable[NewRecord] | AsyncIterable[NewRecord]


@dataclass(frozen=True, slots=True)
class IngestResult:
    stored: int
    """The number of records that were new."""
    duplicates: int
    """The number that an earlier run, or a request whose response was lost, had already stored."""


@dataclass(slots=True)
class _Pending:
    """The unsent records of one partition, and the producer and sequence number they will be sent with."""

    producer: int = 0
    seq: int = 0
    records: list[bytes] = field(default_factory=list)
    size: int = 0


class Ingest:
    def __init__(self, brokers: Brokers, topic_path: str, key: str, timeout: float) -> None:
        if not re.fullmatch(r"[!-~]{1,60}", key):
            raise ValueError("A load id must be 1 to 60 visible ASCII characters.")
        self._brokers = brokers
        self._path = topic_path
        self._key = key
        self._timeout = timeout
        self._pending: defaultdict[int, _Pending] = defaultdict(_Pending)
        self._stored = 0
        self._duplicates = 0

    async def run(self, records: Source) -> IngestResult:
        topic = await self._brokers.request(
            "GET", f"{self._path}?consistency=linearizable", timeout=self._timeout
        )
        partition_count = len(topic.json()["partitions"])
        hash_key = _hash_of(topic.json()["config"]["partitioner"])
        priorities = topic.json()["config"].get("priorities")
        batch_bytes = min(_BATCH_BYTES, _BUFFER_BYTES // partition_count)
        async for record in records if isinstance(records, AsyncIterable) else _as_async(records):
            members = dict(record.members)
            key = key_of(members)
            by_key = hash_key(as_bytes(self._key if key is None else key)) % partition_count
            if "priority" in members:
                partition = members["priority"]
            else:
                partition = members.setdefault("partition", priorities // 2 if priorities else by_key)
            batch = self._pending[partition]
            batch.records.append(dumps(members).encode())
            batch.size += len(batch.records[-1])
            if len(batch.records) == _BATCH_RECORDS or batch.size >= batch_bytes:
                await self._flush(partition, batch)
        for partition, batch in self._pending.items():
            if batch.records:
                await self._flush(partition, batch)
        return IngestResult(self._stored, self._duplicates)

    async def _flush(self, partition: int, batch: _Pending) -> None:
        headers = {
            "content-type": "application/json",
            "producer-id": f"{self._key}#{batch.producer}",
            "producer-epoch": "0",
            "producer-seq": str(batch.seq),
        }
        body = b'{"records":[' + b",".join(batch.records) + b"]}"
        try:
            answer = await self._brokers.request(
                "POST", f"{self._path}/batches", headers=headers, content=body, timeout=self._timeout
            )
        except SynodProblem as problem:
            if problem.members.get("expectedSeq", 0) > batch.seq:
                raise _key_reused(self._key) from None
            raise
        duplicates = sum(receipt.duplicate for receipt in receipts_of(answer.json(), len(batch.records)))
        self._duplicates += duplicates
        self._stored += len(batch.records) - duplicates
        self._pending[partition] = _Pending(
            producer=1, seq=0 if batch.producer == 0 else batch.seq + len(batch.records)
        )


async def _as_async(records: Iterable[NewRecord]) -> AsyncIterator[NewRecord]:
    for record in records:
        yield record


def _key_reused(key: str) -> SynodProblem:
    return SynodProblem(
        {
            "code": "idempotency-key-reused",
            "status": 422,
            "title": "The load id was used for different records",
            "detail": f"The load id '{key}' was already used for different records.",
            "hint": "Repeat a load with exactly the same input; load new records under a new id.",
            "retryable": False,
            "sideEffects": "possible",
        }
    )


def _hash_of(partitioner: str) -> Callable[[bytes], int]:
    if partitioner == "crc32":
        return zlib.crc32
    if partitioner == "murmur2":
        return _murmur2
    raise SynodError(f"This client does not support the partitioner '{partitioner}'.")


def _murmur2(key: bytes) -> int:
    """MurmurHash2 with Kafka's seed, without the sign bit."""

    def mix(value: int) -> int:
        return value * 0x5BD1E995 & 0xFFFFFFFF

    state = 0x9747B28C ^ len(key)
    for at in range(0, len(key), 4):
        word = int.from_bytes(key[at : at + 4], "little")
        state = mix(state ^ word) if at + 4 > len(key) else mix(state) ^ mix(mix(word) ^ (mix(word) >> 24))
    state = mix(state ^ (state >> 13))
    return (state ^ (state >> 15)) & 0x7FFFFFFF
