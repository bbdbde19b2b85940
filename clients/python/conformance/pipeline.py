"""Loading data and consuming it in bulk."""

import asyncio
from collections.abc import AsyncIterator, Iterator
from unittest import TestCase

from talk import ask, same

from synod_client import IngestResult, NewRecord, SynodClient, SynodProblem

LOAD_COUNT = 30_000


async def odd_text(client: SynodClient) -> None:
    key, text = "a+b &c%2B", "a\u2028b\u2029c\u0085d\re"
    await client.create_topic("odd", partitions=1)
    receipt = await client.produce_bytes("odd", text.encode(), key=key, content_type="text/plain")
    records = client.stream("odd", start="2001-01-01T00:00:00+02:00", read_after=[receipt])
    same([(record.key, record.value) async for record in records], [(key, text)])


async def page_wait(client: SynodClient) -> None:
    await client.create_topic("waited", partitions=1)
    waiting = asyncio.create_task(client.read_page("waited", wait=60))
    same((await client.read_page("waited", wait=0.3)).records, [])
    await client.produce("waited", [NewRecord.text("late")])
    same((await waiting).records[0].value, "late")


async def batches(client: SynodClient) -> None:
    await client.create_topic("batched", partitions=3)
    await client.produce("batched", [NewRecord.json(value, partition=value % 3) for value in range(100)])
    seen: list[int] = []
    async with client.subscribe_batches("batched", limit=30, wait=600) as full:
        for _ in range(2):
            batch = await anext(full)
            same(len(batch.records), 30)
            seen += [record.value for record in batch.records]
    async with client.subscribe_batches("batched", cursor=batch.cursor) as rest:
        while len(seen) <= 100:
            seen += [record.value for record in (await anext(rest)).records]
            if len(seen) == 100:
                await ask("kill-first")
                await client.produce("batched", [NewRecord.json(100)])
    await ask("start-all")
    same(sorted(seen), list(range(101)))


def _load(first: int = 0, end: int = LOAD_COUNT) -> Iterator[NewRecord]:
    return (NewRecord.json(value, key=f"é{value % 10}") for value in range(first, end))


def _crashing() -> Iterator[NewRecord]:
    yield from _load(end=LOAD_COUNT // 2)
    raise EOFError


async def _killing() -> AsyncIterator[NewRecord]:
    for index, record in enumerate(_load()):
        if index == LOAD_COUNT // 2:
            await ask("kill-first")
        yield record


async def ingest(urls: list[str]) -> None:
    async with SynodClient(urls) as client:
        await client.create_topic("loaded", partitions=3)
        with TestCase().assertRaises(EOFError):
            await client.ingest("loaded", _crashing(), load_id="load")
        result = await client.ingest("loaded", _killing(), load_id="load")
        assert result.stored and result.duplicates and result.stored + result.duplicates == LOAD_COUNT, result
        same(await client.ingest("loaded", _load(), load_id="load"), IngestResult(0, LOAD_COUNT))
        with TestCase().assertRaisesRegex(SynodProblem, "idempotency-key-reused"):
            await client.ingest("loaded", _load(1), load_id="load")
        receipts = await client.produce("loaded", list(_load(LOAD_COUNT, LOAD_COUNT + 10)))
        counts = [0] * 10
        async for record in client.stream("loaded", read_after=receipts):
            index = record.value % 10
            same((record.value, record.partition), (counts[index] * 10 + index, receipts[index].partition))
            counts[index] += 1
        same(counts, [LOAD_COUNT // 10 + 1] * 10)
    await ask("start-all")
