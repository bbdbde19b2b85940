"""Keys and headers that are not UTF-8, with each partitioner."""

from talk import same

from synod_client import NewRecord, SynodClient

KEYS = [bytes([0xFF - index]) * (index + 1) for index in range(12)]
HEADERS: dict[str, str | bytes] = {"__TypeId__": "é", "rawID": b"\xff\0"}


async def binary_keys(client: SynodClient) -> None:
    for partitioner in ("crc32", "murmur2"):
        topic = f"_{partitioner}"
        await client.create_topic(topic, partitions=3, config={"partitioner": partitioner})
        await client.ingest(
            topic, [NewRecord.tombstone(key=key, headers=HEADERS) for key in KEYS], load_id="load"
        )
        chosen = {key: await client.produce_bytes(topic, key, key=key, headers=HEADERS) for key in KEYS}
        async with client.subscribe(topic) as records:
            for _ in range(2 * len(KEYS)):
                record = await anext(records)
                same((record.partition, record.headers), (chosen[record.key_bytes or b""].partition, HEADERS))
