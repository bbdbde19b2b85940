"""One subscription at one broker."""

import asyncio
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any

from .frames import OtherFrame, RecordsFrame
from .problem import NoResponse, SynodError, SynodProblem
from .shared_sockets import SharedSocket


@dataclass(frozen=True, slots=True)
class Credit:
    """Limits how much brokers may send ahead of the consumer, and thus what the client buffers."""

    records: int = 2_000
    bytes: int = 2 * 1024 * 1024
    """Counts keys and values. A larger record is sent alone."""


class Complete(SynodError):
    """The broker has sent everything. It ends the session like an error, after the buffered frames."""


class Session:
    """The buffered records of a subscription, bounded by the credit."""

    def __init__(
        self,
        socket: SharedSocket,
        start: Mapping[str, Any],
        credit: Credit,
        on_begin: Callable[[Mapping[str, Any]], None],
        can_end: bool,
        needs_new_token: bool,
    ) -> None:
        """Starts to connect. Errors are reported by `next`."""
        self._socket = socket
        self._credit = credit
        self._on_begin = on_begin
        self._can_end = can_end
        # Bounded by the credit, since nothing but frames of records and one error is put into it.
        self._waiting: asyncio.Queue[RecordsFrame | SynodError] = asyncio.Queue()
        self._taken_records = 0
        self._taken_bytes = 0
        self._sid = socket.add(self, start, needs_new_token)

    async def next(self) -> RecordsFrame:
        """Returns the next frame of records. Buffered frames come before the error that ended the session."""
        frame = await self._waiting.get()
        if isinstance(frame, SynodError):
            self._waiting.put_nowait(frame)
            raise frame
        return frame

    def grant(self, records: int, size: int) -> None:
        """Allows the broker to send this many more records and bytes."""
        self._socket.send(self._sid, {"type": "credit", "records": records, "bytes": size})

    def done(self, size: int) -> None:
        """Returns the credit of a consumed record. Credit is sent once half of it has been consumed."""
        self._taken_records += 1
        self._taken_bytes += size
        if self._taken_records * 2 < self._credit.records and self._taken_bytes * 2 < self._credit.bytes:
            return
        records, size = self._taken_records, self._taken_bytes
        self._taken_records = self._taken_bytes = 0
        self.grant(records, size)

    async def close(self) -> None:
        await self._socket.leave(self._sid, NoResponse("The session was closed.", was_sent=True))

    def on_end(self, error: SynodError) -> None:
        self._waiting.put_nowait(error)

    def on_frame(self, frame: RecordsFrame | OtherFrame) -> None:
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
