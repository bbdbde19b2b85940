"""Everything that a consumer tells the person who runs it."""

import math
import time
from collections.abc import Sequence

from ..reachability import log
from .lease import Lease

_NAMED_MAX = 5
_STALL_MEMORY = 30.0
"""A loss that follows a stall within this time is probably its result."""


class Warnings:
    def __init__(self, topic: str, group: str) -> None:
        self._topic = topic
        self._group = group
        self._stall = 0.0
        self._stalled_at = -math.inf

    def lose(self, leases: Sequence[Lease], why: str) -> None:
        """Aborts the leases, and warns of those that a handler was working on."""
        running = [lease for lease in leases if lease.is_running]
        for lease in leases:
            if lease.outcome is None:
                lease.abort(why)
        if running:
            log.warning("Lost the lease of %s: %s", self._name(running), self._explain(why))

    def late(self, ids: Sequence[str], why: str) -> None:
        log.warning("The ack of %s may have come too late: %s", self._name_ids(ids), self._explain(why))

    def stalled(self, running: Sequence[Lease], duration: float, lease: float) -> None:
        self._stall, self._stalled_at = duration, time.monotonic()
        if running:
            log.warning(
                "This process was blocked for %s while it worked on %s, and a lease lasts %s. "
                "Code held the event loop, or the process was paused. "
                "Move blocking code to a thread with asyncio.to_thread, or raise the leaseMs of the group.",
                _seconds(duration),
                self._name(running),
                _seconds(lease),
            )

    def outage(self, running: Sequence[Lease]) -> None:
        log.warning(
            "No broker answers for group '%s'. The work on %s goes on, and is acknowledged when a broker is back. "
            "No new work starts until then.",
            self._group,
            self._name(running),
        )

    def failed(
        self,
        leases: Sequence[Lease],
        reason: str,
        is_parked: bool = False,
        error: BaseException | None = None,
    ) -> None:
        attempt = f" on attempt {leases[0].attempt}" if len(leases) == 1 else ""
        how = " permanently" if is_parked else attempt
        log.warning("The work on %s failed%s: %s", self._name(leases), how, reason, exc_info=error)

    def uncommitted(self, leases: Sequence[Lease]) -> None:
        log.warning(
            "No transaction has committed %s, so the work is not acknowledged and comes again.",
            self._name(leases),
        )

    def stopped(self, leases: Sequence[Lease], stop_timeout: float) -> None:
        log.warning(
            "The work on %s did not end within stop_timeout (%s). It was aborted and released.",
            self._name(leases),
            _seconds(stop_timeout),
        )

    def unacknowledged(self, leases: Sequence[Lease]) -> None:
        log.warning(
            "The loop waits for another record, and has not acknowledged %s for a whole lease. "
            "The next record may only come after that. To collect records, use consume_batches.",
            self._name(leases),
        )

    def trimmed(self, count: int) -> None:
        log.warning(
            "%s records of '%s' were trimmed before group '%s' read them.", count, self._topic, self._group
        )

    def unconfirmed(self) -> None:
        log.warning(
            "No broker confirmed the last acks of group '%s'. Some records may be delivered again.",
            self._group,
        )

    def _name(self, leases: Sequence[Lease]) -> str:
        return self._name_ids([lease.id for lease in leases])

    def _name_ids(self, ids: Sequence[str]) -> str:
        more = f" and {len(ids) - _NAMED_MAX} more" if len(ids) > _NAMED_MAX else ""
        noun = "record" if len(ids) == 1 else "records"
        return f"{noun} {', '.join(ids[:_NAMED_MAX])}{more} of '{self._topic}'"

    def _explain(self, why: str) -> str:
        is_recent = time.monotonic() - self._stalled_at < _STALL_MEMORY
        stall = f" This process was blocked for {_seconds(self._stall)} before that." if is_recent else ""
        return f"{why}.{stall} Another worker may repeat the work."


def _seconds(duration: float) -> str:
    return f"{round(duration, 1):g} s"
