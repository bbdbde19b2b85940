"""The record that the application gets from a group."""

import asyncio
import math
from dataclasses import dataclass, field, fields
from typing import Self

from ..records import Record
from .lease import Lease, Outcome

_DELAY_MAX = 12 * 60 * 60
_REASON_BYTES_MAX = 200
_RECORD_FIELDS = [each.name for each in fields(Record)]


@dataclass(frozen=True, slots=True, kw_only=True)
class GroupRecord(Record):
    """
    A record that a consumer group has leased to this process. Only the first of `done`, `fail` and `release` counts.
    They send their ack in the background, and must be called on the thread of the event loop.
    """

    attempt: int
    """Starts at 1."""
    source: str
    """Identifies the group and the partition. A seek changes it."""
    fence: int | None
    """In ordered mode, grows with each new owner of the partition. Another system can use it to reject a former owner."""
    _lease: Lease = field(repr=False, compare=False)

    @classmethod
    def of_lease(cls, lease: Lease) -> Self:
        """Raises SynodError if Python cannot decode the record."""
        received = lease.received
        record = received.record.decoded()
        return cls(
            **{name: getattr(record, name) for name in _RECORD_FIELDS},
            attempt=received.record.head.get("attempt", 1),
            source=received.source,
            fence=received.fence,
            _lease=lease,
        )

    @property
    def lost(self) -> asyncio.Event:
        """Set when another worker may get the record. From then on, only an explicit `done` acknowledges it."""
        return self._lease.lost

    @property
    def raw_value(self) -> bytes | None:
        """The value exactly as it is stored, or None for a tombstone."""
        return self._lease.received.record.value

    def done(self) -> None:
        """Acknowledges the record. Raises RuntimeError if a produce from this record is still running."""
        self._lease.settle("done")

    def fail(self, *, delay: float | None = None, reason: str | None = None) -> None:
        """
        Counts the attempt. The record is delivered again after `delay` seconds (at most 12 hours; default: the group's
        backoff), or parked after the group's `attemptsMax`. `reason` is cut to 200 bytes.
        """
        self._lease.settle(failure(delay, reason))

    def release(self) -> None:
        """Gives the record back without counting the attempt. It is delivered again at once."""
        self._lease.settle("released")


def failure(delay: float | None, reason: str | None) -> Outcome:
    """Stays within the broker's bounds, because an invalid ack would end the subscription."""
    members: dict[str, int | str] = {}
    if delay is not None:
        members["delayMs"] = math.ceil(min(max(0, delay), _DELAY_MAX) * 1_000)
    if reason is not None:
        members["reason"] = reason.encode(errors="replace")[:_REASON_BYTES_MAX].decode(errors="ignore")
    return members
