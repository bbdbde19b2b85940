"""The part of a consumer that differs between ordered and queue mode."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any, Protocol

from ..frames import OtherFrame, RecordsFrame
from .lease import Lease


@dataclass(frozen=True, slots=True)
class Intake:
    """How the application takes its records."""

    concurrency: int | None = None
    """A loop has none: it sets its own pace."""
    limit: int = 1
    """The most records that one handler gets."""
    wait: float = 0
    """How long a record waits for its batch to fill."""
    is_manual: bool = False
    """Records are handed out without waiting for the outcomes of earlier ones."""
    stop_timeout: float | None = None
    model: Any = None
    """The class of the values."""

    def __post_init__(self) -> None:
        for name, count in (("concurrency", self.concurrency), ("limit", self.limit)):
            if count is not None and not (isinstance(count, int) and 1 <= count <= 1_000):
                raise ValueError(f"`{name}` must be a whole number from 1 to 1,000.")
        for name, seconds, most in (("wait", self.wait, 60), ("stop_timeout", self.stop_timeout, 86_400)):
            if seconds is not None and not 0 <= seconds <= most:
                raise ValueError(f"`{name}` must be from 0 to {most:,} seconds.")


class Line(Protocol):
    """What a mode needs of the link."""

    @property
    def lease(self) -> float: ...

    @property
    def time_limit(self) -> float: ...

    @property
    def is_subscribed(self) -> bool: ...

    @property
    def is_current(self) -> bool: ...

    def send(self, frame: Mapping[str, Any]) -> None: ...

    def drop(self) -> None: ...


class Mode(Protocol):
    """A mode has no timers. Times are monotonic seconds."""

    @property
    def is_flushed(self) -> bool:
        """False while an outcome cannot be sent yet."""

    @property
    def waiting_since(self) -> float | None:
        """When the oldest request without a reply was sent."""

    def on_frame(self, frame: RecordsFrame | OtherFrame, now: float) -> None: ...

    def on_disconnected(self, now: float) -> None: ...

    def on_current(self, now: float) -> None:
        """The link is current again, after a reconnect or after this process was blocked."""

    def tick(self, now: float) -> None:
        """Sends the extensions that are due."""

    def credit_for(self, idle_count: int) -> int:
        """The record credit that the broker should have while this many handlers are idle and `take` has nothing for them."""

    def take(self, due: float) -> Sequence[Lease]:
        """The records for one handler: a full batch, a smaller one whose first record arrived by `due`, or none."""

    def report(self, leases: Sequence[Lease], now: float) -> None:
        """Sends the outcome that these leases have just got: now, with the next ack, or after the reconnect."""

    def finish(self, leases: Sequence[Lease]) -> None:
        """The handler of these records from `take` has ended."""

    def release_idle(self, now: float) -> None:
        """Gives back the records that no handler has got, and sends the outcomes that wait. Called repeatedly while the consumer stops."""
