"""Ordered mode. The broker renews the member's lease while the connection is alive."""

import math
from collections import OrderedDict, deque
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, Literal

from ..frames import OtherFrame, RecordsFrame
from .lease import DONE, Lease, leases_of
from .mode import Intake, Line
from .warnings import Warnings

_GRANT_RECORDS = 50
"""Partitions take turns at the broker, so small grants spread the buffer over them."""
_BUFFER_RECORDS_MAX = 2_000
_BUFFER_BYTES_MAX = 8 * 1024 * 1024
_RETURN_TIMEOUT = 5.0
"""A suspended partition that a working broker has not assigned again within this time has another owner."""
_MOVED = "its partition went to another worker"
_SEEK = "a seek moved the group"


@dataclass(slots=True)
class _Partition:
    index: int
    fence: int
    source: str
    next_offset: int
    """All records below this offset are done. It outlives the assignment, but not the source."""
    state: Literal["owned", "revoking", "ending", "suspended", "gone"] = "owned"
    """
    `ending`: a failure or a release of a record or the partition is on its way, and will end the fence.
    `suspended`: the connection or the member's lease has ended, but the partition may come back.
    """
    suspended_at: float = 0
    advanced_at: float = -math.inf
    open: deque[Lease] = field(default_factory=deque)
    """The records that the application has got, from `next_offset` on. They outlive a suspension."""
    buffer: deque[Lease] = field(default_factory=deque)
    """The records after those."""
    handler_count: int = 0
    """Outlives the assignment too, so that two handlers never work on one partition."""

    @property
    def is_held(self) -> bool:
        return self.state in ("owned", "revoking")

    @property
    def is_starved(self) -> bool:
        return self.state == "owned" and not self.buffer and self.handler_count == 0

    @property
    def claim(self) -> dict[str, int]:
        return {"partition": self.index, "fence": self.fence}


