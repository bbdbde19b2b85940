"""Reads that end: at `until`, and at a closed topic."""

from talk import same

from synod_client import NewRecord, SynodClient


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
