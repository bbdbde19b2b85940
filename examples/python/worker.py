import asyncio
import signal
from synod_client import NewRecord, SynodClient


async def main():
    stop = asyncio.Event()
    for number in (signal.SIGINT, signal.SIGTERM):  # finishes the records in progress
        asyncio.get_running_loop().add_signal_handler(number, stop.set)

    async with SynodClient(["http://localhost:8080", "http://localhost:8081"]) as client:
        await client.create_topic("invoices")

        async def bill(record):
            invoice = f"{record.key} owes {record.value['amount']}"
            # Stored once, even if the record comes twice.
            await client.produce("invoices", [NewRecord.text(invoice)], from_record=record)
            print(invoice)

        await client.work(
            "purchases", bill, group="billing", mode="queue", concurrency=8, stop=stop, stop_timeout=25
        )


asyncio.run(main())
