"""Subscriptions, record by record or in batches."""

import time
from collections import deque
from collections.abc import Callable, Mapping
from typing import Any, Generic, Self

from .feed import Feed
from .frames import FrameRecord, RecordsFrame
from .models import checked_model
from .problem import InvalidValue
from .records import Batch, Record, Value

OnInvalid = Callable[[InvalidValue], object]


class _FeedReader:
    def __init__(self, feed: Feed, model: Any, on_invalid: OnInvalid | None) -> None:
        self._feed = feed
        self._model = checked_model(model)
        self._on_invalid = on_invalid

    def _decoded(self, each: FrameRecord) -> tuple[Record, bool]:
        """The record, and whether the application gets it."""
        try:
            return each.decoded(self._model), True
        except InvalidValue as error:
            if self._on_invalid is None:
                raise
            self._on_invalid(error)
            return Record.of_head(each.head, None, None), False

    @property
    def positions(self) -> Mapping[int, int]:
        """The next offset of each partition, after the records returned so far. Pass it as `start` to resume."""
        return dict(self._feed.positions)

    def __aiter__(self) -> Self:
        return self

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    async def close(self) -> None:
        """Unsubscribes and ends the iteration, even one that is waiting in another task."""
        await self._feed.close()


class Subscription(_FeedReader, Generic[Value]):
    """
    Yields each record once, in order within its partition, and reconnects as needed. It ends at `until`, or after the last record
    of a closed topic. Raises SynodProblem if it cannot continue: the topic is missing or was recreated, the next record was
    trimmed, or the request is invalid. Use it with `async with` and `async for`.
    """

    def __init__(self, feed: Feed, model: Any = None, on_invalid: OnInvalid | None = None) -> None:
        super().__init__(feed, model, on_invalid)
        self._left: deque[FrameRecord] = deque()
        self._size_given: int | None = None

    async def __anext__(self) -> Record[Value]:
        while True:
            record, is_valid = await self._next()
            if is_valid:
                return record

    async def _next(self) -> tuple[Record, bool]:
        # Asking for the next record means that the previous one is consumed.
        size, self._size_given = self._size_given, None
        if size is not None and self._feed.session is not None:
            self._feed.session.done(size)
        if self._feed.is_closed:
            raise StopAsyncIteration
        while not self._left:
            self._left.extend((await self._feed.next()).records)
        # A record that cannot be decoded stays in place, so that it is never skipped.
        record, is_valid = self._decoded(self._left[0])
        self._feed.advance(record)
        self._size_given = self._left.popleft().size
        return record, is_valid


class BatchSubscription(_FeedReader, Generic[Value]):
    """Like Subscription, but yields a Batch at a time. Cancelling the wait for a batch loses no records."""

    def __init__(
        self, feed: Feed, wait: float, model: Any = None, on_invalid: OnInvalid | None = None
    ) -> None:
        super().__init__(feed, model, on_invalid)
        self._wait = wait
        # The batch in progress is kept here to survive cancellation.
        self._pending: list[FrameRecord] = []
        self._size = 0
        self._cursor = ""
        self._deadline = 0.0
        self._is_complete = False

    async def __anext__(self) -> Batch[Value]:
        while True:
            if records := await self._next():
                return Batch(records, self._cursor)

    async def _next(self) -> list[Record]:
        if not self._is_complete:
            await self._collect()
        if self._feed.is_closed:
            raise StopAsyncIteration
        records = [self._decoded(each) for each in self._pending]
        for record, _ in records:
            self._feed.advance(record)
        self._pending, self._size, self._is_complete = [], 0, False
        return [record for record, is_valid in records if is_valid]

    async def _collect(self) -> None:
        """Only frames have cursors. The credit is exactly one batch, so no frame crosses the end of a batch."""
        feed = self._feed
        # A frame without records only moves the cursor.
        while not self._pending:
            self._add(await feed.next())
            self._deadline = time.monotonic() + self._wait
        while len(self._pending) < feed.credit.records and self._size < feed.credit.bytes:
            if (frame := await feed.poll(self._deadline - time.monotonic())) is None:
                break
            self._add(frame)
        self._is_complete = True
        if feed.session is not None:
            feed.session.grant(len(self._pending), self._size)

    def _add(self, frame: RecordsFrame) -> None:
        self._pending.extend(frame.records)
        self._size += sum(each.size for each in frame.records)
        self._cursor = frame.cursor
