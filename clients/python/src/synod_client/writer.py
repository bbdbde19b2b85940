"""A key as a short stream."""

import asyncio
import secrets
from collections.abc import Awaitable, Callable, Mapping, Sequence
from functools import partial
from typing import Any

from .brokers import Brokers
from .models import dumps
from .problem import SynodError
from .produce import Payload, Produce
from .records import NewRecord, key_member
from .selection import Key

_BATCH_RECORDS_MAX = 1_000
_BATCH_BYTES_MAX = 256 * 1024
_DRAINED_BYTES = 1024 * 1024
_BUFFER_BYTES_MAX = 16 * 1024 * 1024
# The expected offset of a key without any record. With -1, the writer would miss a tombstone that precedes its first record.
_UNUSED_KEY = -2
_OWN_MEMBERS = {"key", "keyBase64", "partition", "expectedKeyOffset"}


class Writer:
    """Appends records to one unused key, in order and exactly once, and ends them with a tombstone."""

    def __init__(self, key: Key, send: Callable[[Sequence[bytes]], Awaitable[int]]) -> None:
        if not key:
            raise ValueError("The key is empty.")
        self.signal = asyncio.Event()
        """Set when a write has failed permanently."""
        self.error: Exception | None = None
        """Why `signal` is set: the problem `key-changed` if someone has deleted the key."""
        self._key = key_member(key)
        self._send = send
        self._buffer: list[bytes] = []
        self._byte_count = 0
        self._key_offset = _UNUSED_KEY
        self._is_first = True
        self._is_closed = False
        self._sending: asyncio.Task[None] | None = None
        self._shrunk = asyncio.Event()

    def write(self, record: NewRecord) -> None:
        """
        Buffers a record, or drops it if `signal` is set. With 16 MiB buffered, the writer fails with BufferError.
        Raises ValueError for a tombstone, for a record with a key, partition or condition, and after `close`.
        """
        members = record.members
        if self._is_closed:
            raise ValueError("The writer is closed.")
        has_value = "value" in members or members.get("text", members.get("base64")) is not None
        if not has_value or _OWN_MEMBERS & members.keys():
            raise ValueError('Pass a value without a key, partition or condition: NewRecord.text("Hello").')
        if self._byte_count >= _BUFFER_BYTES_MAX:
            self._fail(BufferError("The writer has 16 MiB of unsent records. Await `drain` to slow down."))
        self._add(members)

    async def drain(self) -> None:
        """Waits until less than 1 MiB is buffered. Raises `error` if the writer has failed."""
        await self._wait_below(_DRAINED_BYTES)

    async def close(self) -> None:
        """Appends the tombstone, and returns once a majority has all records on disk. Raises `error` if the writer has failed."""
        if not self._is_closed:
            self._add({})
        self._is_closed = True
        await self._wait_below(1)

    async def _wait_below(self, byte_count: int) -> None:
        while self._byte_count >= byte_count:
            self._shrunk.clear()
            await self._shrunk.wait()
        if self.error is not None:
            raise self.error

    def _add(self, members: Mapping[str, Any]) -> None:
        if self.error is not None:
            return
        if self._is_first:
            members = {**members, "headers": {**members.get("headers", {}), "synod-first": "true"}}
        encoded = dumps({**self._key, **members}).encode()
        self._is_first = False
        self._buffer.append(encoded)
        self._byte_count += len(encoded)
        if self._sending is None or self._sending.done():
            self._sending = asyncio.create_task(self._send_all())

    async def _send_all(self) -> None:
        try:
            while self._buffer:
                batch = self._next_batch()
                batch[0] = b'{"expectedKeyOffset":%d,%b' % (self._key_offset, batch[0][1:])
                self._key_offset = await self._send(batch)
                self._remove(len(batch))
        except asyncio.CancelledError:
            self._fail(SynodError("The writer was cancelled, so its last records may not be stored."))
            raise
        except Exception as error:
            self._fail(error)

    def _next_batch(self) -> list[bytes]:
        batch: list[bytes] = []
        byte_count = 0
        for encoded in self._buffer[:_BATCH_RECORDS_MAX]:
            byte_count += len(encoded)
            if batch and byte_count > _BATCH_BYTES_MAX:
                break
            batch.append(encoded)
        return batch

    def _remove(self, count: int) -> None:
        self._byte_count -= sum(map(len, self._buffer[:count]))
        del self._buffer[:count]
        self._shrunk.set()

    def _fail(self, error: Exception) -> None:
        self.error = self.error or error
        self._remove(len(self._buffer))
        self.signal.set()


class Writers:
    """
    A client's writers. Each request borrows a producer id that no other is using, so brokers remember only as many ids as the
    client has had requests in flight. An idempotency key for each request, or an id for each writer, would grow with the traffic.
    """

    def __init__(self, brokers: Brokers) -> None:
        self._brokers = brokers
        self._idle: list[tuple[str, int]] = []

    def open(self, topic: str, key: Key, timeout: float) -> Writer:
        return Writer(key, partial(self._send, topic, timeout))

    async def _send(self, topic: str, timeout: float, records: Sequence[bytes]) -> int:
        """Returns the offset of the last record."""
        name, seq = self._idle.pop() if self._idle else (secrets.token_hex(16), 0)
        identity = {
            "producer-id": name,
            "producer-epoch": "0",
            "producer-seq": str(seq),
            "producer-gaps": "true",
        }
        payload = Payload.encoded(b'{"records":[%b]}' % b",".join(records), len(records))
        try:
            *_, last = await Produce(self._brokers, topic, payload, None, None, timeout, None).send(identity)
        finally:
            self._idle.append((name, seq + 1))
        assert last.offset is not None, "A partition remembers the offset of a producer's last batch."
        return last.offset
