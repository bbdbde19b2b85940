import asyncio
from synod_client import NewRecord, SynodClient


async def main():
    async with SynodClient(["http://localhost:8080", "http://localhost:8081"]) as client:
        await client.create_topic("reminders")

        receipt = await client.produce_later("reminders", NewRecord.text("your tea is ready"), delay=2)
        print(f"due at {receipt.at}")  # the cluster keeps the record until then, even if this program ends

        stop = asyncio.Event()

        async def remind(reminder):
            print(reminder.value)
            stop.set()

        await client.work("reminders", remind, group="mailer", stop=stop)


asyncio.run(main())