class OrderedMode:
    waiting_since = None
    """Commits get no replies. The broker reports an outage with `revoked`."""

    def __init__(self, link: Line, warnings: Warnings, intake: Intake) -> None:
        self._link = link
        self._warnings = warnings
        self._intake = intake
        self._partitions: dict[int, _Partition] = {}
        self._turns: OrderedDict[int, _Partition] = OrderedDict()
        """The partitions with buffered records, in the order of their turns."""
        self._paused: set[int] = set()
        self._buffered_records = self._buffered_bytes = 0
        self._current_at = self._extended_at = 0.0

    @property
    def is_flushed(self) -> bool:
        return not self._in_state("suspended")

    def on_frame(self, frame: RecordsFrame | OtherFrame, now: float) -> None:
        match frame:
            case RecordsFrame():
                self._receive(frame, now)
            case OtherFrame("assigned", members):
                for assignment in members["partitions"]:
                    self._assign(assignment)
            case OtherFrame("revoking", members):
                for partition in self._named_in(members):
                    self._revoke(partition)
            case OtherFrame("revoked", {"reason": "unconfirmed"}):
                self._link.drop()
            case OtherFrame("revoked", {"reason": reason} as members):
                for partition in self._named_in(members):
                    if reason == "lease":
                        self._suspend(partition, now)
                    else:
                        self._end(
                            partition, _SEEK if reason == "seek" else f"its partition was revoked ({reason})"
                        )

    def on_disconnected(self, now: float) -> None:
        self._paused.clear()
        for partition in self._partitions.values():
            self._suspend(partition, now)

    def on_current(self, now: float) -> None:
        self._current_at = now

    def tick(self, now: float) -> None:
        if now >= self._extended_at + self._link.lease / 3 and self._in_state("revoking"):
            self._extended_at = now
            self._link.send({"type": "ack", "extend": True})
        # Only `on_current` ends an outage, because an overdue tick can run just before that call.
        if not self._link.is_current:
            self._current_at = math.inf
        for partition in self._in_state("suspended"):
            if now >= max(partition.suspended_at, self._current_at) + _RETURN_TIMEOUT:
                self._lose_to_other(partition)

    def credit_for(self, idle_count: int) -> int:
        if self._is_full():
            # All buffered records wait for busy handlers. They must not keep the records of other partitions out.
            if not any(partition.is_starved for partition in self._partitions.values()):
                return 0
            if not self._paused.issuperset(self._turns):
                self._paused.update(self._turns)
                self._send_paused()
        return max(_GRANT_RECORDS, self._intake.limit)

    def take(self, due: float) -> Sequence[Lease]:
        for partition in self._turns.values():
            if partition.state != "owned" or (partition.handler_count > 0 and not self._intake.is_manual):
                continue
            first = partition.buffer[0]
            # The failure of a batch counts for its first record. Alone, that record cannot be parked for the fault of another.
            count = 1 if first.attempt > 1 else self._intake.limit
            if len(partition.buffer) < count and first.received_at > due and not self._is_full():
                continue
            self._turns.move_to_end(partition.index)
            leases = self._unbuffer(partition, count)
            for lease in leases:
                lease.previous = partition.open[-1] if partition.open else None
                partition.open.append(lease)
            partition.handler_count += 1
            return leases
        return []

    def report(self, leases: Sequence[Lease], now: float) -> None:
        first = leases[0]
        partition = self._partitions[first.partition]
        if first.source != partition.source:
            return
        committed_offset = partition.next_offset
        # A record that was lost is no longer open, but its work is still worth an ack.
        is_next = first.outcome is DONE and not first.is_behind
        if is_next:
            partition.next_offset = max(partition.next_offset, first.offset + 1)
        if first.outcome is DONE:
            partition.advanced_at = now
        self._flush(partition, committed_offset)
        if is_next and first.is_aborted and partition.state == "gone":
            self._warnings.late([lease.id for lease in leases], _MOVED)

    def finish(self, leases: Sequence[Lease]) -> None:
        partition = self._partitions[leases[0].partition]
        partition.handler_count -= 1
        if partition.state == "revoking":
            self._revoke(partition)

    def release_idle(self, now: float) -> None:
        """After `drain`, the broker revokes all partitions."""

    def _assign(self, assignment: Mapping[str, Any]) -> None:
        index, fence, source, next_offset = (
            assignment[key] for key in ("partition", "fence", "source", "nextOffset")
        )
        if (partition := self._partitions.get(index)) is None:
            self._partitions[index] = _Partition(index, fence, source, next_offset)
            return
        if (partition.fence, partition.source) == (fence, source) and partition.state != "suspended":
            # This cancels `revoking`, unless a release or a failure has already ended the fence.
            if partition.state == "revoking":
                partition.state = "owned"
            return
        first = partition.open[0] if partition.open else None
        if partition.source != source:
            self._end(partition, _SEEK)
            partition.next_offset = next_offset
        elif first and first.outcome and (next_offset, assignment["attempt"]) > (first.offset, first.attempt):
            # The broker has already counted this failure.
            self._end(partition, "an earlier record failed")
        elif partition.state == "suspended" and next_offset > (
            first.offset if first else partition.next_offset
        ):
            self._lose_to_other(partition)
        partition.state, partition.fence, partition.source = "owned", fence, source
        for lease in partition.open:
            lease.fence = fence
        partition.next_offset = max(partition.next_offset, next_offset)
        self._flush(partition, next_offset)

    def _receive(self, frame: RecordsFrame, now: float) -> None:
        for lease in leases_of(frame, now):
            partition = self._partitions.get(lease.partition)
            if partition is None or not partition.is_held or partition.fence != lease.fence:
                continue
            if lease.offset < partition.next_offset or (
                partition.open and lease.offset <= partition.open[-1].offset
            ):
                continue
            partition.buffer.append(lease)
            self._buffered_records += 1
            self._buffered_bytes += lease.record.size
            self._turns[partition.index] = partition

    def _flush(self, partition: _Partition, committed_offset: int) -> None:
        """Moves the position over the records that are done, and tells the broker what it does not know yet."""
        opened = partition.open
        while opened and (opened[0].outcome is DONE or opened[0].offset < partition.next_offset):
            partition.next_offset = max(partition.next_offset, opened.popleft().offset + 1)
        while partition.buffer and partition.buffer[0].offset < partition.next_offset:
            self._unbuffer(partition, 1)
        if opened:
            opened[0].previous = None
        if not partition.is_held:
            return
        if not opened or (outcome := opened[0].outcome) is None:
            if partition.next_offset > committed_offset:
                self._link.send(
                    {"type": "ack", "positions": [{**partition.claim, "nextOffset": partition.next_offset}]}
                )
            return
        # The record stays open until `revoked` confirms its outcome, which is otherwise sent again.
        members = {"fence": partition.fence, **outcome.members}
        if outcome.type == "failed":
            self._link.send({"type": "ack", "failed": [{"record": opened[0].id, **members}]})
        else:
            self._link.send({"type": "ack", "released": [opened[0].id], **members})
        partition.state = "ending"
        self._unbuffer(partition)
        while len(opened) > 1:
            # These come again. Their handler chose that, so it is not cancelled.
            if (lease := opened.pop()).outcome is None:
                lease.lost.set()

    def _revoke(self, partition: _Partition) -> None:
        """Releases the partition, or waits for its handlers first."""
        if not partition.is_held:
            return
        partition.state = "revoking"
        if partition.handler_count == 0:
            self._link.send({"type": "release", "partitions": [partition.claim]})
            # Until `revoked`, the last commit may not have arrived.
            partition.state = "ending"
            self._unbuffer(partition)

    def _suspend(self, partition: _Partition, now: float) -> None:
        if partition.state not in ("gone", "suspended"):
            partition.state, partition.suspended_at = "suspended", now
            self._unbuffer(partition)

    def _lose_to_other(self, partition: _Partition) -> None:
        if not partition.open and partition.advanced_at > partition.suspended_at - self._link.lease:
            self._warnings.late([f"{partition.index}@{partition.next_offset - 1}"], _MOVED)
        self._end(partition, _MOVED)

    def _end(self, partition: _Partition, why: str) -> None:
        partition.state = "gone"
        self._unbuffer(partition)
        leases = list(partition.open)
        partition.open.clear()
        self._warnings.lose(leases, why)

    def _unbuffer(self, partition: _Partition, count: int | None = None) -> list[Lease]:
        buffer = partition.buffer
        leases = [buffer.popleft() for _ in range(min(count or len(buffer), len(buffer)))]
        self._buffered_records -= len(leases)
        self._buffered_bytes -= sum(lease.record.size for lease in leases)
        if not buffer:
            self._turns.pop(partition.index, None)
            if partition.index in self._paused:
                self._paused.remove(partition.index)
                self._send_paused()
        return leases

    def _send_paused(self) -> None:
        self._link.send({"type": "pause", "partitions": sorted(self._paused)})

    def _is_full(self) -> bool:
        return self._buffered_records >= _BUFFER_RECORDS_MAX or self._buffered_bytes >= _BUFFER_BYTES_MAX

    def _in_state(self, state: str) -> list[_Partition]:
        return [partition for partition in self._partitions.values() if partition.state == state]

    def _named_in(self, frame: Mapping[str, Any]) -> list[_Partition]:
        named = ((self._partitions.get(claim["partition"]), claim["fence"]) for claim in frame["partitions"])
        return [each for each, fence in named if each and each.fence == fence and each.state != "gone"]
