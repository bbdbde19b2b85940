"""Runs a handler for each record or batch of a group, each in its own task."""

import asyncio
import inspect
import types
from collections.abc import Awaitable, Callable, Generator
from contextlib import AbstractContextManager, nullcontext
from typing import Any

from .consumer import Consumer, Job
from .failure import is_permanent, reason_for
from .lease import failed

_CLEANUP_TIMEOUT = 1.0
"""How long the end waits for cancelled handlers, whose `finally` blocks may still need the client."""

_tasks: set[asyncio.Task[None]] = set()
"""A handler that ignores its cancellation outlives its worker, and the event loop holds tasks only weakly."""


class Worker:
    def __init__(
        self,
        consumer: Consumer,
        handle: Callable[[Job], Awaitable[object]],
        context_of: Callable[[Job], AbstractContextManager[None]] = lambda _: nullcontext(),
    ) -> None:
        self._consumer = consumer
        self._handle = handle
        self._context_of = context_of
        caller = asyncio.current_task()
        assert caller is not None
        self._caller, self._earlier_cancellations = caller, caller.cancelling()
        self._jobs: dict[asyncio.Task[None], Job] = {}

    async def run(self) -> None:
        consumer = self._consumer
        try:
            while job := await consumer.next():
                task = asyncio.create_task(self._work_on(job))
                job.cancel = task.cancel
                self._jobs[task] = job
                _tasks.add(task)
                # Unlike a `finally` in the task, this also runs if the task is cancelled before it starts.
                task.add_done_callback(self._on_ended)
            await consumer.ended.wait()
        finally:
            await consumer.close()
            if self._jobs:
                await asyncio.wait(self._jobs, timeout=_CLEANUP_TIMEOUT)
        if consumer.error is not None:
            raise consumer.error

    def _on_ended(self, task: asyncio.Task[None]) -> None:
        _tasks.remove(task)
        self._consumer.finish(self._jobs.pop(task))

    async def _work_on(self, job: Job) -> None:
        consumer = self._consumer
        try:
            with self._context_of(job):
                result = self._handle(job)
                if inspect.isawaitable(result):
                    await _with_pulse(result, consumer.pulse)
            if inspect.isawaitable(result):
                consumer.complete(job)
            else:
                # As a failure, this mistake would repeat and then park every record of the topic.
                consumer.stop(
                    TypeError(
                        "The handler must be an `async def`. Run blocking code with `asyncio.to_thread`."
                    )
                )
                consumer.abandon()
        except KeyboardInterrupt:
            consumer.abandon()
            raise
        except SystemExit as error:
            # Raised from a task, it would end the event loop at once, and cost the other records an attempt.
            consumer.stop(error)
            self._fail(job, error)
        except asyncio.CancelledError as error:
            # Code that cancels all tasks at once may reach the handlers first.
            if self._caller.cancelling() > self._earlier_cancellations:
                consumer.abandon()
            # Unless it was aborted, the handler has awaited something that was cancelled.
            self._fail(job, error)
            raise
        except BaseException as error:
            self._fail(job, error)

    def _fail(self, job: Job, error: BaseException) -> None:
        running = job.running
        if not running and (job.cancel is None or any(lease.is_aborted for lease in job.leases)):
            return
        # An error does not tell which record of a batch it is about.
        park = len(running) == 1 and is_permanent(error)
        reason = reason_for(error)
        self._consumer.settle(running, failed(reason, park=park))
        self._consumer.warnings.failed(running or job.leases, reason, park, error)


@types.coroutine
def _with_pulse(awaitable: Awaitable[object], pulse: Callable[[], object]) -> Generator[Any, Any, None]:
    """
    Like `await`, but calls `pulse` whenever the handler waits. Handlers that wake up together run in one turn of the event
    loop, and no timer comes between them.
    """
    steps = awaitable if inspect.isgenerator(awaitable) else awaitable.__await__()
    resume: Callable[[Any], Any] = steps.send
    value = None
    while True:
        try:
            awaited = resume(value)
        except StopIteration:
            return
        pulse()
        try:
            resume, value = steps.send, (yield awaited)
        except BaseException as error:
            resume, value = steps.throw, error
