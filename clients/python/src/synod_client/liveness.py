"""Notices that a broker's host has vanished without closing its connections. See "Silence" in clients/DESIGN.md."""

import asyncio
import math
import time
from collections.abc import AsyncIterator, Callable, Coroutine, Sequence
from contextlib import asynccontextmanager
from typing import Literal

import httpx

_TICK = 0.5
"""Silence is counted in ticks, so that the time in which this process was blocked does not count against a broker."""
_PING_TICKS = 5
_PROBE_TICKS = 7
_ANSWER_TICKS = 4
"""The least time for the answer to a probe, before the other brokers are asked."""
_PROBE_TIMEOUT = 10.0
_SLOWNESS = 60.0
"""For how many seconds a slow answer to a probe earns the broker more time."""


class Liveness:
    """A broker is gone if it is silent, and does not answer on a second connection either, while another broker does."""

    def __init__(
        self, url: str, urls: Sequence[str], http: httpx.AsyncClient, on_gone: Callable[[str], None]
    ) -> None:
        self.url = url
        self._others = [each for each in urls if each != url]
        self._http = http
        self._on_gone = on_gone
        self._waiters: dict[asyncio.Timeout, Callable[[], None] | None] = {}
        self._probes: set[asyncio.Task[None]] = set()
        self._is_ticking = False
        self._silent_ticks = 0
        self._comparison: Literal["none", "asked", "answered"] = "none"
        """Whether the other brokers have been asked during this silence, and whether one has answered."""
        self._probe_took = 0.0
        self._probe_answered_at = -math.inf

    @asynccontextmanager
    async def watch(self, ping: Callable[[], None] | None = None) -> AsyncIterator[None]:
        """Ends the block with TimeoutError if the broker is gone. A socket passes `ping`, which costs less than a probe."""
        async with asyncio.timeout(None) as waiter:
            self._waiters[waiter] = ping
            if not self._is_ticking and self._others:
                self._schedule_tick()
            try:
                yield
            finally:
                self._waiters.pop(waiter, None)

    def heard(self) -> None:
        """Call it when anything arrives from the broker."""
        self._silent_ticks = 0
        self._comparison = "none"

    def _schedule_tick(self) -> None:
        self._is_ticking = True
        asyncio.get_running_loop().call_later(_TICK, self._tick)

    def _tick(self) -> None:
        self._is_ticking = False
        if not self._waiters:
            self.heard()
            return
        self._schedule_tick()
        ticks = self._silent_ticks = self._silent_ticks + 1
        if self._comparison == "answered":
            self._give_up()
        elif ticks == _PING_TICKS and (ping := next(filter(None, self._waiters.values()), None)):
            ping()
        elif ticks >= _PROBE_TICKS and (ticks - _PROBE_TICKS) % self._answer_ticks == 0:
            self._start(self._probe_broker())
            if ticks > _PROBE_TICKS:
                self._comparison = "asked"
                for url in self._others:
                    self._start(self._compare_with(url))

    @property
    def _answer_ticks(self) -> int:
        is_recent = time.monotonic() - self._probe_answered_at < _SLOWNESS
        return max(_ANSWER_TICKS, int(2 * self._probe_took / _TICK) if is_recent else 0)

    def _start(self, probe: Coroutine[None, None, None]) -> None:
        task = asyncio.create_task(probe)
        self._probes.add(task)
        task.add_done_callback(self._probes.discard)

    async def _probe_broker(self) -> None:
        started_at = time.monotonic()
        if await self._answers(self.url):
            took = time.monotonic() - started_at
            # Of two probes that have overlapped, the slower one counts.
            if started_at > self._probe_answered_at or took > self._probe_took:
                self._probe_took, self._probe_answered_at = took, started_at + took
            self.heard()

    async def _compare_with(self, url: str) -> None:
        if await self._answers(url) and self._comparison == "asked":
            self._comparison = "answered"

    async def _answers(self, url: str) -> bool:
        if self._http.is_closed:
            return False
        try:
            # A server error comes from a proxy that has lost the broker.
            return not (await self._http.get(f"{url}/livez", timeout=_PROBE_TIMEOUT)).is_server_error
        except (httpx.HTTPError, OSError):
            return False

    def _give_up(self) -> None:
        waiters, self._waiters = self._waiters, {}
        self.heard()
        self._on_gone(self.url)
        for waiter in waiters:
            waiter.reschedule(0)
