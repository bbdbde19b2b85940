"""Hands the records of a group to a loop or a worker."""

import asyncio
import time

from ..brokers import Brokers
from ..frames import OtherFrame, RecordsFrame
from ..problem import SynodError
from ..reachability import log
from .lease import Lease
from .link import Link, Membership
from .mode import Mode
from .ordered import OrderedMode
from .queue import QueueMode
from .record import GroupRecord, failure

_TICK = 0.2
_CATCH_UP = 0.005
_CLOSE_TIMEOUT = 10.0
"""How long the last acks may take. This covers a failover."""
_CONCURRENCY_MAX = 1_000


class Consumer:
    """One task calls `next`. Each lease that it returns is passed to `finish`."""

    def __init__(
        self,
        brokers: Brokers,
        membership: Membership,
        stop: asyncio.Event | None,
        registry: set["Consumer"],
        concurrency: int | None = None,
    ) -> None:
        """Starts to join, and stays in `registry` until it has left. A loop has no `concurrency`: it sets its own pace."""
        if concurrency is not None and concurrency not in range(1, _CONCURRENCY_MAX + 1):
            raise ValueError(f"The concurrency must be a whole number from 1 to {_CONCURRENCY_MAX:,}.")
        self.error: BaseException | None = None
        """The error that stopped the consumer."""
        self._membership = membership
        self._stop = stop or asyncio.Event()
        self._registry = registry
        self._concurrency = concurrency
        self._mode: Mode | None = None
        """Known once a broker has answered."""
        self._running: set[Lease] = set()
        self._changed = asyncio.Event()
        self._ticked_at = time.monotonic()
        self._is_aborted = False
        self._close_timer: asyncio.TimerHandle | None = None
        self._link = Link(brokers, membership, self._on_frame, self._on_disconnected)
        self._link_task = asyncio.create_task(self._link.run())
        self._link_task.add_done_callback(self._on_ended)
        self._ticker = asyncio.create_task(self._keep_ticking())
        registry.add(self)

    @property
    def is_stopping(self) -> bool:
        return self._is_aborted or self._stop.is_set()

    async def next(self) -> tuple[Lease, GroupRecord] | None:
        """Waits for a record and an idle handler. Returns None once the consumer is stopping."""
        # A loop that never awaits anything must still let its acks out. If it has blocked for a while, the
        # waiting frames come first, and reading them takes several turns of the event loop.
        await asyncio.sleep(_CATCH_UP if self._is_tick_overdue() else 0)
        while not self.is_stopping:
            if (lease := self._take()) is None:
                self._changed.clear()
                await self._changed.wait()
                continue
            self._running.add(lease)
            try:
                return lease, GroupRecord.of_lease(lease)
            except SynodError as error:
                # Raising would let one record stop every worker of the group in turn.
                log.warning("Record %s of '%s' failed. %s", lease.id, self._membership.topic, error)
                lease.settle(failure(None, str(error)))
                self.finish(lease)
        return None

    def finish(self, lease: Lease) -> None:
        assert self._mode is not None
        self._running.remove(lease)
        self._mode.finish(lease)
        self._advance()

    def abort(self, error: BaseException | None = None) -> None:
        """Hands out no more records, and gives up those in progress."""
        self.error = self.error or error
        self._is_aborted = True
        for lease in self._running:
            lease.lose("the consumer has stopped")
        self._advance()

    async def close(self) -> None:
        """Waits until the acks are durable, and leaves the group. That continues if the caller is cancelled."""
        if self._close_timer is None and not self._link_task.done():
            timeout = 0 if self._mode is None else _CLOSE_TIMEOUT
            self._close_timer = asyncio.get_running_loop().call_later(timeout, self._link_task.cancel)
            self.abort()
        await asyncio.wait((self._link_task, self._ticker))

    def _take(self) -> Lease | None:
        idle_count = 1 if self._concurrency is None else self._concurrency - len(self._running)
        self._expire_if_overdue()
        if self._mode is None or idle_count == 0 or not self._link.is_live:
            return None
        if (lease := self._mode.take()) is None:
            self._link.request(self._mode.credit_for(idle_count))
        return lease

    def _on_frame(self, frame: RecordsFrame | OtherFrame) -> None:
        self._expire_if_overdue()
        match frame:
            case OtherFrame("subscribed", {"mode": mode}) if self._mode is None:
                self._mode = QueueMode(self._link.send) if mode == "queue" else OrderedMode(self._link.send)
            case OtherFrame("reset", {"lost": lost}):
                topic, group = self._membership.topic, self._membership.group
                log.warning(
                    "%s records of '%s' were trimmed before group '%s' read them.", lost, topic, group
                )
        if self._mode is not None:
            self._mode.on_frame(frame, time.monotonic())
        self._advance()

    def _on_disconnected(self, safe_until: float) -> None:
        assert self._mode is not None
        self._mode.on_disconnected(safe_until)
        self._mode.tick(time.monotonic())

    def _on_ended(self, task: asyncio.Task[None]) -> None:
        self._registry.remove(self)
        self._ticker.cancel()
        if self._close_timer is not None:
            self._close_timer.cancel()
        self.abort(None if task.cancelled() else task.exception())
        if task.cancelled() and self._mode is not None:
            log.warning(
                "No broker confirmed the last acks of group '%s'. Some records may be delivered again.",
                self._membership.group,
            )

    async def _keep_ticking(self) -> None:
        while True:
            await asyncio.sleep(_TICK)
            self._ticked_at = time.monotonic()
            if self._mode is not None:
                self._mode.tick(self._ticked_at)
            self._advance()

    def _advance(self) -> None:
        self._changed.set()
        if self._mode is None or not self.is_stopping:
            return
        self._mode.release_idle()
        if self._close_timer is not None and self._mode.is_flushed():
            # A record that made its loop raise must count as an attempt, or it would never be parked.
            has_abandoned = any(not lease.is_settled for lease in self._running)
            self._link.unsubscribe(None if has_abandoned else "released")

    def _expire_if_overdue(self) -> None:
        """After a freeze or a blocking handler, leases may be over before the ticker has had its turn."""
        if self._mode is not None and self._is_tick_overdue():
            self._mode.tick(time.monotonic())

    def _is_tick_overdue(self) -> bool:
        return time.monotonic() - self._ticked_at > 2 * _TICK
