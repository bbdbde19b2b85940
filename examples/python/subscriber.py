import asyncio
from synod_client import SynodClient


async def main():
    async with SynodClient(["http://localhost:8080", "http://localhost:8081"]) as client:
        async with client.subscribe("purchases") as records:
            async for record in records:
                print(record.key, record.value["amount"])


asyncio.run(main())
