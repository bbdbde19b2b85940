import asyncio
from synod_client import NewRecord, SynodClient


async def main():
    async with SynodClient(["http://localhost:8080", "http://localhost:8081"]) as client:
        await client.create_topic("purchases", partitions=3)
        records = [NewRecord.json({"amount": 12}, key="ada"), NewRecord.json({"amount": 30}, key="ada")]
        for receipt in await client.produce("purchases", records):
            print(f"stored at {receipt.partition}@{receipt.offset}")


asyncio.run(main())
