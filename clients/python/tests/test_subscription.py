"""Session failures that a real broker does not produce."""

import asyncio
from contextlib import suppress
from unittest import IsolatedAsyncioTestCase

from fake_broker import broker, frame, text_record
from websockets.asyncio.server import ServerConnection
from websockets.http11 import Request

from synod_client import Record, Subscription, SynodClient, SynodError

SOON = 4.0
"""Seconds; less than any timeout of the client."""


class SubscriptionTest(IsolatedAsyncioTestCase):
    async def test_goes_on_after_a_message_that_is_too_short_for_a_frame(self) -> None:
        messages = [b"?", text_record(0, "first")]

        async def session(socket: ServerConnection) -> None:
            await socket.send(messages.pop(0))
            await socket.wait_closed()

        async with broker(session) as url, SynodClient(url) as client, client.subscribe("t") as records:
            async with asyncio.timeout(SOON):
                self.assertEqual((await anext(records)).value, "first")

    async def test_reads_across_gaps_and_frames_without_records(self) -> None:
        async def session(socket: ServerConnection) -> None:
            await socket.send(frame({"type": "records", "records": [], "cursor": "before"}))
            await socket.send(text_record(3, "first"))
            await socket.send(text_record(7, "second"))
            await socket.wait_closed()

        async with (
            broker(session) as url,
            SynodClient(url) as client,
            client.subscribe_batches("t", limit=1, wait=0) as batches,
            asyncio.timeout(SOON),
        ):
            for offset in (3, 7):
                self.assertEqual([each.offset for each in (await anext(batches)).records], [offset])

    async def test_ends_with_the_place_of_a_record_that_python_does_not_take(self) -> None:
        async def session(socket: ServerConnection) -> None:
            await socket.send(text_record(0, "first"))
            await socket.send(text_record(1, "second", "+010000-01-01T04:59:59.000Z"))
            await socket.wait_closed()

        async with broker(session) as url, SynodClient(url) as client, client.subscribe("t") as records:
            async with asyncio.timeout(SOON):
                self.assertEqual((await anext(records)).value, "first")
                with self.assertRaisesRegex(SynodError, "Record 1 of partition 0"):
                    await anext(records)

    async def test_a_consumer_that_never_waits_for_long_gets_to_a_broker_that_is_slow_to_greet(self) -> None:
        async def greet(socket: ServerConnection, _: Request) -> None:
            await asyncio.sleep(0.3)

        async def session(socket: ServerConnection) -> None:
            await socket.send(text_record(0, "first"))
            await socket.wait_closed()

        async with (
            broker(session, greet) as url,
            SynodClient(url) as client,
            client.subscribe("t") as records,
        ):
            async with asyncio.timeout(SOON):
                while not records.positions:
                    with suppress(TimeoutError):
                        async with asyncio.timeout(0.05):
                            await anext(records)

    async def test_cancelling_the_wait_for_a_batch_loses_no_records(self) -> None:
        was_cancelled = asyncio.Event()

        async def session(socket: ServerConnection) -> None:
            await socket.send(text_record(0, "first"))
            await was_cancelled.wait()
            await socket.send(text_record(1, "second"))
            await socket.wait_closed()

        async with (
            broker(session) as url,
            SynodClient(url) as client,
            client.subscribe_batches("t", limit=2, wait=60) as batches,
        ):
            with self.assertRaises(TimeoutError):
                await asyncio.wait_for(anext(batches), 0.3)
            was_cancelled.set()
            batch = await anext(batches)
            self.assertEqual([record.value for record in batch.records], ["first", "second"])
            self.assertEqual(batch.cursor, "after 1")

    async def test_one_that_never_began_has_the_positions_that_it_was_given(self) -> None:
        async with SynodClient("http://127.0.0.1:1") as client:
            self.assertEqual(client.subscribe("t", start={0: 17, 1: 12}).positions, {0: 17, 1: 12})

    async def test_close_ends_a_loop_that_waits_for_a_connection(self) -> None:
        is_asked = asyncio.Event()

        async def mute(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            is_asked.set()
            await reader.read()
            writer.close()

        async with await asyncio.start_server(mute, "127.0.0.1", 0) as server:
            port = server.sockets[0].getsockname()[1]
            async with SynodClient(f"http://127.0.0.1:{port}") as client:
                records = client.subscribe("t")
                async with asyncio.timeout(SOON), asyncio.TaskGroup() as tasks:
                    reading = tasks.create_task(_read(records))
                    await is_asked.wait()
                    await records.close()
                self.assertEqual(reading.result(), [])


async def _read(records: Subscription) -> list[Record]:
    return [record async for record in records]
