"""Selections, latest values, tables and patterns."""

import asyncio
from collections.abc import Awaitable, Callable, Iterable

import httpx
from talk import ask, same

from synod_client import NewRecord, PatternSubscription, Record, Selection, SynodClient, SynodProblem

BINARY = b"\xff/"


def offsets(records: Iterable[Record]) -> list[int]:
    return [record.offset for record in records]


async def loses(write: Awaitable[object]) -> None:
    try:
        await write
    except SynodProblem as problem:
        return same(problem.code, "key-changed")
    raise AssertionError("The write was stored although its condition does not hold.")


async def until(holds: Callable[[], bool]) -> None:
    async with asyncio.timeout(60):
        while not holds():  # noqa: ASYNC110
            await asyncio.sleep(0.02)


async def keys(client: SynodClient) -> None:
    await client.create_topic("kept", partitions=1, config={"cleanup": "compact", "compactWithinMs": 1000})
    values = client.values("kept")
    await values.put(BINARY, {"n": 0})
    first = await values.put("ada", {"n": 1}, if_absent=True)
    await loses(values.put("ada", {}, if_absent=True))
    second = await values.put("ada", {"n": 2}, if_match=first.etag)
    await loses(values.put("ada", {}, if_match=first.etag))
    await loses(values.delete("ada", if_match=first.etag))
    latest = await values.get("ada", linearizable=True)
    same(latest and (latest.value, latest.offset, latest.etag), ({"n": 2}, 2, second.etag))
    same(await values.get(".."), None)
    batch = [NewRecord.json({"n": 3}, key="b +", expected_key_offset=-1), NewRecord.json({"n": 4}, key="bob")]
    await client.produce("kept", batch)
    await loses(client.produce("kept", batch))

    async with asyncio.timeout(60):
        while offsets((await client.read_page("kept")).records) != [0, 2, 3, 4]:  # noqa: ASYNC110
            await asyncio.sleep(0.1)
    some = Selection(key=[BINARY, "ada", "bob"])
    page = await client.read_page("kept", selection=some, order="newest", limit=2)
    older = await client.read_page("kept", selection=some, order="newest", cursor=page.cursor)
    same(offsets([*page.records, *older.records]), [4, 2, 0])
    same([each.offset async for each in client.stream("kept", selection=Selection(key_prefix="b +"))], [3])
    async with client.subscribe("kept", selection=Selection(key_prefix="b", filter="n>3")) as records:
        same((await anext(records)).offset, 4)
    async with client.subscribe_batches("kept", selection=some, limit=3, wait=60) as batches:
        same(offsets((await anext(batches)).records), [0, 2, 4])
    async with client.consume("kept", group="g", selection=Selection(key="bob")) as members:
        same((await anext(aiter(members))).offset, 4)


async def read(batches: PatternSubscription, *places: str) -> str:
    """Expects these records in any order, and returns the cursor after them."""
    seen: list[str] = []
    while len(seen) < len(places):
        batch = await anext(batches)
        seen += (f"{record.topic}@{record.offset}" for record in batch.records)
    same(sorted(seen), list(places))
    return batch.cursor


async def table(urls: list[str]) -> None:
    changes: list[str] = []

    def on_change(key: str | bytes, record: Record | None) -> None:
        changes.append(f"{key!s}={record.value if record else ''}")

    async with SynodClient(urls) as client:

        async def fill(topic: str, *names: str) -> None:
            await client.create_topic(topic, partitions=1, config={"keyIndex": True})
            await client.produce(topic, [NewRecord.text("old", key=name) for name in names])

        await fill("live-a", "k1", "k2", "k3", "other")
        values = client.values("live-a")
        async with client.table("live-a", key_prefix="k", on_change=on_change) as live:
            same(sorted(live), ["k1", "k2", "k3"])
            async with client.subscribe_pattern("live-*", start="-1", wait=0) as batches:
                await read(batches, "live-a@3")
                await values.delete("k1")
                await until(lambda: changes == ["k1="])
                await client.erase("live-a", ["k2"])
                await ask("kill-first")
                await values.put("k4", "new")
                await until(lambda: changes == ["k1=", "k2=", "k4=new"])
                same({key: record.value for key, record in live.items()}, {"k3": "old", "k4": "new"})
                await ask("start-all")
                await fill("live-b", "x", "y")
                cursor = await read(batches, "live-a@4", "live-a@5", "live-b@0", "live-b@1")

            async with httpx.AsyncClient() as http:
                (await http.delete(f"{urls[1]}/v1/topics/live-a")).raise_for_status()
            try:
                await until(lambda: not live)
                raise AssertionError("The table of a deleted topic can be read.")
            except SynodProblem as problem:
                same(problem.code, "topic-deleted")
        await fill("live-a", "again")
        await fill("live-b", "z")
        async with client.subscribe_pattern("live-*", cursor=cursor, wait=0) as batches:
            await read(batches, "live-a@0", "live-b@2")
