"""Consumes a group with `async for`."""

import asyncio
from collections.abc import AsyncIterator, Callable
from typing import Generic, Self, TypeVar

from .consumer import Consumer, Job

Input = TypeVar("Input")


class GroupSubscription(Generic[Input]):
    """
    Each `async for` over it joins the group, and leaves it when the loop ends. After a `break` or an error that happens in
    the background; `async with` and closing the client wait for it. The loop reconnects by itself, and raises SynodProblem
    if that cannot help, for example `group-not-found`, `group-config-differs` or `member-fenced`.

    A record or batch is done when the loop asks for the next one, and has failed if the loop ends first. With
    `ack="manual"`, call `done`, `fail` or `release` on every record before the loop ends. The loop gets further records
    meanwhile, up to 5,000. In ordered mode, a record only counts as done once all before it in its partition are.
    """

    def __init__(self, join: Callable[[], Consumer], input_of: Callable[[Job], Input]) -> None:
        self._join = join
        self._input_of = input_of
        self._consumers: set[Consumer] = set()

    async def __aiter__(self) -> AsyncIterator[Input]:
        # Only the loop refers to this generator. So Python closes it when the loop is left, and a later loop cannot
        # resume it and acknowledge the record that failed.
        consumer = self._join()
        self._consumers.add(consumer)
        try:
            while job := await consumer.next():
                yield self._input_of(job)
                if not consumer.intake.is_manual:
                    consumer.complete(job)
                    consumer.finish(job)
            # Without a deadline, a loop that collects records would wait here for acks that it can no longer send.
            if consumer.intake.stop_timeout is not None:
                await consumer.ended.wait()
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
        """Ends the running loops, fails their open records, and waits up to 10 seconds for the last acks."""
        await asyncio.gather(*(consumer.close() for consumer in self._consumers))
