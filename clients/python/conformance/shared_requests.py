"""Concurrent calls get their own receipts and errors, however they share requests."""

import asyncio

from talk import same

from synod_client import NewRecord, Receipt, SynodClient, SynodProblem

TOPIC = "shared-requests"
PARTITIONS = 3
CALL_COUNT = 64
INVALID_CALL = CALL_COUNT + 17


async def shared_requests(client: SynodClient) -> None:
    await client.create_topic(TOPIC, partitions=PARTITIONS)
    receipts: dict[str, Receipt] = {}

    async def produce(call: int) -> None:
        texts = [f"{call}.0", f"{call}.1"]
        partitions = [call % PARTITIONS, PARTITIONS if call == INVALID_CALL else (call + 1) % PARTITIONS]
        records = [NewRecord.text(text, partition=at) for text, at in zip(texts, partitions, strict=True)]
        receipts.update(zip(texts, await client.produce(TOPIC, records), strict=True))

    await asyncio.gather(*map(produce, range(CALL_COUNT)))
    again = range(CALL_COUNT, 2 * CALL_COUNT)
    errors = await asyncio.gather(*map(produce, again), return_exceptions=True)
    same([call for call, error in zip(again, errors, strict=True) if error], [INVALID_CALL])
    problem = errors[again.index(INVALID_CALL)]
    assert isinstance(problem, SynodProblem) and not problem.side_effects_possible, problem

    stored = client.stream(TOPIC, read_after=list(receipts.values()))
    same(
        sorted([(record.value, record.partition, record.offset) async for record in stored]),
        sorted((text, receipt.partition, receipt.offset) for text, receipt in receipts.items()),
    )
