"""Reads that end: at `until`, and at a closed topic."""

from talk import same

from synod_client import NewRecord, Selection, SynodClient, SynodProblem


async def ends(client: SynodClient) -> None:
    two = [NewRecord.tombstone(key="k")] * 2
    await client.create_topic("ends", partitions=1)
    await client.produce("ends", two)
    first = await client.read_page("ends", until="latest", limit=1)
    until = first.until or ""
    await client.produce("ends", two)
    page = await client.read_page("ends", cursor=first.cursor, until=until)
    same((len(page.records), page.end), (1, "until"))
    same([each.offset async for each in client.stream("ends", until=until)], [0, 1])
    same([each.offset async for each in client.subscribe("ends", until=until)], [0, 1])
    same([len(each.records) async for each in client.subscribe_batches("ends", until=until)], [2])
    await client.create_topic("ended", partitions=2, config={"closed": True})
    same((await client.read_page("ended")).end, "closed")
    same([each async for each in client.subscribe("ended")], [])
    same([each async for each in client.subscribe_batches("ended")], [])
    await _short_streams(client)


async def _short_streams(client: SynodClient) -> None:
    await client.create_topic("ends-answers", partitions=1, config={"keyIndex": True})
    writer = client.writer("ends-answers", "a")
    for number in range(1_500):
        writer.write(NewRecord.json(number))
    await writer.close()
    reader = client.subscribe("ends-answers", selection=Selection(key="a"), until="tombstone")
    records = [each async for each in reader]
    same([each.value for each in records], list(range(1_500)))
    same([each.value for each in records if "synod-first" in each.headers], [0])
    await client.values("ends-answers").delete("b")
    stopped = client.writer("ends-answers", "b")
    stopped.write(NewRecord.text("late"))
    await stopped.signal.wait()
    try:
        await stopped.close()
    except SynodProblem as problem:
        same(problem.code, "key-changed")
    else:
        raise AssertionError("A stopped writer has closed without an error.")
