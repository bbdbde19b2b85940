import asyncio
import json
import signal
from pathlib import Path
from synod_client import SynodClient

file = Path("python-totals.json")
parts = json.loads(file.read_text()) if file.exists() else {}


def count(record):
    part = parts.setdefault(f"{record.topic_id}/{record.partition}", {"offset": -1, "totals": {}})
    if record.offset <= part["offset"]:
        if record.source == part["source"]:
            return  # saved before a crash, but not acknowledged
        if record.offset > 0:
            place = f"{record.partition}@{record.offset}"
            raise RuntimeError(f"A seek repeats {place}. Keep {file}, and seek forward to {record.partition}@{part['offset'] + 1}.")
        part["totals"] = {}  # a seek to the beginning: count again
    part["totals"][record.key] = part["totals"].get(record.key, 0) + record.value["amount"]
    part.update(offset=record.offset, source=record.source)
    draft = file.with_suffix(".tmp")
    draft.write_text(json.dumps(parts))
    draft.replace(file)  # to survive a power cut too, use a database transaction
    print(record.key, sum(each["totals"].get(record.key, 0) for each in parts.values()))


async def main():
    stop = asyncio.Event()
    for number in (signal.SIGINT, signal.SIGTERM):
        asyncio.get_running_loop().add_signal_handler(number, stop.set)

    async with SynodClient(["http://localhost:8080", "http://localhost:8081"]) as client:
        async for record in client.consume("purchases", group="totals", member="main", stop=stop):
            count(record)


asyncio.run(main())
