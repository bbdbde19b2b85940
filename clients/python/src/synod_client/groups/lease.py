"""One attempt at one record, and its possible outcomes."""

import asyncio
import math
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from datetime import timedelta
from typing import Any, Literal

from ..frames import FrameRecord, RecordsFrame
from ..records import without_none
from .failure import REASON_BYTES_MAX, cut, reason_for

_DELAY_MAX = 12 * 60 * 60


@dataclass(frozen=True, slots=True)
class Outcome:
    type: Literal["done", "failed", "released"]
    members: Mapping[str, Any] = field(default_factory=dict)
    """The fields of its ack. They stay within the broker's bounds, because an invalid ack would end the subscription."""


def failed(reason: object = None, delay: float | timedelta | None = None, park: bool = False) -> Outcome:
    if reason is not None:
        reason = (
            reason_for(reason) if isinstance(reason, BaseException) else cut(str(reason), REASON_BYTES_MAX)
        )
    members = {"park": True} if park else {"delayMs": _delay_ms(delay)}
    return Outcome("failed", without_none({**members, "reason": reason}))


def released(delay: float | timedelta | None = None, hold_group: bool = False) -> Outcome:
    return Outcome("released", without_none({"delayMs": _delay_ms(delay), "holdGroup": hold_group or None}))


def _delay_ms(delay: float | timedelta | None) -> int | None:
    seconds = delay.total_seconds() if isinstance(delay, timedelta) else delay
    return None if seconds is None else math.ceil(min(max(0, seconds), _DELAY_MAX) * 1_000)


DONE = Outcome("done")
GIVEN_BACK = released(0)
"""For records that the library gives back by itself."""


@dataclass(frozen=True, slots=True)
class Uncommitted:
    """The latest transaction of a record, as long as none has committed."""

    outcome: Outcome
    """What the record gets instead of an ack."""
    ended_at: float
    """Infinite while the transaction runs."""


@dataclass(slots=True)
class Output:
    payload: object
    state: Literal["running", "stored", "failed"] = "running"


class Lease:
    """Exists from the arrival of its record on."""

    def __init__(self, record: FrameRecord, frame: RecordsFrame, now: float) -> None:
        self.record = record
        self.partition: int = record.head["partition"]
        self.offset: int = record.head["offset"]
        self.attempt: int = record.head.get("attempt", 1)
        self.source: str = frame.members["source"]
        self.fence: int | None = frame.members.get("fence")
        """In ordered mode: the latest fence of the partition. A reconnect changes it."""
        self.group = ""
        """The name of the group, once the application has the record."""
        self.delivery: str = frame.members.get("delivery", "")
        """In a queue: the token that acks name."""
        self.id = f"{self.partition}@{self.offset}"
        self.received_at = now
        self.outputs: dict[str, Output] = {}
        """The produces from this record, by topic."""
        self.outcome: Outcome | None = None
        self.has_begun = False
        self.uncommitted: Uncommitted | None = None
        self.previous: Lease | None = None
        """In ordered mode: the record before this one, until all earlier records of the partition are done."""
        self.lost = asyncio.Event()
        self.on_abort: Callable[[str], None] | None = None

    @property
    def is_aborted(self) -> bool:
        return self.lost.is_set()

    @property
    def is_running(self) -> bool:
        """The application has the record, and may still be working on it."""
        return self.has_begun and self.outcome is None and not self.is_aborted

    @property
    def is_behind(self) -> bool:
        return self.previous is not None

    @property
    def unfinished_before(self) -> "Lease | None":
        """In ordered mode: the nearest earlier record that is not done."""
        earlier = self.previous
        while earlier is not None and earlier.outcome is DONE:
            earlier = earlier.previous
        return earlier

    def outcome_for(self, outcome: Outcome) -> Outcome:
        """
        Only a commit acknowledges the input of a transaction. If the record is not the reason why the transaction failed,
        the handler's error costs it no attempt either.
        """
        if self.uncommitted is None:
            return outcome
        instead = self.uncommitted.outcome
        is_replaced = outcome is DONE or (outcome.type, instead.type) == ("failed", "released")
        return instead if is_replaced else outcome

    def settle(self, outcome: Outcome) -> bool:
        """Returns whether the outcome counts. After an abort only `done` does, because the record is no longer ours to fail."""
        if self.outcome is not None or (self.is_aborted and outcome is not DONE):
            return False
        if outcome is DONE:
            self.check_outputs()
        self.outcome = outcome
        return True

    def check_outputs(self) -> None:
        """A running output could still fail, or be overtaken by that of the next record."""
        if any(output.state == "running" for output in self.outputs.values()):
            raise RuntimeError(
                f"The output of record {self.id} is not stored yet. Await `produce` before the record is done."
            )

    def abort(self, why: str) -> None:
        self.lost.set()
        if self.on_abort is not None:
            self.on_abort(why)


def leases_of(frame: RecordsFrame, now: float) -> list[Lease]:
    return [Lease(record, frame, now) for record in frame.records]
