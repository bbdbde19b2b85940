"""Lets concurrent `produce` calls share a request. See "Shared requests" in clients/DESIGN.md."""

import asyncio
import copy
import time
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from typing import Any, TypeVar

from .brokers import Brokers, is_unclear
from .models import dumps
from .problem import NoResponse, SynodError, SynodProblem
from .produce import Payload, Produce
from .records import NewRecord, Receipt
from .trace import active_trace, with_trace

_CONDITIONS = frozenset(("expectedKeyOffset", "ifMatch"))
_VALUES = frozenset(("value", "text", "base64"))
_RECORDS_MAX = 1_000
_BYTES_MAX = 200_000
"""Such a request fits the 256 KiB of a broker's fast path."""
_PARTS_AT_ONCE = 16
"""How many parts of one split request are in flight at once. Each needs a connection."""

Result = TypeVar("Result")


@dataclass(frozen=True, slots=True)
class _Kind:
    """Only calls of the same kind share a request."""

    topic: str
    acks: str | None
    timeout: float
    max_tries: int | None
    is_traced: bool
    """A request carries the trace of its first call, which records without a trace would inherit."""
    only_deletes: bool
    """A full topic accepts tombstones only in a batch without values."""


@dataclass(frozen=True, slots=True)
class _Call:
    encoded: bytes
    """The JSON of its records, without the brackets of their array."""
    record_count: int
    outcome: asyncio.Future[Sequence[Receipt]] = field(default_factory=asyncio.Future)


@dataclass(eq=False, slots=True)
class _Request:
    kind: _Kind
    task: asyncio.Task[None] = field(init=False)
    calls: list[_Call] = field(default_factory=list)
    record_count: int = 0
    byte_count: int = 0
    waiting_count: int = 0
    sent_to: str | None = None
    """The broker of the first attempt. None until the request is closed."""

    def fits(self, call: _Call) -> bool:
        return (
            self.record_count + call.record_count <= _RECORDS_MAX
            and self.byte_count + len(call.encoded) <= _BYTES_MAX
        )


@dataclass(eq=False, slots=True)
class _Part:
    """The calls that are sent with one idempotency key: at first all calls of a request."""

    calls: list[_Call]
    max_tries: int | None
    retry_count: int = 0
    was_unclear: bool = False
    """An attempt before the last one may have stored records."""
    is_split: bool = False

    def should_retry(self, error: SynodError) -> bool:
        self.retry_count += 1
        self.is_split = not self.was_unclear and _is_separable(self.calls, error)
        self.was_unclear = self.was_unclear or is_unclear(error)
        return not self.is_split


def may_share(records: Sequence[NewRecord]) -> bool:
    """A record's condition would apply to the whole request, and only the broker can refuse an empty call."""
    return len(records) > 0 and all(_CONDITIONS.isdisjoint(record.members) for record in records)


class SharedRequests:
    """Combines the calls that are ready to run at the same time. No call waits for a timer or for an earlier response."""

    def __init__(self, brokers: Brokers) -> None:
        self._brokers = brokers
        self._open: dict[_Kind, _Request] = {}
        self._tasks: set[asyncio.Task[None]] = set()

    async def produce(
        self,
        topic: str,
        records: Sequence[NewRecord],
        acks: str | None,
        timeout: float,
        max_tries: int | None,
    ) -> Sequence[Receipt]:
        trace = active_trace()
        members = [with_trace(record, trace) if trace else record.members for record in records]
        call = _Call(dumps(members)[1:-1].encode(), len(records))
        only_deletes = all(_VALUES.isdisjoint(record.members) for record in records)
        kind = _Kind(topic, acks, timeout, max_tries, bool(trace), only_deletes)
        request = self._open.get(kind)
        if request is None or not request.fits(call):
            request = self._open[kind] = self._begin(kind)
        return await self._join(request, call)

    async def close(self) -> None:
        """Stops all requests. Their calls raise NoResponse."""
        for task in self._tasks:
            task.cancel()
        await asyncio.gather(*self._tasks, return_exceptions=True)

    def _begin(self, kind: _Kind) -> _Request:
        """A request has a task of its own, so that it outlives a cancelled call."""
        request = _Request(kind)
        request.task = asyncio.create_task(self._store(request))
        self._tasks.add(request.task)
        # A task that is cancelled before its first step would not run a `finally` block.
        request.task.add_done_callback(lambda _: self._end(request))
        return request

    async def _join(self, request: _Request, call: _Call) -> Sequence[Receipt]:
        request.calls.append(call)
        request.record_count += call.record_count
        request.byte_count += len(call.encoded) + len(b",")
        request.waiting_count += 1
        try:
            return await call.outcome
        finally:
            request.waiting_count -= 1
            if request.sent_to is not None:
                if call.outcome.cancelled():
                    # Usually the caller timed out, so its next call should start at another broker.
                    self._brokers.move_on(request.sent_to)
                if request.waiting_count == 0:
                    request.task.cancel()

    async def _store(self, request: _Request) -> None:
        # An eager task factory starts the task before even the first call has joined.
        await asyncio.sleep(0)
        self._admit_no_more(request)
        calls = request.calls = [call for call in request.calls if not call.outcome.done()]
        if not calls:
            return
        request.sent_to = self._brokers.current
        kind, in_flight = request.kind, asyncio.Semaphore(_PARTS_AT_ONCE)
        give_up_at = time.monotonic() + kind.timeout

        async def store(part: _Part) -> None:
            async with in_flight:
                rest = await self._send(kind, part, give_up_at - time.monotonic())
            await asyncio.gather(*map(store, rest))

        await asyncio.gather(*map(store, await self._send(kind, _Part(calls, kind.max_tries), kind.timeout)))

    async def _send(self, kind: _Kind, part: _Part, timeout: float) -> list[_Part]:
        """Returns the calls that must go on in other parts, and settles the rest."""
        calls = part.calls
        count = sum(call.record_count for call in calls)
        payload = Payload.encoded(b'{"records":[%b]}' % b",".join(call.encoded for call in calls), count)
        send = Produce(
            self._brokers, kind.topic, payload, kind.acks, None, timeout, part.max_tries, part.should_retry
        )
        try:
            receipts = await send.run(None, None)
        except Exception as error:
            return _settle_failed(part, error)
        for call, own in _waiting(calls, receipts):
            call.outcome.set_result(own)
        return []

    def _admit_no_more(self, request: _Request) -> None:
        if self._open.get(request.kind) is request:
            del self._open[request.kind]

    def _end(self, request: _Request) -> None:
        self._tasks.discard(request.task)
        self._admit_no_more(request)
        for call, _ in _waiting(request.calls, ()):
            error = NoResponse("The client has stopped the request.", was_sent=request.sent_to is not None)
            call.outcome.set_exception(error)


