"""Follows all topics that match a pattern. The broker only lists them; each has an ordinary subscription."""

import asyncio
from collections import deque
from collections.abc import Coroutine, Mapping
from functools import partial
from typing import Any, Self

from .brokers import Brokers
from .feed import Feed
from .problem import SynodProblem
from .records import Batch
from .selection import Selection
from .session import Credit
from .subscription import BatchSubscription

_TOPIC_CREDIT_BYTES = 256 * 1024
_RELIST = 1.0
"""By then, the list shows whether a topic whose subscription has ended is still there."""


class PatternSubscription:
    """Like BatchSubscription. Each batch holds the records of one topic, and the cursor of all."""

    def __init__(
        self,
        brokers: Brokers,
        pattern: str,
        start: str,
        cursor: str | None,
        selection: Selection | None,
        limit: int,
        wait: float,
    ) -> None:
        head, *entries = ("*" if cursor is None else cursor).split(",")
        if "*" not in pattern or "*" not in head:
            raise ValueError("A pattern ends with '*', and resumes only at the cursor of a pattern.")
        self._pattern = pattern
        self._start = start if cursor is None else None
        """Applies only to the topics of the first list."""
        self._wait = wait
        self._can_renew = brokers.access.can_renew
        self._watch = _TopicWatch(brokers, pattern, Credit(), on_begin=self._list)
        self._feed_of = partial(Feed, brokers, credit=Credit(limit, _TOPIC_CREDIT_BYTES), selection=selection)
        self._cursors = dict(entry.split(":") for entry in entries)
        """After the last batch that the application got. A topic without one is read from its beginning."""
        self._listed: set[str] | None = None
        self._running: set[str] = set()
        self._starting: set[str] = set()
        """The topics of the first list that have not found their start. A cursor without them would lose `start`."""
        self._waiting: deque[tuple[Batch, asyncio.Event]] = deque()
        self._tasks: set[asyncio.Task[object]] = set()
        self._changed = asyncio.Event()
        self._end: BaseException | None = None

    def __aiter__(self) -> Self:
        return self

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    async def __anext__(self) -> Batch:
        if not self._tasks and self._end is None:
            self._run(self._watch.next())
        while self._end is None and (self._starting or not self._waiting):
            self._changed.clear()
            await self._changed.wait()
        if self._end is not None:
            raise self._end
        batch, taken = self._waiting.popleft()
        self._cursors[batch.records[0].topic] = batch.cursor
        taken.set()
        # Neither names nor cursors have a comma or a colon.
        return Batch(batch.records, ",".join([self._pattern, *map(":".join, self._cursors.items())]))

    async def close(self) -> None:
        """Unsubscribes and ends the iteration, even one that is waiting in another task."""
        self._end = StopAsyncIteration()
        self._changed.set()
        await self._watch.close()
        for task in self._tasks:
            task.cancel()
        await asyncio.gather(*self._tasks, return_exceptions=True)

    def _run(self, work: Coroutine[Any, Any, object]) -> None:
        task = asyncio.create_task(work)
        self._tasks.add(task)
        task.add_done_callback(self._on_done)

    def _on_done(self, task: asyncio.Task[object]) -> None:
        self._tasks.discard(task)
        failure = None if task.cancelled() else task.exception()
        self._end = self._end or failure
        self._changed.set()

    def _list(self, frame: Mapping[str, Any]) -> None:
        for event in frame["events"]:
            if event["type"] != "topics":
                continue
            listed = set(event["topics"])
            if self._listed is None and self._start is not None:
                self._starting = set(listed)
            self._listed = listed
            for topic in self._cursors.keys() - listed - self._running:
                del self._cursors[topic]
            for topic in listed - self._running:
                self._running.add(topic)
                self._run(self._follow(topic))

    async def _follow(self, topic: str) -> None:
        has_opened = False

        def started() -> None:
            self._starting.discard(topic)
            self._changed.set()

        def on_begin(subscribed: Mapping[str, Any]) -> None:
            nonlocal has_opened
            has_opened = True
            self._cursors.setdefault(topic, subscribed["cursor"])
            started()

        while topic in (self._listed or ()):
            start = self._start if self._start is not None and topic in self._starting else "earliest"
            feed = self._feed_of(topic, start=start, cursor=self._cursors.get(topic), on_begin=on_begin)
            try:
                async with BatchSubscription(feed, self._wait) as batches:
                    async for batch in batches:
                        self._waiting.append((batch, taken := asyncio.Event()))
                        self._changed.set()
                        await taken.wait()
            except SynodProblem as problem:
                if problem.code in ("topic-deleted", "topic-not-found"):
                    self._cursors.pop(topic, None)
                # At the start, this means that the selection exceeds the grants. Later, the grant was taken away.
                elif problem.code != "forbidden" or not has_opened:
                    raise
                # If the topic stays listed and refused, the pattern ends. Otherwise it would ask for a token every second.
                elif self._can_renew:
                    has_opened = False
            started()
            await asyncio.sleep(_RELIST)
        self._running.discard(topic)
        self._cursors.pop(topic, None)


class _TopicWatch(Feed):
    """It has no records: `next` only reconnects, and `on_begin` gets each list."""

    async def start_frame(self) -> dict[str, Any]:
        return {"type": "watch", "feed": "topics", "pattern": self.topic}

    def resolve_start(self, frame: Mapping[str, Any]) -> None:
        self.failures = 0
