"""Records for several topics, and the acks of their inputs, in one atomic request."""

import json
import secrets
from collections.abc import Sequence
from typing import Any

from .brokers import Brokers
from .groups.record import GroupRecord
from .records import NewRecord, Receipt, without_none


async def transact(
    brokers: Brokers,
    records: Sequence[tuple[str, NewRecord]],
    done: GroupRecord | Sequence[GroupRecord],
    idempotency_key: str | None,
    timeout: float,
    tries_max: int | None,
) -> Sequence[Receipt]:
    inputs = sorted([done] if isinstance(done, GroupRecord) else done, key=lambda each: each.offset)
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
        content=json.dumps(body, allow_nan=False).encode(),
        timeout=timeout,
        tries_max=tries_max,
    )
    # The group knows it already. The worker's broker does not, and would go on counting the records as held.
    for record in inputs:
        record.done()
    return [Receipt.of_json(each) for each in response.json()["results"]]


def _settlements_of(inputs: Sequence[GroupRecord]) -> list[dict[str, Any]]:
    """One for each delivery, or for each ordered partition. The inputs are sorted by offset."""
    ids: dict[tuple[str, str, str | None, int | None], list[str]] = {}
    for record in inputs:
        lease = record._lease
        if lease.outcome is not None:
            raise RuntimeError(
                f"Record {lease.id} is already finished, so a transaction cannot acknowledge it."
            )
        claim = (record.topic, lease.group, lease.delivery or None, lease.fence)
        # The position would pass the earlier records too.
        if lease.is_behind and claim not in ids:
            raise RuntimeError(
                f"Record {lease.id} cannot be done yet. Add the earlier records of its partition to the transaction, "
                "or finish them first."
            )
        ids.setdefault(claim, []).append(lease.id)
    return [
        without_none({"topic": topic, "group": group, "delivery": delivery, "fence": fence, "done": done})
        for (topic, group, delivery, fence), done in ids.items()
    ]
