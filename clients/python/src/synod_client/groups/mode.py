"""The part of a consumer that differs between ordered and queue mode."""

from collections.abc import Callable, Mapping
from typing import Any, Protocol

from ..frames import OtherFrame, RecordsFrame
from .lease import Lease

Send = Callable[[Mapping[str, Any]], None]
"""Drops the frame if the client is not subscribed."""


class Mode(Protocol):
    """A mode has no timers and does no I/O. Times are monotonic seconds."""

    def on_frame(self, frame: RecordsFrame | OtherFrame, now: float) -> None: ...

    def on_disconnected(self, safe_until: float) -> None:
        """No other member can get this member's partitions before `safe_until`."""

    def tick(self, now: float) -> None:
        """Extends and expires leases."""

    def credit_for(self, idle_count: int) -> int:
        """The record credit that the broker should have while this many handlers are idle."""

    def take(self) -> Lease | None:
        """The next record that may be worked on."""

    def finish(self, lease: Lease) -> None:
        """The application has stopped working on a record from `take`."""

    def release_idle(self) -> None:
        """Gives back everything that is not being worked on. Called repeatedly while the consumer stops."""

    def is_flushed(self) -> bool:
        """False while an outcome cannot be sent yet."""
