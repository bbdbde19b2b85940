"""Runs a handler for each record of a group, each in its own task."""

import asyncio
import inspect
from collections.abc import Awaitable, Callable

from ..reachability import log
from .consumer import Consumer
from .lease import Lease
from .record import GroupRecord

Handler = Callable[[GroupRecord], Awaitable[object]]


async def work(consumer: Consumer, handler: Handler) -> None:
    tasks: dict[asyncio.Task[None], Lease] = {}
    try:
        while taken := await consumer.next():
            lease, record = taken
            task = asyncio.create_task(_handle(consumer, handler, lease, record))
            tasks[task] = lease
            lease.on_lost = task.cancel
            # Unlike a `finally` in the task, this also runs if the task is cancelled before it starts.
            task.add_done_callback(lambda ended: consumer.finish(tasks.pop(ended)))
        if tasks:
            await asyncio.wait(tasks)
    except BaseException:
        consumer.abort()
        for task, lease in tasks.items():
            # The other handlers have been cancelled with their leases.
            if not lease.lost.is_set():
                task.cancel()
        if tasks:
            await asyncio.wait(tasks)
        raise
    finally:
        await consumer.close()
    if consumer.error is not None:
        raise consumer.error


async def _handle(consumer: Consumer, handler: Handler, lease: Lease, record: GroupRecord) -> None:
    try:
        result = handler(record)
        if not inspect.isawaitable(result):
            # As a failure, this mistake would repeat and then park every record of the topic.
            consumer.abort(
                TypeError("The handler must be an `async def`. Run blocking code with `asyncio.to_thread`.")
            )
            return
        await result
        lease.complete()
    except asyncio.CancelledError as cancelled:
        if not lease.lost.is_set():
            # The handler may have awaited a cancelled task. Without an outcome, its lease would be extended forever.
            record.fail(reason="The handler was cancelled.")
        if not consumer.is_stopping:
            why = f"Its lease is lost: {cancelled}." if lease.lost.is_set() else "The attempt has failed."
            log.warning("The handler of record %s of '%s' was cancelled. %s", lease.id, record.topic, why)
        raise
    except Exception as error:
        record.fail(reason=repr(error))
        log.warning(
            "Record %s of '%s' failed on attempt %s.", lease.id, record.topic, record.attempt, exc_info=True
        )
