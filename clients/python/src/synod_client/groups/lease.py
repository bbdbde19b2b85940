"""One attempt at one record."""

import asyncio
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any, Literal

from ..frames import FrameRecord, RecordsFrame

Outcome = Literal["done", "released"] | Mapping[str, Any]
"""A mapping is a failure, with the fields of its ack."""


@dataclass(frozen=True, slots=True)
class Received:
    """A record that has arrived, before it is handed to the application."""

    record: FrameRecord
    partition: int
    offset: int
    source: str
    fence: int | None


def received_of(frame: RecordsFrame) -> list[Received]:
    source, fence = frame.members["source"], frame.members.get("fence")
    return [
        Received(each, each.head["partition"], each.head["offset"], source, fence) for each in frame.records
    ]


@dataclass(slots=True)
class Output:
    payload: object
    state: Literal["running", "stored", "failed"] = "running"


class Lease:
    def __init__(self, received: Received, report: Callable[["Lease", Outcome], None]) -> None:
        self.received = received
        self.id = f"{received.partition}@{received.offset}"
        self.outputs: dict[str, Output] = {}
        """The produces from this record, by topic."""
        self.is_settled = False
        self.lost = asyncio.Event()
        self.after_settle: Callable[[Lease], None] | None = None
        self.on_lost: Callable[[str], object] | None = None
        self._report = report

    def settle(self, outcome: Outcome) -> None:
        if self.is_settled:
            return
        # The output could still fail, or be overtaken by that of the next record.
        if outcome == "done" and any(output.state == "running" for output in self.outputs.values()):
            raise RuntimeError(
                f"The output of record {self.id} is not stored yet. Await `produce` before the record is done."
            )
        self.is_settled = True
        if outcome == "done" or not self.lost.is_set():
            self._report(self, outcome)
        if self.after_settle is not None:
            self.after_settle(self)

    def complete(self) -> None:
        """The automatic ack. A handler that has lost its lease may have returned early, so its return proves nothing."""
        if not self.lost.is_set():
            self.settle("done")

    def lose(self, why: str) -> None:
        if self.is_settled or self.lost.is_set():
            return
        self.lost.set()
        if self.on_lost is not None:
            self.on_lost(why)
