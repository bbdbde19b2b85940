"""Queue mode. Leases outlive a connection, because each ack names its delivery."""

import itertools
import math
from collections import deque
from collections.abc import Mapping
from dataclasses import dataclass, field
from functools import partial
from typing import Any

from ..frames import OtherFrame, RecordsFrame
from .lease import Lease, Outcome, received_of
from .mode import Send

_USABLE_LEASE = 0.95
"""Allows for clock drift and for the time that the records were in transit."""


@dataclass(slots=True)
class _Delivery:
    """Records that share one lease."""

    token: str
    unsettled: set[Lease] = field(default_factory=set)
    extend_at: float = 0
    """Infinite while an extension awaits its reply."""
    expires_at: float = 0

    def renew(self, start: float, lease_ms: int) -> None:
        self.extend_at = start + lease_ms / 1_000 / 3
        self.expires_at = start + lease_ms / 1_000 * _USABLE_LEASE


class QueueMode:
    def __init__(self, send: Send) -> None:
        self._send = send
        self._ready: deque[Lease] = deque()
        self._deliveries: dict[str, _Delivery] = {}
        self._unconfirmed: dict[str, Mapping[str, Any]] = {}
        """The outcomes that await their `acked`, by request id."""
        self._extensions: dict[str, tuple[_Delivery, float]] = {}
        """The same for extensions, each with the time of its request."""
        self._ids = map(str, itertools.count(1))

    def on_frame(self, frame: RecordsFrame | OtherFrame, now: float) -> None:
        match frame:
            case RecordsFrame():
                self._receive(frame, now)
            case OtherFrame("acked", members):
                self._confirm(members)
            case OtherFrame("subscribed"):
                for ack in self._unconfirmed.values():
                    self._send(ack)
                self._extensions.clear()
                for delivery in self._deliveries.values():
                    self._extend(delivery, now)

    def on_disconnected(self, safe_until: float) -> None:
        pass

    def tick(self, now: float) -> None:
        for delivery in list(self._deliveries.values()):
            if now >= delivery.expires_at:
                for lease in list(delivery.unsettled):
                    self._remove(delivery, lease)
                    lease.lose("it expired before a broker extended it")
            elif now >= delivery.extend_at:
                self._extend(delivery, now)

    def credit_for(self, idle_count: int) -> int:
        """No prefetch: a waiting record would be kept from other workers, and a crash would cost it an attempt."""
        return idle_count

    def take(self) -> Lease | None:
        while self._ready:
            lease = self._ready.popleft()
            if not lease.lost.is_set():
                return lease
        return None

    def finish(self, lease: Lease) -> None:
        pass

    def release_idle(self) -> None:
        while self._ready:
            self._ready.popleft().settle("released")

    def is_flushed(self) -> bool:
        """All outcomes are sent again as soon as there is a subscription."""
        return True

    def _receive(self, frame: RecordsFrame, now: float) -> None:
        token = frame.members["delivery"]
        if (delivery := self._deliveries.get(token)) is None:
            delivery = self._deliveries[token] = _Delivery(token)
            delivery.renew(now, frame.members["leaseMs"])
        for received in received_of(frame):
            lease = Lease(received, partial(self._settle, delivery))
            delivery.unsettled.add(lease)
            self._ready.append(lease)

    def _settle(self, delivery: _Delivery, lease: Lease, outcome: Outcome) -> None:
        self._remove(delivery, lease)
        ack: dict[str, Any] = {"type": "ack", "id": next(self._ids), "delivery": delivery.token}
        if isinstance(outcome, str):
            ack[outcome] = [lease.id]
        else:
            ack["failed"] = [{"record": lease.id, **outcome}]
        self._unconfirmed[ack["id"]] = ack
        self._send(ack)

    def _extend(self, delivery: _Delivery, now: float) -> None:
        request_id = next(self._ids)
        delivery.extend_at = math.inf
        self._extensions[request_id] = delivery, now
        self._send({"type": "ack", "id": request_id, "delivery": delivery.token, "extend": True})

    def _confirm(self, acked: Mapping[str, Any]) -> None:
        self._unconfirmed.pop(acked["id"], None)
        if acked["id"] not in self._extensions:
            return
        delivery, sent_at = self._extensions.pop(acked["id"])
        if "leaseMs" in acked:
            delivery.renew(sent_at, acked["leaseMs"])
        for lease in list(delivery.unsettled):
            if lease.id in acked["lost"]:
                self._remove(delivery, lease)
                lease.lose("the broker did not extend it")

    def _remove(self, delivery: _Delivery, lease: Lease) -> None:
        if lease in delivery.unsettled:
            delivery.unsettled.remove(lease)
            if not delivery.unsettled:
                del self._deliveries[delivery.token]
