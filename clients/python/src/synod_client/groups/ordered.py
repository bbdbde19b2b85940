"""Ordered mode. The broker renews the member's lease while the connection is alive."""

import math
from collections import OrderedDict, deque
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any, Literal

from ..frames import OtherFrame, RecordsFrame
from .lease import Lease, Outcome, Received, received_of
from .mode import Send

_GRANT_RECORDS = 50
"""Partitions take turns at the broker, so small grants spread the buffer over them."""
_BUFFER_RECORDS_MAX = 2_000
_BUFFER_BYTES_MAX = 8 * 1024 * 1024


@dataclass(slots=True)
class _Partition:
    index: int
    fence: int
    source: str
    next_offset: int
    """All records below this offset are done. It outlives the assignment, but not the source."""
    state: Literal["owned", "revoking", "suspended", "gone"] = "owned"
    """`suspended`: the connection broke, and the next one may get the partition back."""
    suspended_until: float = 0
    buffer: deque[Received] = field(default_factory=deque)
    """A record stays here until it is done."""
    running: Lease | None = None
    """Outlives the assignment too, so that two handlers never work on one partition."""

    @property
    def is_held(self) -> bool:
        return self.state in ("owned", "revoking")

    @property
    def claim(self) -> dict[str, int]:
        return {"partition": self.index, "fence": self.fence}


class OrderedMode:
    def __init__(self, send: Send) -> None:
        self._send = send
        self._partitions: dict[int, _Partition] = {}
        self._turns: OrderedDict[int, _Partition] = OrderedDict()
        """The partitions with buffered records, in the order of their turns."""
        self._buffered_records = 0
        self._buffered_bytes = 0

    def on_frame(self, frame: RecordsFrame | OtherFrame, now: float) -> None:
        match frame:
            case RecordsFrame():
                self._receive(frame)
            case OtherFrame("assigned", members):
                for each in members["partitions"]:
                    self._assign(each["partition"], each["fence"], each["source"], each["nextOffset"])
            case OtherFrame("revoking", members):
                for partition in self._named_in(members):
                    partition.state = "revoking"
                    self._release_if_due(partition)
            case OtherFrame("revoked", members):
                for partition in self._named_in(members):
                    self._end(partition, f"its partition was revoked ({members['reason']})")

    def on_disconnected(self, safe_until: float) -> None:
        for partition in self._partitions.values():
            if partition.is_held:
                partition.state, partition.suspended_until = "suspended", safe_until
                self._discard(partition)

    def tick(self, now: float) -> None:
        for partition in self._partitions.values():
            if partition.state == "suspended" and now >= partition.suspended_until:
                self._end(partition, "no broker confirmed its partition for half a lease")

    def credit_for(self, idle_count: int) -> int:
        has_room = self._buffered_records < _BUFFER_RECORDS_MAX and self._buffered_bytes < _BUFFER_BYTES_MAX
        return _GRANT_RECORDS if has_room else 0

    def take(self) -> Lease | None:
        for partition in self._turns.values():
            if partition.running is None:
                self._turns.move_to_end(partition.index)
                partition.running = Lease(partition.buffer[0], self._settle)
                return partition.running
        return None

    def finish(self, lease: Lease) -> None:
        partition = self._partitions[lease.received.partition]
        partition.running = None
        self._release_if_due(partition)

    def release_idle(self) -> None:
        """A released partition would only be assigned to this member again. They all move when it leaves."""

    def is_flushed(self) -> bool:
        return all(partition.state != "suspended" for partition in self._partitions.values())

    def _assign(self, index: int, fence: int, source: str, next_offset: int) -> None:
        if (partition := self._partitions.get(index)) is None:
            self._partitions[index] = _Partition(index, fence, source, next_offset)
            return
        if (partition.fence, partition.source) == (fence, source):
            # This cancels `revoking`, unless a release or a failure has already ended the fence.
            if partition.state == "revoking":
                partition.state = "owned"
            return
        if partition.source != source:
            self._end(partition, "a seek moved the group")
            partition.next_offset = next_offset
        partition.state, partition.fence, partition.source = "owned", fence, source
        if partition.next_offset > next_offset:
            self._commit(partition)
        else:
            partition.next_offset = next_offset

    def _receive(self, frame: RecordsFrame) -> None:
        for received in received_of(frame):
            partition = self._held(received.partition, received.fence)
            if partition is not None and received.offset >= partition.next_offset:
                partition.buffer.append(received)
                self._buffered_records += 1
                self._buffered_bytes += received.record.size
                self._turns[partition.index] = partition

    def _settle(self, lease: Lease, outcome: Outcome) -> None:
        """A released record is still in the buffer. So is, after the reconnect, one that failed without a connection."""
        received = lease.received
        partition = self._partitions[received.partition]
        if received.source != partition.source or received.offset < partition.next_offset:
            return
        if outcome == "done":
            partition.next_offset = received.offset + 1
            self._discard(partition, below=partition.next_offset)
            if partition.is_held:
                self._commit(partition)
        elif isinstance(outcome, Mapping) and partition.is_held:
            self._send({"type": "ack", "failed": [{"record": lease.id, "fence": partition.fence, **outcome}]})
            self._end(partition, "it failed")
        elif lease.outputs and partition.is_held:
            # The broker rejects a different output under the same fence, so the next attempt needs a new one.
            partition.state = "revoking"

    def _commit(self, partition: _Partition) -> None:
        self._send({"type": "ack", "positions": [{**partition.claim, "nextOffset": partition.next_offset}]})

    def _release_if_due(self, partition: _Partition) -> None:
        if partition.state == "revoking" and partition.running is None:
            self._send({"type": "release", "partitions": [partition.claim]})
            self._end(partition, "its partition was released")

    def _end(self, partition: _Partition, why: str) -> None:
        partition.state = "gone"
        self._discard(partition)
        if partition.running is not None:
            partition.running.lose(why)

    def _discard(self, partition: _Partition, below: float = math.inf) -> None:
        while partition.buffer and partition.buffer[0].offset < below:
            self._buffered_records -= 1
            self._buffered_bytes -= partition.buffer.popleft().record.size
        if not partition.buffer:
            self._turns.pop(partition.index, None)

    def _named_in(self, frame: Mapping[str, Any]) -> list[_Partition]:
        named = (self._held(claim["partition"], claim["fence"]) for claim in frame["partitions"])
        return [partition for partition in named if partition is not None]

    def _held(self, index: int, fence: int | None) -> _Partition | None:
        partition = self._partitions.get(index)
        return partition if partition is not None and partition.is_held and partition.fence == fence else None
