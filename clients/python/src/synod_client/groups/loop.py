"""Consumes a group with `async for`."""

import asyncio
from collections.abc import AsyncIterator, Callable
from typing import Self

from .consumer import Consumer
from .record import GroupRecord


class GroupSubscription:
    """
    Each `async for` over it joins the group, and leaves it when the loop ends. After a `break` or an error that happens in
    the background; `async with` and closing the client wait for it. The loop reconnects by itself, and raises SynodProblem
    if that cannot help, for example `group-not-found`, `group-config-differs` or `member-fenced`.

    A record is done when the loop asks for the next one. With `ack="manual"`, call `done`, `fail` or `release` on every
    record before the loop ends, even if its lease is lost. In ordered mode, its partition waits until then.
    """

    def __init__(self, join: Callable[[], Consumer], ack: str) -> None:
        if ack not in ("auto", "manual"):
            raise ValueError(f"`ack` must be 'auto' or 'manual', not {ack!r}.")
        self._join = join
        self._is_manual = ack == "manual"
        self._consumers: set[Consumer] = set()

    async def __aiter__(self) -> AsyncIterator[GroupRecord]:
        # Only the loop refers to this generator. So Python closes it when the loop is left, and a later loop cannot
        # resume it and acknowledge the record that failed.
        consumer = self._join()
        self._consumers.add(consumer)
        try:
            while taken := await consumer.next():
                lease, record = taken
                if self._is_manual:
                    lease.after_settle = consumer.finish
                yield record
                if not self._is_manual:
                    lease.complete()
                    consumer.finish(lease)
        finally:
            await consumer.close()
            self._consumers.remove(consumer)
        if consumer.error is not None:
            raise consumer.error

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    async def close(self) -> None:
        """Ends the running loops, gives up their unfinished records, and waits up to 10 seconds for the last acks."""
        await asyncio.gather(*(consumer.close() for consumer in self._consumers))
