"""Records for several topics, and the acks of their inputs, in one atomic request."""

import math
import secrets
import time
from collections.abc import Sequence
from typing import Any

from .brokers import Brokers
from .groups.lease import Outcome, Uncommitted, failed, released
from .groups.record import GroupRecord
from .models import dumps
from .problem import SynodError, SynodProblem, is_passing
from .records import NewRecord, Receipt, without_none

_RUNNING = Uncommitted(failed("The handler ended before its transaction did. Await `transact`."), math.inf)


async def transact(
    brokers: Brokers,
    records: Sequence[tuple[str, NewRecord]],
    done: GroupRecord | Sequence[GroupRecord],
    idempotency_key: str | None,
    timeout: float,
    max_tries: int | None,
) -> Sequence[Receipt]:
    inputs = sorted([done] if isinstance(done, GroupRecord) else done, key=lambda each: each.offset)
    _mark(inputs, _RUNNING)
    try:
        body = {
            "records": [{"topic": topic, **record.members} for topic, record in records],
            "settle": _settlements_of(inputs),
        }
        response = await brokers.request(
            "POST",
            "/v1/transactions",
            headers={
                "content-type": "application/json",
                "idempotency-key": idempotency_key or secrets.token_hex(16),
            },
            content=dumps(body).encode(),
            timeout=timeout,
            max_tries=max_tries,
        )
    except BaseException as error:
        _mark(inputs, Uncommitted(_outcome_after(error), time.monotonic()))
        raise
    _mark(inputs, None)
    # The group knows it already. The worker's broker does not, and would go on counting the records as held.
    for record in inputs:
        record.done()
    return [Receipt.of_json(each) for each in response.json()["results"]]


def _mark(inputs: Sequence[GroupRecord], uncommitted: Uncommitted | None) -> None:
    for record in inputs:
        record._lease.uncommitted = uncommitted


def _outcome_after(error: BaseException) -> Outcome:
    """An error that would repeat must count as an attempt, or the input would never be parked."""
    is_lost = isinstance(error, SynodProblem) and error.code == "delivery-lost"
    return released() if is_lost or (isinstance(error, SynodError) and is_passing(error)) else failed(error)


def _settlements_of(inputs: Sequence[GroupRecord]) -> list[dict[str, Any]]:
    """One for each delivery, or for each ordered partition. The inputs are sorted by offset."""
    ids: dict[tuple[str, str, str | None, int | None], list[str]] = {}
    leases = {record._lease for record in inputs}
    for record in inputs:
        lease = record._lease
        if lease.outcome is not None:
            raise RuntimeError(
                f"Record {lease.id} is already finished, so a transaction cannot acknowledge it."
            )
        claim = (record.topic, lease.group, lease.delivery or None, lease.fence)
        # The position would pass the earlier records too.
        if (earlier := lease.unfinished_before) and earlier not in leases:
            raise RuntimeError(
                f"Record {lease.id} cannot be done yet. Add the earlier records of its partition to the transaction, "
                "or finish them first."
            )
        ids.setdefault(claim, []).append(lease.id)
    return [
        without_none({"topic": topic, "group": group, "delivery": delivery, "fence": fence, "done": done})
        for (topic, group, delivery, fence), done in ids.items()
    ]
