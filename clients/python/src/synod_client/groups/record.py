"""The record that the application gets from a group."""

import asyncio
from collections.abc import Callable
from dataclasses import dataclass, field, fields
from datetime import timedelta
from typing import Any, Self

from ..records import Record, Value
from .failure import is_permanent
from .lease import DONE, Lease, Outcome, failed, released

_RECORD_FIELDS = [each.name for each in fields(Record)]


@dataclass(frozen=True, slots=True, kw_only=True)
class GroupRecord(Record[Value]):
    """
    A record that a consumer group has leased to this process. Only the first of `done`, `fail` and `release` counts.
    They do not wait for the broker, and any thread may call them.
    """

    topic_id: str
    """Changes if the topic is deleted and created again, and its offsets begin at 0 again."""
    term: str
    """With the partition and the offset, it names this record and no other, also after a recovery or a restore."""
    attempt: int
    """Starts at 1."""
    source: str
    """Identifies the group and the partition. A seek changes it."""
    fence: int | None
    """In ordered mode, grows with each new owner of the partition. Another system can use it to reject a former owner."""
    _lease: Lease = field(repr=False, compare=False)
    _settle: Callable[[Lease, Outcome], object] = field(repr=False, compare=False)

    @classmethod
    def of_lease(
        cls,
        lease: Lease,
        group: str,
        topic_id: str,
        settle: Callable[[Lease, Outcome], object],
        model: Any = None,
    ) -> Self:
        """Raises SynodError if Python cannot decode the record."""
        record = lease.record.decoded(model)
        lease.group = group
        return cls(
            **{name: getattr(record, name) for name in _RECORD_FIELDS},
            topic_id=topic_id,
            term=lease.record.head.get("term", topic_id),
            attempt=lease.attempt,
            source=lease.source,
            fence=lease.fence,
            _lease=lease,
            _settle=settle,
        )

    @property
    def lost(self) -> asyncio.Event:
        """Set when the work on this record should stop. From then on, the handler's return does not acknowledge it."""
        return self._lease.lost

    @property
    def raw_value(self) -> bytes | None:
        """The value exactly as it is stored, or None for a tombstone."""
        return self._lease.record.value

    def done(self) -> None:
        """
        Acknowledges the record. Raises RuntimeError if a produce from this record is still running. A record whose
        transaction has not committed comes again instead.
        """
        self._settle(self._lease, DONE)

    def fail(
        self,
        reason: str | BaseException | None = None,
        *,
        delay: float | timedelta | None = None,
        park: bool = False,
    ) -> None:
        """
        Counts the attempt. The record is delivered again after `delay` seconds (at most 12 hours; default: the group's
        backoff), or parked after the group's `maxAttempts` or with `park`. `reason` is cut to 200 bytes. An exception
        counts as if the handler had raised it.
        """
        park = park or (isinstance(reason, BaseException) and is_permanent(reason))
        self._settle(self._lease, failed(reason, delay, park))

    def release(self, *, delay: float | timedelta | None = None, hold_group: bool = False) -> None:
        """
        Gives the record back without counting the attempt. It is delivered again after `delay` seconds: by default one, at
        most 12 hours. With `hold_group`, no worker of the queue gets any record until then, which suits a 429 from an API.
        In an ordered group, `hold_group` raises ValueError.
        """
        if hold_group and self.fence is not None:
            raise ValueError(
                "`hold_group` needs a queue. In an ordered group, a release already holds up its partition."
            )
        self._settle(self._lease, released(delay, hold_group))
