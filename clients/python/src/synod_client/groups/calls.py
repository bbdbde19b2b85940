"""The calls of the client that work in a group."""

import asyncio
from collections.abc import Awaitable, Callable
from functools import partial
from typing import Literal

from ..brokers import Brokers
from ..models import checked_model
from ..records import Value
from ..selection import Selection, selection_members
from ..trace import in_trace_of
from .consumer import Consumer
from .link import GroupMode, Membership
from .loop import GroupSubscription
from .mode import Intake
from .record import GroupRecord
from .worker import Worker


class GroupCalls:
    def __init__(self, brokers: Brokers) -> None:
        self._brokers = brokers
        self._consumers: set[Consumer] = set()

    def consume(
        self,
        topic: str,
        *,
        group: str,
        mode: GroupMode | None = None,
        start: str | None = None,
        member: str | None = None,
        selection: Selection | None = None,
        ack: Literal["auto", "manual"] = "auto",
        stop: asyncio.Event | None = None,
        stop_timeout: float | None = None,
        model: type[Value] | None = None,
    ) -> GroupSubscription[GroupRecord[Value]]:
        """
        Shares the records with the other consumers of `group`: see GroupSubscription. The group is created on first
        use, at `start` (default: earliest). `mode` defaults to that of the group, or 'ordered' for a new one.
        `member`: in ordered mode, a process that restarts under this name after a crash keeps its partitions. In a queue,
        it is only a label.
        `selection`: a new group gets only these records. If the group has another one: `group-config-differs`.
        `stop`: once it is set, the records in progress are finished and acknowledged, and the loop ends.
        `stop_timeout`: how many seconds they may take (default: no limit). Then they are aborted and released.
        `model`: a dataclass or a pydantic model, of which each `value` is then an instance. A record that does not fit
        counts as failed, and the application does not get it.

        >>> async with client.consume("orders", group="audit") as records:
        ...     async for record in records:
        ...         print(record.value)
        """
        if ack not in ("auto", "manual"):
            raise ValueError(f"`ack` must be 'auto' or 'manual', not {ack!r}.")
        intake = Intake(is_manual=ack == "manual", stop_timeout=stop_timeout, model=checked_model(model))
        join = partial(self._join, Membership(topic, group, mode, start, member, selection), intake, stop)
        return GroupSubscription(join, lambda job: job.records[0])

    def consume_batches(
        self,
        topic: str,
        *,
        group: str,
        mode: GroupMode | None = None,
        start: str | None = None,
        member: str | None = None,
        selection: Selection | None = None,
        limit: int = 100,
        wait: float = 0.1,
        stop: asyncio.Event | None = None,
        stop_timeout: float | None = None,
        model: type[Value] | None = None,
    ) -> GroupSubscription[list[GroupRecord[Value]]]:
        """
        Like `consume`, but yields up to `limit` records (at most 1,000), or those that arrived within `wait` seconds (at
        most 60). In ordered mode, they are consecutive records of one partition.
        """
        intake = Intake(limit=limit, wait=wait, stop_timeout=stop_timeout, model=checked_model(model))
        join = partial(self._join, Membership(topic, group, mode, start, member, selection), intake, stop)
        return GroupSubscription(join, lambda job: job.records)

    async def work(
        self,
        topic: str,
        handler: Callable[[GroupRecord[Value]], Awaitable[object]],
        *,
        group: str,
        mode: GroupMode | None = None,
        start: str | None = None,
        member: str | None = None,
        selection: Selection | None = None,
        concurrency: int = 1,
        stop: asyncio.Event | None = None,
        stop_timeout: float | None = None,
        model: type[Value] | None = None,
    ) -> None:
        """
        Like `consume`, but runs `concurrency` handlers at once (up to 1,000; in ordered mode, one per partition). A
        record is done when its handler returns, and has failed when it raises. A handler is cancelled when its lease is
        lost, at the group's time limit, after `stop_timeout`, and when this call is cancelled.
        With OpenTelemetry, the handler runs in the record's trace.

        >>> async def ship(order: GroupRecord) -> None:
        ...     print(order.value)
        >>> await client.work("orders", ship, group="shipping", mode="queue", concurrency=8)
        """
        intake = Intake(concurrency, stop_timeout=stop_timeout, model=checked_model(model))
        consumer = self._join(Membership(topic, group, mode, start, member, selection), intake, stop)
        await Worker(
            consumer, lambda job: handler(job.records[0]), lambda job: in_trace_of(job.records[0])
        ).run()

    async def work_batch(
        self,
        topic: str,
        handler: Callable[[list[GroupRecord[Value]]], Awaitable[object]],
        *,
        group: str,
        mode: GroupMode | None = None,
        start: str | None = None,
        member: str | None = None,
        selection: Selection | None = None,
        limit: int = 100,
        wait: float = 0.1,
        concurrency: int = 1,
        stop: asyncio.Event | None = None,
        stop_timeout: float | None = None,
        model: type[Value] | None = None,
    ) -> None:
        """
        Like `work`, with the batches of `consume_batches`. The handler's return or error counts for all records, except
        those on which it has called `done`, `fail` or `release`.
        """
        intake = Intake(concurrency, limit, wait, stop_timeout=stop_timeout, model=checked_model(model))
        consumer = self._join(Membership(topic, group, mode, start, member, selection), intake, stop)
        await Worker(consumer, lambda job: handler(job.records)).run()

    def _join(self, membership: Membership, intake: Intake, stop: asyncio.Event | None) -> Consumer:
        # An invalid selection fails here, because the link would take it for a broken session.
        selection_members(membership.selection)
        return Consumer(self._brokers, membership, intake, stop, self._consumers)
