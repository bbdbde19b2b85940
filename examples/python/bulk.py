import asyncio
from synod_client import NewRecord, SynodClient


async def main():
    async with SynodClient(["http://localhost:8080", "http://localhost:8081"]) as client:
        await client.create_topic("integers")
        records = (NewRecord.json(n) for n in range(1, 10_001))  # or any (async) iterable
        await client.ingest("integers", records, load_id="first-10000")

        total = 0
        async with client.subscribe_batches("integers", limit=500, wait=0.2) as batches:
            async for batch in batches:
                total += sum(record.value for record in batch.records)
                print("sum", total)  # resume here with cursor=batch.cursor


asyncio.run(main())
