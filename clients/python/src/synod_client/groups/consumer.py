"""Hands the records of a group to a loop or a worker, and keeps the time: extensions, time limits and the end."""

import asyncio
import itertools
import math
import threading
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field

from ..brokers import Brokers
from ..frames import OtherFrame, RecordsFrame
from ..problem import SynodError
from .lease import DONE, GIVEN_BACK, Lease, Outcome, failed
from .link import Link, Membership
from .mode import Intake, Mode
from .ordered import OrderedMode
from .queue import QueueMode
from .record import GroupRecord
from .warnings import Warnings

_TICK = 0.2
_CLOSE_TIMEOUT = 10.0
"""How long the last acks may take. This covers a failover."""
_OUTAGE = 5.0
"""A failover takes less, and stays quiet."""
_JOBS_MAX = 5_000
"""Bounds the memory of a loop with manual acks. A broker has the same bound for a queue."""
_REPEAT_TIMEOUT = 5.0
"""With manual acks, no handler's end shows that the application has given up on a transaction. It has this long to repeat one."""
_LOOP_ENDED = failed("The loop ended with an error or a break before the record was done.", delay=0)


@dataclass(slots=True)
class Job:
    """What one handler works on: a record or a batch."""

    leases: Sequence[Lease]
    since: float
    """The time limit counts from here."""
    records: list[GroupRecord] = field(default_factory=list)
    cancel: Callable[[str], object] | None = None
    """Cancels its handler. A loop has none."""

    @property
    def running(self) -> list[Lease]:
        return [lease for lease in self.leases if lease.is_running]

    def abort(self, why: str) -> None:
        """Cancels the handler once none of its records is worth more work. A second cancellation would cut its cleanup short."""
        if self.cancel is not None and not any(lease.is_running for lease in reversed(self.leases)):
            cancel, self.cancel = self.cancel, None
            cancel(f"The lease of record {self.leases[0].id} has ended: {why}.")


