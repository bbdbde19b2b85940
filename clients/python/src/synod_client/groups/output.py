"""Stores the output of a record once, however many workers produce it."""

from collections.abc import Awaitable, Callable, Mapping, Sequence
from datetime import UTC, datetime

from ..problem import SynodProblem
from ..records import Receipt
from .lease import Lease, Output
from .record import GroupRecord


async def produce_once(
    record: GroupRecord,
    topic: str,
    payload: object,
    record_count: int,
    send: Callable[[Mapping[str, str]], Awaitable[Sequence[Receipt]]],
) -> Sequence[Receipt]:
    """`payload` is compared with that of an earlier call. `send` takes the headers that identify the output."""
    if not isinstance(record, GroupRecord):
        raise TypeError("`from_record` must be a record from `consume` or `work`.")
    output = _begin(record._lease, topic, payload)
    try:
        try:
            receipts = await send(_headers_of(record))
        except SynodProblem as problem:
            receipts = _as_duplicates(problem, topic, record_count)
    except BaseException:
        output.state = "failed"
        raise
    output.state = "stored"
    return receipts


def _begin(lease: Lease, topic: str, payload: object) -> Output:
    if lease.outcome is not None:
        raise RuntimeError(
            f"Record {lease.id} is already finished. Produce its output before it is done, failed or released."
        )
    # The broker would drop the output of the earlier record, if that came later.
    if lease.is_behind:
        raise RuntimeError(
            f"Record {lease.id} cannot have an output yet. Call `done` on the earlier records of its partition first."
        )
    # The broker would take a second output for a repeat of the first, and drop it.
    if lease.outputs.get(topic) not in (None, Output(payload, "failed")):
        raise RuntimeError(
            f"Record {lease.id} already has an output in '{topic}'. Pass all its records for that topic to one call."
        )
    output = lease.outputs[topic] = Output(payload)
    return output


def _headers_of(record: GroupRecord) -> dict[str, str]:
    if record.fence is None:
        return {"idempotency-key": f"{record.source}@{record.offset}"}
    return {
        "producer-id": record.source,
        "producer-epoch": str(record.fence),
        "producer-seq": str(record.offset),
        "producer-gaps": "true",
    }


def _as_duplicates(problem: SynodProblem, topic: str, record_count: int) -> list[Receipt]:
    """A reused key means that an earlier attempt stored a different output, for example with another timestamp. That one counts."""
    receipts = []
    for result in problem.members.get("results") or [{"problem": problem.members}] * max(record_count, 1):
        if "problem" not in result:
            receipts.append(Receipt.of_json(result))
        elif result["problem"]["code"] == "idempotency-key-reused":
            receipts.append(
                Receipt(topic, result["problem"]["partition"], None, datetime.now(UTC), duplicate=True)
            )
        else:
            raise problem
    return receipts
