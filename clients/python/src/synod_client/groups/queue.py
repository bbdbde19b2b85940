"""Queue mode. Leases outlive a connection, because each ack names its delivery. Only a broker can tell that one is lost."""

import itertools
import math
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ..frames import OtherFrame, RecordsFrame
from .lease import DONE, GIVEN_BACK, Lease, Outcome, leases_of, released
from .mode import Intake, Line
from .warnings import Warnings

_OVERDUE = 0.5
"""A record that has waited this much longer than its batch should is waiting for a busy handler."""
_FRESH = 1.0
"""After this time, the broker must confirm that the group is not paused before a waiting record starts."""
_GONE = "another worker has got it, its time limit has passed, or an operator has moved it"


@dataclass(slots=True)
class _Delivery:
    """Records that share one lease."""

    lease: float
    extended_at: float
    unsettled: dict[Lease, None] = field(default_factory=dict)
    """In the order of their arrival."""
    done: list[Lease] = field(default_factory=list)
    """The records that are done, and wait to share an ack."""
    is_acking: bool = False
    """An ack of such records has no reply yet."""


@dataclass(slots=True)
class _Request:
    """An outcome or an extension."""

    ack: Mapping[str, Any]
    sent_at: float
    done: list[Lease]


class QueueMode:
    is_flushed = True
    """All outcomes are sent again as soon as there is a subscription."""

    def __init__(self, link: Line, warnings: Warnings, intake: Intake) -> None:
        self._link = link
        self._warnings = warnings
        self._limit = intake.limit
        self._wait = intake.wait
        self._ready: list[Lease] = []
        self._deliveries: dict[str, _Delivery] = {}
        """The deliveries with unsettled records, by token."""
        self._held: dict[str, Lease] = {}
        """The latest lease of each record, from its arrival until its handler ends."""
        self._unconfirmed: dict[int, _Request] = {}
        """The requests that await their `acked`, by id."""
        self._last_id = 0
        self._awaited_id = 0
        """Nothing starts until the requests up to this id are confirmed."""
        self._ticked_at = 0.0
        self._informed_at = 0.0
        """When a delivery or an extension last showed whether the group is paused."""
        self._may_be_held = False
        """This worker has held the group, and no extension has shown since that the hold is over."""

    @property
    def waiting_since(self) -> float | None:
        return next((request.sent_at for request in self._unconfirmed.values()), None)

    def on_frame(self, frame: RecordsFrame | OtherFrame, now: float) -> None:
        match frame:
            case RecordsFrame():
                self._receive(frame, now)
            case OtherFrame("acked", members):
                self._confirm(members, now)
            case OtherFrame("subscribed"):
                self._unconfirmed = {
                    key: each for key, each in self._unconfirmed.items() if "extend" not in each.ack
                }
                for request in self._unconfirmed.values():
                    self._link.send(request.ack)

    def on_disconnected(self, now: float) -> None:
        pass

    def on_current(self, now: float) -> None:
        for token in self._deliveries:
            self._extend(token, now)
        # Records that have waited may have used up much of their time limit.
        self.release_idle(now)
        self._awaited_id = self._last_id

    def tick(self, now: float) -> None:
        """Does not wait for earlier replies, which a busy process may not have read yet."""
        self._ticked_at = now
        self._ack_all_done(now)
        # The credit that a partial batch left over brings records while their handler is busy, and their time limit already runs.
        time_limit = self._link.time_limit
        patience = min(self._wait, time_limit / 10) + max(_OVERDUE, time_limit / 10)
        if self._link.is_subscribed and self._ready and now >= self._ready[0].received_at + patience:
            self.release_idle(now)
        for token, delivery in self._deliveries.items():
            if self._link.is_subscribed and now >= delivery.extended_at + delivery.lease / 3:
                self._extend(token, now)

    def credit_for(self, idle_count: int) -> int:
        """No prefetch: a waiting record would be kept from other workers, and a crash would cost it an attempt."""
        return 0 if self._is_in_doubt() else max(0, idle_count * self._limit - len(self._ready))

    def take(self, due: float) -> Sequence[Lease]:
        ready = self._ready
        if not ready or self._is_in_doubt():
            return []
        # A retried record is a batch of its own, so that it cannot be parked for the fault of another.
        retry_at = next((at for at, lease in enumerate(ready[: self._limit]) if lease.attempt > 1), None)
        if retry_at is None and len(ready) < self._limit and ready[0].received_at > due:
            return []
        # A record that arrives during a hold may have been leased just before it, so the broker must confirm that one too.
        if self._may_be_held or self._ticked_at >= self._informed_at + _FRESH:
            self._extend(ready[0].delivery, self._ticked_at)
            self._awaited_id = self._last_id
            return []
        leases = ready[: self._limit if retry_at is None else max(1, retry_at)]
        del ready[: len(leases)]
        return leases

    def report(self, leases: Sequence[Lease], now: float) -> None:
        """While a delivery has an ack on its way and other records in progress, those that are done wait to share the next ack."""
        for token, group in itertools.groupby(leases, lambda lease: lease.delivery):
            run = list(group)
            outcome = run[0].outcome
            assert outcome is not None
            delivery = self._deliveries.get(token)
            if outcome is DONE and delivery is not None:
                delivery.done += run
            else:
                self._request(token, _ack_of(run, outcome), now, list(run) if outcome is DONE else [])
            for lease in run:
                self._detach(lease, now)
            if delivery is not None and not delivery.is_acking:
                self._ack_done(token, delivery, now)

    def finish(self, leases: Sequence[Lease]) -> None:
        for lease in leases:
            if self._held.get(lease.id) is lease:
                del self._held[lease.id]

    def release_idle(self, now: float) -> None:
        self._ack_all_done(now)
        idle, self._ready = self._ready, []
        self._settle(idle, GIVEN_BACK, now)
        self.finish(idle)

    def _receive(self, frame: RecordsFrame, now: float) -> None:
        self._informed_at = now
        for lease in leases_of(frame, now):
            earlier = self._held.get(lease.id)
            if earlier is not None and earlier.outcome is not None:
                earlier = None
            if earlier is not None and earlier.source == lease.source and not earlier.is_aborted:
                # A lease that expired while this process was blocked can come back to it. The work must not run twice.
                self._detach(earlier, now)
                self._attach(earlier, frame, now)
            elif lease.attempt > 1 and self._withdraw_done(lease, now):
                self._settle([lease], DONE, now)
            elif earlier is not None:
                self._settle([lease], released(), now)
            else:
                self._attach(lease, frame, now)
                self._held[lease.id] = lease
                self._ready.append(lease)

    def _withdraw_done(self, lease: Lease, now: float) -> bool:
        """Returns whether an earlier attempt at this record is done, and its ack was on its way. That ack will be refused."""
        self._ack_all_done(now)
        for request in self._unconfirmed.values():
            for done in request.done:
                if (done.id, done.source) == (lease.id, lease.source):
                    request.done.remove(done)
                    return True
        return False

    def _settle(self, leases: Sequence[Lease], outcome: Outcome, now: float) -> None:
        for lease in leases:
            lease.settle(outcome)
        self.report(leases, now)

    def _ack_done(self, token: str, delivery: _Delivery, now: float) -> None:
        if done := delivery.done:
            delivery.done, delivery.is_acking = [], True
            self._request(token, _ack_of(done, DONE), now, done)

    def _ack_all_done(self, now: float) -> None:
        for token, delivery in self._deliveries.items():
            self._ack_done(token, delivery, now)

    def _extend(self, token: str, now: float) -> None:
        self._deliveries[token].extended_at = now
        self._request(token, {"extend": True}, now, [])

    def _request(self, token: str, members: Mapping[str, Any], now: float, done: list[Lease]) -> None:
        self._last_id += 1
        ack = {"type": "ack", "id": str(self._last_id), "delivery": token, **members}
        self._unconfirmed[self._last_id] = _Request(ack, now, done)
        if "holdGroup" in ack:
            self._awaited_id = self._last_id
        self._link.send(ack)

    def _confirm(self, acked: Mapping[str, Any], now: float) -> None:
        if (request := self._unconfirmed.pop(int(acked["id"]), None)) is None:
            return
        if "extend" in request.ack:
            self._informed_at = now
            if not acked.get("paused") and int(acked["id"]) == self._awaited_id:
                self._may_be_held = False
        if "holdGroup" in request.ack:
            self._may_be_held = True
        if acked.get("paused"):
            self.release_idle(now)
        lost = set(acked["lost"])
        if late := [lease.id for lease in request.done if lease.id in lost]:
            self._warnings.late(late, _GONE)
        token = request.ack["delivery"]
        if (delivery := self._deliveries.get(token)) is None:
            return
        delivery.is_acking = False
        self._ack_done(token, delivery, now)
        if "extend" not in request.ack:
            return
        if "leaseMs" in acked:
            delivery.lease = acked["leaseMs"] / 1_000
        if gone := [lease for lease in delivery.unsettled if lease.id in lost]:
            for lease in gone:
                self._detach(lease, now)
            self._warnings.lose(gone, _GONE)
            self.finish([lease for lease in self._ready if lease.is_aborted])
            self._ready = [lease for lease in self._ready if not lease.is_aborted]

    def _attach(self, lease: Lease, frame: RecordsFrame, now: float) -> None:
        lease.delivery = frame.members["delivery"]
        delivery = self._deliveries.setdefault(
            lease.delivery, _Delivery(frame.members["leaseMs"] / 1_000, now)
        )
        delivery.unsettled[lease] = None

    def _detach(self, lease: Lease, now: float) -> None:
        """The lease is no longer extended."""
        if (delivery := self._deliveries.get(lease.delivery)) is not None:
            delivery.unsettled.pop(lease, None)
            if not delivery.unsettled:
                del self._deliveries[lease.delivery]
                self._ack_done(lease.delivery, delivery, now)

    def _is_in_doubt(self) -> bool:
        return next(iter(self._unconfirmed), math.inf) <= self._awaited_id


def _ack_of(leases: Sequence[Lease], outcome: Outcome) -> dict[str, Any]:
    if outcome.type == "failed":
        return {"failed": [{"record": lease.id, **outcome.members} for lease in leases]}
    return {outcome.type: [lease.id for lease in leases], **outcome.members}
