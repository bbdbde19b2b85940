"""A map that keeps itself current."""

import asyncio
from collections.abc import Awaitable, Callable, Iterator, Mapping
from typing import Any, Self

from .brokers import Brokers, backoff
from .feed import Feed
from .problem import SynodProblem
from .reachability import log
from .records import Record
from .selection import Key, Selection
from .session import Credit
from .values import Values

OnChange = Callable[[Key, Record | None], object]


class Table(Mapping[Key, Record]):
    """
    The latest record of each key. `async with` loads it, and keeps it current until the block ends. A key is a str if it is
    UTF-8. While no broker responds, the table has the last known records. After a permanent error, such as the deletion of the
    topic, every read raises that error.
    """

    def __init__(
        self, brokers: Brokers, topic: str, values: Values, key_prefix: str | None, on_change: OnChange | None
    ) -> None:
        self._values = values
        self._key_prefix = key_prefix
        self._on_change = on_change
        self._feed = _ReloadingFeed(brokers, topic, Selection(key_prefix=key_prefix or None), self._reload)
        self._records: dict[Key, Record] = {}
        self._failure: Exception | None = RuntimeError("The table is not loaded. Use it with `async with`.")

    async def __aenter__(self) -> Self:
        self._records, self._feed.first_cursor = await self._load()
        self._failure = None
        self._following = asyncio.create_task(self._keep_current())
        return self

    async def __aexit__(self, *_: object) -> None:
        self._following.cancel()
        await asyncio.wait((self._following,))
        await self._feed.close()

    def __getitem__(self, key: Key) -> Record:
        return self._current()[key]

    def __iter__(self) -> Iterator[Key]:
        # A copy, because the table changes whenever the loop awaits.
        return iter(list(self._current()))

    def __len__(self) -> int:
        return len(self._current())

    def _current(self) -> Mapping[Key, Record]:
        if self._failure is not None:
            raise self._failure.with_traceback(None)
        return self._records

    async def _load(self) -> tuple[dict[Key, Record], str]:
        """Linearizable, so that a table never goes back in time at another broker."""
        records: dict[Key, Record] = {}
        async for page in self._values.list(key_prefix=self._key_prefix, linearizable=True):
            records.update((record.key, record) for record in page.records if record.key is not None)
        return records, page.cursor

    async def _reload(self) -> str:
        records, cursor = await self._load()
        for key in self._records.keys() - records.keys():
            self._set(key, None)
        for key, record in records.items():
            known = self._records.get(key)
            # A topic that was created again has the same offsets.
            if known is None or (known.offset, known.timestamp) != (record.offset, record.timestamp):
                self._set(key, record)
        return cursor

    async def _keep_current(self) -> None:
        try:
            while True:
                await self._follow()
                await asyncio.sleep(backoff(1))
        except Exception as error:
            self._failure = error
            log.warning("A table is no longer kept current. %s", error)
            await self._feed.close()

    async def _follow(self) -> None:
        """Returns if the next records were trimmed, or earlier ones were lost."""
        try:
            while True:
                for each in (await self._feed.next()).records:
                    if (record := each.decoded()).key is not None:
                        self._set(record.key, None if record.is_tombstone else record)
                    if self._feed.session is not None:
                        self._feed.session.done(each.size)
        except SynodProblem as problem:
            if problem.code not in ("offset-trimmed", "history-lost"):
                raise

    def _set(self, key: Key, record: Record | None) -> None:
        if record is not None:
            self._records[key] = record
        elif self._records.pop(key, None) is None:
            return
        if self._on_change is not None:
            self._on_change(key, record)


class _ReloadingFeed(Feed):
    """Each session starts after a new list, because compaction may have removed a tombstone meanwhile."""

    first_cursor: str | None = None

    def __init__(
        self, brokers: Brokers, topic: str, selection: Selection, reload: Callable[[], Awaitable[str]]
    ) -> None:
        super().__init__(brokers, topic, Credit(), selection=selection)
        self._reload = reload

    async def start_frame(self) -> dict[str, Any]:
        self.cursor, self.first_cursor = self.first_cursor or await self._reload(), None
        return await super().start_frame()
