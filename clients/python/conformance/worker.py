"""The worker that the runner controls in the group cases. See "The worker" in clients/CONFORMANCE.md."""

import asyncio
import logging
import os
import sys
import time
import traceback
import uuid
from contextlib import suppress
from typing import Any, NoReturn

from synod_client import GroupRecord, NewRecord, PermanentFailure, SynodClient, SynodProblem


def say(line: str) -> None:
    print(line, flush=True)


class SayWarnings(logging.Handler):
    def emit(self, record: logging.LogRecord) -> None:
        say(f"warning {record.getMessage()}")


class BoomError(Exception):
    pass


def throw(kind: str | None) -> NoReturn:
    match kind:
        case "permanent":
            raise PermanentFailure("boom")
        case "cause":
            raise RuntimeError(f"outer {'x' * 300}") from OSError("boom")
        case "several":
            raise ExceptionGroup("two errors", [RuntimeError("boom"), RuntimeError("bang")])
        case "empty":
            raise BoomError
        case "odd":
            raise BaseException({"what": "boom"})
        case "null":
            nothing: Any = None
            nothing.boom()
    raise RuntimeError("boom")


def id_of(record: GroupRecord) -> str:
    return f"{record.partition}@{record.offset}"


class Worker:
    def __init__(self, client: SynodClient) -> None:
        self._client = client
        self._stop = asyncio.Event()
        self._commands: dict[str, asyncio.Queue[list[str]]] = {}
        """Those of the latest handler of each record."""
        self._tasks: list[asyncio.Task[None]] = []

    async def run(self, topic: str, mode: str, style: str, member: str | None = None) -> None:
        self._tasks.append(asyncio.create_task(self._read_commands()))
        client = self._client
        options: dict[str, Any] = {"group": "g", "mode": mode, "member": member, "start": os.getenv("FROM")}
        options |= {"stop": self._stop, "stop_timeout": seconds_of(os.getenv("STOP_MS"))}
        concurrency = int(os.getenv("CONCURRENCY", "4"))
        if style == "work":
            await client.work(topic, self._handle, concurrency=concurrency, **options)
        elif style == "work-batch":
            await client.work_batch(topic, self._handle, concurrency=concurrency, limit=5, wait=1, **options)
        elif style == "loop":
            async for record in client.consume(topic, **options):
                await self._handle(record)
        elif style == "loop-batch":
            async for batch in client.consume_batches(topic, limit=5, wait=1, **options):
                await self._handle(batch)
        else:
            async for record in client.consume(topic, ack="manual", **options):
                self._tasks.append(asyncio.create_task(self._handle(record)))

    async def _read_commands(self) -> None:
        reader = asyncio.StreamReader()
        await asyncio.get_running_loop().connect_read_pipe(
            lambda: asyncio.StreamReaderProtocol(reader), sys.stdin
        )
        async for line in reader:
            words = line.decode().split()
            if words == ["stop"]:
                self._stop.set()
            elif words[1] in self._commands:
                self._commands[words[1]].put_nowait(words)

    async def _handle(self, given: GroupRecord | list[GroupRecord]) -> None:
        records = {id_of(each): each for each in (given if isinstance(given, list) else [given])}
        commands: asyncio.Queue[list[str]] = asyncio.Queue()
        for record_id, record in records.items():
            self._commands[record_id] = commands
            self._tasks.append(asyncio.create_task(report_loss(record)))
        block(os.getenv("BLOCK_MS"))
        if isinstance(given, list):
            say(f"batch {' '.join(f'{id_of(each)}:{each.attempt}' for each in given)}")
        else:
            say(f"start {id_of(given)} {given.attempt}")
        while True:
            # The cases need a handler that outlives its lease.
            with suppress(asyncio.CancelledError):
                command, record_id, *rest = await commands.get()
                if command == "return":
                    return
                if command == "transact":
                    done = [each for each in records.values() if each.offset >= records[record_id].offset]
                    say(f"output {record_id} {await self._transact(done)}")
                    continue
                await self._obey(command, records[record_id], *rest)
                if command not in ("block", "produce") and not isinstance(given, list):
                    return

    async def _obey(self, command: str, record: GroupRecord, argument: str | None = None) -> None:
        match command:
            case "throw":
                throw(argument)
            case "report":
                try:
                    throw(argument)
                except Exception as error:
                    record.fail(error)
            case "block":
                block(argument)
            case "produce":
                say(f"output {id_of(record)} {await self._produce(record)}")
            case "done":
                record.done()
            case "release":
                record.release(delay=seconds_of(argument))
            case _:
                record.fail(reason="boom", delay=seconds_of(argument) or 0, park=command == "park")

    async def _produce(self, record: GroupRecord) -> str:
        output = NewRecord.text(str(uuid.uuid4()), key=id_of(record))
        try:
            [receipt] = await self._client.produce(f"{record.topic}-out", [output], from_record=record)
        except Exception:
            traceback.print_exc()
            return "refused"
        return "duplicate" if receipt.duplicate else "stored"

    async def _transact(self, done: list[GroupRecord]) -> str:
        outputs = [(f"{each.topic}-out", NewRecord.text(str(uuid.uuid4()), key=id_of(each))) for each in done]
        try:
            await self._client.transact(outputs, done=done)
        except Exception as error:
            traceback.print_exc()
            return error.code if isinstance(error, SynodProblem) else "refused"
        return "stored"


def seconds_of(ms: str | None) -> float | None:
    return None if ms is None else float(ms) / 1_000


def block(ms: str | None) -> None:
    time.sleep(seconds_of(ms) or 0)


async def report_loss(record: GroupRecord) -> None:
    await record.lost.wait()
    say(f"lost {id_of(record)}")


async def main(urls: str, *arguments: str) -> None:
    logging.getLogger("synod_client").addHandler(SayWarnings())
    try:
        async with SynodClient(urls.split(",")) as client:
            await Worker(client).run(*arguments)
        say("end")
    except Exception as error:
        traceback.print_exc()
        say(f"end {error.code if isinstance(error, SynodProblem) else 'error'}")
    # asyncio.run would wait for the handlers that ignore their cancellation.
    os._exit(0)


asyncio.run(main(*sys.argv[1:]))
