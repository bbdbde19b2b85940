"""The frames of one subscription, across as many sessions and brokers as it takes."""

import asyncio
from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import asdict
from typing import Any

from .brokers import Brokers, reconnect_delay
from .frames import RecordsFrame
from .problem import SynodError, SynodProblem
from .records import Record, without_none
from .recovery import Recovery
from .selection import Selection, selection_members
from .session import Complete, Credit, Session

Start = str | Mapping[int, int]


class Feed:
    def __init__(
        self,
        brokers: Brokers,
        topic: str,
        credit: Credit,
        start: Start = "earliest",
        cursor: str | None = None,
        partitions: list[int] | None = None,
        selection: Selection | None = None,
        on_begin: Callable[[Mapping[str, Any]], None] | None = None,
        *,
        until: str | None = None,
        can_end: bool = False,
    ) -> None:
        """`on_begin` gets the frame with which a broker confirms a session. Without `can_end`, it waits at a closed topic."""
        if credit.records < 1:
            raise ValueError("The limit of a batch and the credit must be positive.")
        self._brokers = brokers
        self._broker_index = 0
        """Independent of the broker that the client's calls use."""
        self._is_pinned = False
        """The last broker could not serve this subscription, so it must not rejoin the client's other subscriptions there."""
        self._recovery = Recovery(brokers)
        self.topic = topic
        self._start = start if cursor is None else f"cursor:{cursor}"
        self._until = until
        self._can_end = can_end
        self._partitions = partitions
        self._selection = selection_members(selection)
        self._on_begin = on_begin
        self.credit = credit
        self.positions: dict[int, int] = {} if isinstance(self._start, str) else dict(self._start)
        """The next offset of each partition."""
        self.cursor: str | None = None
        """The position after the last frame returned; the next session starts here."""
        self.session: Session | None = None
        self._is_subscribed = False
        self.failures = 0
        self.is_closed = False
        self._waiting: asyncio.Timeout | None = None
        """Lets `close` interrupt `next`."""

    async def next(self) -> RecordsFrame:
        """Reconnects as needed. Raises StopAsyncIteration at the end, or once closed."""
        if self.is_closed:
            raise StopAsyncIteration
        try:
            async with asyncio.timeout(None) as self._waiting:
                return await self._next_of_any_session()
        except Complete:
            self.is_closed = True
            await self._drop_session()
            raise StopAsyncIteration from None
        except TimeoutError:
            if not self.is_closed:
                raise
            # A session may have opened at the same moment.
            await self._drop_session()
            raise StopAsyncIteration from None
        finally:
            self._waiting = None

    async def poll(self, timeout: float) -> RecordsFrame | None:
        """The next frame of the current session, if it arrives within `timeout` seconds. Errors are left to `next`."""
        if self.session is not None:
            with suppress(TimeoutError, SynodError):
                async with asyncio.timeout(timeout):
                    return await self._next_of(self.session)
        return None

    def advance(self, record: Record) -> None:
        """Moves `positions` past the record. Raises rather than pass on a repeat. Offsets can have gaps."""
        expected = self.positions.get(record.partition, record.offset)
        if record.offset < expected:
            raise SynodError(
                f"Expected record {expected} or later of partition {record.partition}, got {record.offset}."
            )
        self.positions[record.partition] = record.offset + 1

    async def close(self) -> None:
        self.is_closed = True
        waiting, self._waiting = self._waiting, None
        if waiting is not None:
            waiting.reschedule(0)
        await self._drop_session()

    async def _next_of(self, session: Session) -> RecordsFrame:
        frame = await session.next()
        self.cursor = frame.cursor
        self.failures = 0
        return frame

    async def _next_of_any_session(self) -> RecordsFrame:
        while True:
            try:
                if self.session is None:
                    self.session = self._open(await self.start_frame())
                return await self._next_of(self.session)
            except Complete:
                raise
            except SynodError as error:
                url = self._brokers.urls[self._broker_index]
                # Before any await, so that a cancelled caller does not return to the same broker.
                self._broker_index = (self._broker_index + 1) % len(self._brokers.urls)
                self.failures += 1
                self._is_pinned |= isinstance(error, SynodProblem) and error.status >= 500
                goes_on = self._recovery.goes_on_after(error)
                await self._drop_session()
                if not goes_on:
                    raise
                if not self._is_subscribed and not self.is_closed:
                    self._brokers.reachability.failed(url, error)
                delay = reconnect_delay(self.failures, error)
            await self._recovery.back_off(delay)

    def _open(self, start: Mapping[str, Any]) -> Session:
        brokers = self._brokers
        url = brokers.urls[self._broker_index]
        socket = brokers.sockets.with_room(brokers.liveness[url], self._is_pinned)
        if socket.url != url:
            self._broker_index = brokers.urls.index(socket.url)
        self._is_subscribed = False
        return Session(socket, start, self.credit, self._begin, self._can_end, self._recovery.needs_new_token)

    async def start_frame(self) -> dict[str, Any]:
        """What the next session asks for."""
        start = {"from": _text_of(self._start)} if self.cursor is None else {"cursor": self.cursor}
        where = {"topic": self.topic, "partitions": self._partitions, "selection": self._selection, **start}
        where["until"] = self._until
        return {"type": "subscribe", "credit": asdict(self.credit), **without_none(where)}

    def resolve_start(self, frame: Mapping[str, Any]) -> None:
        """'latest' or a time is resolved once, so that it means the same after every reconnect."""
        if self.cursor is not None:
            return
        self.cursor, self._until = frame["cursor"], frame.get("until")
        for place in frame["positions"]:
            self.positions[place["partition"]] = place["nextOffset"]

    def _begin(self, frame: Mapping[str, Any]) -> None:
        self._is_subscribed, self._is_pinned = True, False
        self._recovery.subscribed()
        self.resolve_start(frame)
        if self._on_begin is not None:
            self._on_begin(frame)

    async def _drop_session(self) -> None:
        session, self.session = self.session, None
        if session is not None:
            await session.close()


def _text_of(start: Start) -> str:
    if isinstance(start, str):
        return start
    return ",".join(f"{partition}@{offset}" for partition, offset in start.items()) or "earliest"
