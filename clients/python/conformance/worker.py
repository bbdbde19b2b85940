"""The worker that the runner controls in the group cases. See "The worker" in clients/CONFORMANCE.md."""

import asyncio
import sys
import traceback
import uuid
from collections import defaultdict
from typing import Any

from synod_client import GroupRecord, NewRecord, SynodClient, SynodProblem


def say(line: str) -> None:
    print(line, flush=True)


class Worker:
    def __init__(self, client: SynodClient) -> None:
        self._client = client
        self._stop = asyncio.Event()
        self._commands: defaultdict[str, asyncio.Queue[str]] = defaultdict(asyncio.Queue)

    async def read_commands(self) -> None:
        reader = asyncio.StreamReader()
        await asyncio.get_running_loop().connect_read_pipe(
            lambda: asyncio.StreamReaderProtocol(reader), sys.stdin
        )
        async for line in reader:
            match line.decode().split():
                case ["stop"]:
                    self._stop.set()
                case [command, record_id]:
                    self._commands[record_id].put_nowait(command)

    async def run(self, topic: str, mode: str, style: str, member: str | None = None) -> None:
        options: dict[str, Any] = {"group": "g", "mode": mode, "member": member, "stop": self._stop}
        if style == "work":
            await self._client.work(topic, self._handle, concurrency=4, **options)
        elif style == "loop":
            async for record in self._client.consume(topic, **options):
                await self._handle(record)
        else:
            handlers = set()
            async for record in self._client.consume(topic, ack="manual", **options):
                handlers.add(asyncio.create_task(self._handle(record)))

    async def _handle(self, record: GroupRecord) -> None:
        record_id = f"{record.partition}@{record.offset}"
        watcher = asyncio.create_task(report_loss(record, record_id))
        say(f"start {record_id} {record.attempt}")
        obeying = asyncio.create_task(self._obey(record, record_id))
        try:
            await asyncio.shield(obeying)
        except asyncio.CancelledError:
            # The cases need a handler that outlives its lease.
            await obeying
        finally:
            watcher.cancel()

    async def _obey(self, record: GroupRecord, record_id: str) -> None:
        while (command := await self._commands[record_id].get()) == "produce":
            say(f"output {record_id} {await self._produce(record, record_id)}")
        match command:
            case "throw":
                raise RuntimeError("boom")
            case "done":
                record.done()
            case "fail":
                record.fail(delay=0, reason="boom")
            case "release":
                record.release()

    async def _produce(self, record: GroupRecord, key: str) -> str:
        output = NewRecord.text(str(uuid.uuid4()), key=key)
        try:
            [receipt] = await self._client.produce(f"{record.topic}-out", [output], from_record=record)
        except Exception:
            traceback.print_exc()
            return "refused"
        return "duplicate" if receipt.duplicate else "stored"


async def report_loss(record: GroupRecord, record_id: str) -> None:
    await record.lost.wait()
    say(f"lost {record_id}")


async def main(urls: str, *arguments: str) -> None:
    client = SynodClient(urls.split(","))
    worker = Worker(client)
    reading = asyncio.create_task(worker.read_commands())
    try:
        async with client:
            await worker.run(*arguments)
        say("end")
    except Exception as error:
        traceback.print_exc()
        say(f"end {error.code if isinstance(error, SynodProblem) else 'error'}")
    reading.cancel()


asyncio.run(main(*sys.argv[1:]))