def _waiting(calls: Sequence[_Call], results: Sequence[Result]) -> Iterator[tuple[_Call, Sequence[Result]]]:
    """Yields each call that has no outcome yet, with the results of its records."""
    end = 0
    for call in calls:
        start, end = end, end + call.record_count
        if not call.outcome.done():
            yield call, results[start:end]


def _results_of(calls: Sequence[_Call], error: Exception) -> Sequence[Any]:
    """A problem has a result for each record if the request went to several partitions."""
    results = (isinstance(error, SynodProblem) and error.members.get("results")) or []
    return results if len(results) == sum(call.record_count for call in calls) else []


def _is_separable(calls: Sequence[_Call], error: Exception) -> bool:
    """
    Whether some calls are stored, and the others have certainly stored nothing. Only then does the request end early, because the
    unstored calls can safely go on with a new key.
    """
    results = _results_of(calls, error)
    return any("problem" not in result for result in results) and all(
        _is_stored(own) or all(result.get("problem", {}).get("sideEffects") == "none" for result in own)
        for _, own in _waiting(calls, results)
    )


def _is_stored(own: Sequence[Any]) -> bool:
    return len(own) > 0 and not any("problem" in result for result in own)


def _settle_failed(part: _Part, error: Exception) -> list[_Part]:
    calls, unstored = part.calls, []
    is_refusal = isinstance(error, SynodProblem) and not (error.side_effects_possible or error.retryable)
    for call, own in _waiting(calls, _results_of(calls, error)):
        if len(calls) == 1:
            call.outcome.set_exception(error)
        elif _is_stored(own):
            call.outcome.set_result([Receipt.of_json(result) for result in own])
        elif is_refusal or part.is_split:
            unstored.append(call)
        else:
            own_error = _own_error(error, own, part.was_unclear)
            own_error.__cause__ = error
            call.outcome.set_exception(own_error)
    # These calls have stored nothing, so they can go on with new keys. Halving finds the ones that are refused.
    middle = 0 if part.is_split else len(unstored) // 2
    tries_left = part.max_tries and part.max_tries - part.retry_count
    return [_Part(half, tries_left) for half in (unstored[:middle], unstored[middle:]) if half]


def _own_error(error: Exception, own: Sequence[Any], was_unclear: bool) -> Exception:
    """Speaks only of one call's records. It is always a new object, because raising an error changes its traceback."""
    if isinstance(error, NoResponse):
        return NoResponse(str(error), was_sent=error.was_sent)
    if not isinstance(error, SynodProblem):
        return copy.copy(error)
    if not own and was_unclear and not error.retryable:
        message = "The records may be stored. They shared a request whose retry was refused, perhaps because of another call"
        return NoResponse(f"{message}: {error}", was_sent=True)
    if not own:
        return SynodProblem(error.members)
    problem = own[0]["problem"] if all("problem" in result for result in own) else error.members
    # Keep the request's `sideEffects`, because an earlier attempt may have stored what the last one did not.
    return SynodProblem({**problem, "sideEffects": error.members.get("sideEffects"), "results": own})