class Consumer:
    """One task calls `next`. Unless acks are manual, each job that it returns is passed to `finish`."""

    def __init__(
        self,
        brokers: Brokers,
        membership: Membership,
        intake: Intake,
        stop: asyncio.Event | None,
        registry: set["Consumer"],
    ) -> None:
        """Starts to join, and stays in `registry` until it has left."""
        self.intake = intake
        self.warnings = Warnings(membership.topic, membership.group)
        self.error: BaseException | None = None
        """The error that stopped the consumer."""
        self.ended = asyncio.Event()
        """Set when it has stopped and left the group."""
        self._stop = stop or asyncio.Event()
        self._registry = registry
        self._mode: Mode | None = None
        """Known once a broker has answered."""
        self._running: dict[Lease, Job] = {}
        """By their first lease."""
        self._changed = asyncio.Event()
        self._is_waiting = False
        self._listened_at = time.monotonic()
        """When the event loop last ran the timer or read a frame."""
        self._ticked_at = self._listened_at
        self._stalled_at = -math.inf
        self._stopped_at = self._close_by = math.inf
        self._has_warned_of_outage = self._has_warned_of_acks = False
        self._loop = asyncio.get_running_loop()
        self._thread = threading.get_ident()
        self._link = Link(brokers, membership, self._on_frame, self._on_disconnected)
        self._link_task = asyncio.create_task(self._link.run())
        self._link_task.add_done_callback(self._on_link_ended)
        # The same timer ends the wait for a batch.
        self._interval = min(max(intake.wait / 2, 0.02), _TICK) if intake.wait else _TICK
        self._timer = self._loop.call_later(self._interval, self._on_timer)
        registry.add(self)

    @property
    def is_stopping(self) -> bool:
        return self._stopped_at < math.inf or self._stop.is_set()

    async def next(self) -> Job | None:
        """Waits for records and an idle handler. Returns None once the consumer is stopping."""
        # Handlers that never await anything must still let other tasks run.
        await asyncio.sleep(0)
        while not self.is_stopping:
            if (job := self._take()) is None:
                self._changed.clear()
                self._is_waiting = True
                await self._changed.wait()
                self._is_waiting = False
            elif job.records:
                return job
            else:
                self.finish(job)
        self._advance()
        return None

    def complete(self, job: Job) -> None:
        """The automatic ack. A handler that was aborted may have returned early, so its return proves nothing."""
        for lease in job.running:
            lease.check_outputs()
        self.settle(job.leases, DONE)

    def settle(self, leases: Sequence[Lease], outcome: Outcome) -> None:
        """Gives this outcome to the leases that have none, unless their transaction demands another one."""
        self.pulse()
        running = [lease for lease in leases if lease.is_running]
        for each, alike in itertools.groupby(running, lambda lease: lease.outcome_for(outcome)):
            self._report(list(alike), each)
        if outcome is DONE and (uncommitted := [lease for lease in running if lease.uncommitted]):
            self.warnings.uncommitted(uncommitted)

    def finish(self, job: Job) -> None:
        if self._running.pop(job.leases[0], None) is not None and self._mode is not None:
            self._mode.finish(job.leases)
        self._advance()

    def pulse(self) -> float:
        """Called whenever a handler starts, waits or ends, because many short blocks in a row keep the timer from running."""
        now = time.monotonic()
        if now - self._ticked_at >= _TICK and not self.ended.is_set():
            self._tick(now)
        return now

    def stop(self, error: BaseException | None = None) -> None:
        """Starts no more jobs. The running ones keep their leases."""
        if self.error is None:
            self.error = error
        self._stopped_at = min(self._stopped_at, time.monotonic())
        self._advance()

    def abandon(self, outcome: Outcome = GIVEN_BACK) -> None:
        """Stops without waiting for the running jobs. Their records get this outcome."""
        self.stop()
        for job in list(self._running.values()):
            self._cut(job, outcome, "the consumer is stopping")

    async def close(self) -> None:
        """Gives up the running jobs, waits until the acks are durable, and leaves. That continues if the caller is cancelled."""
        # A record that makes its loop raise must count as an attempt, or it would never be parked.
        is_blameless = self.intake.concurrency is not None or (self.intake.is_manual and self.is_stopping)
        self.abandon(GIVEN_BACK if is_blameless else _LOOP_ENDED)
        await self.ended.wait()

    def _take(self) -> Job | None:
        concurrency, link = self.intake.concurrency, self._link
        idle_count = 1 if concurrency is None else concurrency - len(self._running)
        if self._mode is None or idle_count <= 0 or len(self._running) >= _JOBS_MAX:
            return None
        now = self.pulse()
        # After a handler has blocked, the broker's frames come first.
        if not link.is_current or now - self._listened_at > 2 * _TICK:
            return None
        if not (leases := self._mode.take(now - min(self.intake.wait, link.time_limit / 10))):
            link.request(self._mode.credit_for(idle_count))
            return None
        # The broker counts the time limit of a queue from its delivery.
        job = self._running[leases[0]] = Job(leases, leases[0].received_at if leases[0].delivery else now)
        for lease in leases:
            lease.has_begun, lease.on_abort = True, job.abort
            try:
                job.records.append(
                    GroupRecord.of_lease(
                        lease, link.group, link.topic_id, self._on_outcome, self.intake.model
                    )
                )
            except SynodError as error:
                # Raising would let one record stop every worker of the group in turn.
                self.warnings.failed([lease], str(error))
                self.settle([lease], failed(str(error)))
                # In ordered mode, the failure ends the rest of the batch.
                if not lease.delivery:
                    break
        return job

    def _on_outcome(self, lease: Lease, outcome: Outcome) -> None:
        """The application has called `done`, `fail` or `release`."""
        if threading.get_ident() != self._thread:
            self._loop.call_soon_threadsafe(self._on_outcome, lease, outcome)
            return
        if outcome is DONE and lease.uncommitted:
            self.settle([lease], DONE)
        else:
            self._report([lease], outcome)
        if self.intake.is_manual and (job := self._running.get(lease)) is not None:
            self.finish(job)

    def _report(self, leases: Sequence[Lease], outcome: Outcome) -> None:
        settled = [lease for lease in leases if lease.settle(outcome)]
        if settled and self._mode is not None:
            self._mode.report(settled, self.pulse())

    def _on_frame(self, frame: RecordsFrame | OtherFrame, is_current_again: bool) -> None:
        now = self._listened_at = self.pulse()
        match frame:
            case OtherFrame("subscribed", {"mode": mode}) if self._mode is None:
                self._mode = (QueueMode if mode == "queue" else OrderedMode)(
                    self._link, self.warnings, self.intake
                )
            case OtherFrame("reset", {"lost": lost}):
                self.warnings.trimmed(lost)
        if self._mode is not None:
            self._mode.on_frame(frame, now)
            if is_current_again:
                self._mode.on_current(now)
        self._advance()

    def _on_disconnected(self) -> None:
        if self._mode is not None:
            self._mode.on_disconnected(time.monotonic())

    def _on_link_ended(self, task: asyncio.Task[None]) -> None:
        for lease in self._leases():
            if lease.is_running:
                lease.abort("the subscription failed")
        self.stop(None if task.cancelled() else task.exception())

    def _on_timer(self) -> None:
        self._timer = self._loop.call_later(self._interval, self._on_timer)
        now = time.monotonic()
        deaf = max(0, now - self._listened_at - _TICK)
        self._link.drop_if_silent(now, deaf)
        self._listened_at = now
        self._tick(now)
        self._check_deadlines(now)
        # After handlers have blocked, the broker's replies may still wait in the socket.
        if deaf < _TICK:
            self._warn_of_waits(now)
        self._advance()

    def _tick(self, now: float) -> None:
        """Keeps the leases alive."""
        still, self._ticked_at = now - self._ticked_at, now
        if self._mode is None:
            return
        if still >= self._link.lease / 3:
            self.warnings.stalled(
                [each for each in self._leases() if not each.is_aborted], still, self._link.lease
            )
            self._link.doubt()
            self._stalled_at = now
        if self._running:
            self._link.show_life(now)
        self._mode.tick(now)

    def _check_deadlines(self, now: float) -> None:
        time_limit, stop_timeout = self._link.time_limit, self.intake.stop_timeout
        for job in list(self._running.values()):
            if now >= job.since + time_limit:
                reason = f"The handler exceeded the time limit of the group (timeoutMs: {round(time_limit * 1_000)})."
                if running := job.running:
                    self.warnings.failed(running, reason)
                self._cut(job, failed(reason), "its time limit has passed")
            elif self.intake.is_manual:
                uncommitted = job.leases[0].uncommitted
                if uncommitted and now >= uncommitted.ended_at + _REPEAT_TIMEOUT:
                    self.settle(job.leases, DONE)
                if not job.running:
                    self.finish(job)
        if stop_timeout is not None and now >= self._stopped_at + stop_timeout:
            if running := [lease for lease in self._leases() if lease.is_running]:
                self.warnings.stopped(running, stop_timeout)
            self.abandon()
        if now >= self._close_by:
            self._close_by = math.inf
            self.warnings.unconfirmed()
            self._link_task.cancel()

    def _warn_of_waits(self, now: float) -> None:
        if self._mode is None or self._link_task.done():
            return
        silent_since = max(self._link.silent_since or self._mode.waiting_since or now, self._stalled_at)
        if now - silent_since < _OUTAGE:
            self._has_warned_of_outage = False
        elif self._running and not self._has_warned_of_outage:
            self._has_warned_of_outage = True
            self.warnings.outage(self._leases())
        is_collecting = (
            self.intake.is_manual and self._is_waiting and self._running and not self._has_warned_of_acks
        )
        if is_collecting and now - next(iter(self._running.values())).since >= self._link.lease:
            self._has_warned_of_acks = True
            self.warnings.unacknowledged(self._leases())

    def _cut(self, job: Job, outcome: Outcome, why: str) -> None:
        """Ends a job, whether or not its handler reacts."""
        running = job.running
        self.settle(running, outcome)
        for lease in running:
            lease.lost.set()
        job.abort(why)
        self.finish(job)

    def _advance(self) -> None:
        """Wakes `next`. While stopping, waits for the handlers, then until the acks are durable, and leaves the group."""
        self._changed.set()
        if not self.is_stopping or self.ended.is_set():
            return
        now = time.monotonic()
        self._stopped_at = min(self._stopped_at, now)
        self._link.drain()
        if self._mode is not None:
            self._mode.release_idle(now)
        if self._running:
            return
        if self._link_task.done():
            self._end()
        elif self._mode is None:
            # A second cancellation would interrupt the closing of the socket.
            if not self._link_task.cancelling():
                self._link_task.cancel()
        else:
            self._close_by = min(self._close_by, now + _CLOSE_TIMEOUT)
            if self._link.is_current and self._mode.is_flushed:
                self._link.leave()

    def _end(self) -> None:
        self._timer.cancel()
        self._registry.remove(self)
        self.ended.set()

    def _leases(self) -> list[Lease]:
        return [lease for job in self._running.values() for lease in job.leases]
