"""One WebSocket with one subscription."""

import asyncio
from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import dataclass
from typing import Any

from websockets.asyncio.client import ClientConnection
from websockets.exceptions import ConnectionClosed

from .access import Access
from .connection import SID, Connection
from .frames import OtherFrame, RecordsFrame, encode_frame
from .liveness import Liveness
from .problem import NoResponse, SynodError, SynodProblem


@dataclass(frozen=True, slots=True)
class Credit:
    """Limits how much brokers may send ahead of the consumer, and thus what the client buffers."""

    records: int = 2_000
    bytes: int = 2 * 1024 * 1024
    """Counts keys and values. A larger record is sent alone."""


class Complete(SynodError):
    """The broker has sent everything. It ends the session like an error, after the buffered frames."""


class Session:
    """
    One socket and its buffered records, bounded by the credit. A task opens it and reads continuously. So
    pings are answered even for a slow consumer, and a consumer with short timeouts still gets connected.
    """

    def __init__(
        self,
        broker: Liveness,
        access: Access,
        start: Mapping[str, Any],
        credit: Credit,
        on_begin: Callable[[Mapping[str, Any]], None],
        can_end: bool,
    ) -> None:
        """Starts to connect. Errors are reported by `next`."""
        self._broker = broker
        self._access = access
        self._start = encode_frame({"id": SID, "sid": SID, **start})
        self._credit = credit
        self._on_begin = on_begin
        self._can_end = can_end
        self._socket: ClientConnection | None = None
        # Bounded by the credit, since nothing but frames of records and one error is put into it.
        self._waiting: asyncio.Queue[RecordsFrame | SynodError] = asyncio.Queue()
        self._taken_records = 0
        self._taken_bytes = 0
        self._reader = asyncio.create_task(self._read())

    async def next(self) -> RecordsFrame:
        """Returns the next frame of records. Buffered frames come before the error that ended the session."""
        frame = await self._waiting.get()
        if isinstance(frame, SynodError):
            self._waiting.put_nowait(frame)
            raise frame
        return frame

    async def grant(self, records: int, size: int) -> None:
        """Allows the broker to send this many more records and bytes."""
        await self._send({"type": "credit", "sid": SID, "records": records, "bytes": size})

    async def done(self, size: int) -> None:
        """Returns the credit of a consumed record. Credit is sent once half of it has been consumed."""
        self._taken_records += 1
        self._taken_bytes += size
        if self._taken_records * 2 < self._credit.records and self._taken_bytes * 2 < self._credit.bytes:
            return
        records, size = self._taken_records, self._taken_bytes
        self._taken_records = self._taken_bytes = 0
        await self.grant(records, size)

    async def close(self) -> None:
        self._reader.cancel()
        self._waiting.put_nowait(NoResponse("The session was closed.", was_sent=True))
        if self._socket is not None:
            await self._socket.close()

    async def _send(self, frame: Mapping[str, Any]) -> None:
        # A closed connection is reported by `next`, after the buffered frames.
        if self._socket is not None:
            with suppress(ConnectionClosed):
                await self._socket.send(encode_frame(frame))

    async def _read(self) -> None:
        """Always queues the error that ended the session, or the consumer would wait forever."""
        try:
            connection = await Connection.open(self._broker, self._access)
            self._socket = connection.socket
            async with connection.reading():
                await self._socket.send(self._start)
                while True:
                    self._on(await connection.receive())
        except SynodError as error:
            self._waiting.put_nowait(error)

    def _on(self, frame: RecordsFrame | OtherFrame) -> None:
        match frame:
            case RecordsFrame():
                if "cursor" not in frame.members:
                    raise ValueError("The records have no cursor.")
                # A frame without records costs no credit, so those must not pile up.
                if frame.records or self._waiting.empty():
                    self._waiting.put_nowait(frame)
            case OtherFrame("subscribed" | "events", members):
                self._on_begin(members)
            case OtherFrame("complete", _) if self._can_end:
                raise Complete("The subscription is complete.")
            case OtherFrame("reset", members):
                raise _trimmed(members["lost"])


def _trimmed(lost_count: int) -> SynodProblem:
    return SynodProblem(
        {
            "code": "offset-trimmed",
            "status": 410,
            "title": "The records are no longer there",
            "detail": f"{lost_count} records that come next are trimmed.",
            "hint": "Subscribe again from the earliest record.",
            "retryable": False,
            "sideEffects": "none",
            "lost": lost_count,
        }
    )
