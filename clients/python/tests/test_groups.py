"""How loops and workers end, and what cancellation does to their records."""

import asyncio
import json
from contextlib import suppress
from typing import Any
from unittest import IsolatedAsyncioTestCase
from unittest.mock import patch

from fake_broker import broker, frame, group_records
from websockets.asyncio.server import ServerConnection
from websockets.exceptions import ConnectionClosed

from synod_client import GroupRecord, SynodClient, SynodProblem


class GroupsTest(IsolatedAsyncioTestCase):
    async def asyncSetUp(self) -> None:
        self.values = ["1"]
        self.confirms_end = True
        self.received: list[dict[str, Any]] = []
        self.started = asyncio.Event()
        url = await self.enterAsyncContext(broker(self.session))
        self.client = await self.enterAsyncContext(SynodClient(url))
        # A test that hangs fails instead.
        self.addCleanup(asyncio.get_running_loop().call_later(30, cancel_all).cancel)

    async def session(self, socket: ServerConnection) -> None:
        self.socket = socket
        await socket.send(frame({"type": "subscribed", "mode": "queue", "leaseMs": 30_000}))
        await socket.send(group_records(self.values, delivery="D", leaseMs=30_000))
        with suppress(ConnectionClosed):
            async for message in socket:
                self.received.append(json.loads(message[4:]))
                if self.received[-1]["type"] == "unsubscribe" and self.confirms_end:
                    await socket.send(frame({"type": "end"}))

    def sent(self, name: str) -> list[Any]:
        return [each[name] for each in self.received if name in each]

    async def return_when_cancelled(self, _: GroupRecord) -> None:
        self.started.set()
        with suppress(asyncio.CancelledError):
            await asyncio.Future()

    async def test_closing_the_client_waits_for_the_acks_before_a_break(self) -> None:
        self.values = ["1", "2"]
        async for record in self.client.consume("t", group="g"):
            record.done()
            break
        await self.client.close()
        self.assertEqual((self.sent("done"), self.sent("released")), ([["0@0"]], [["0@1"]]))

    async def test_a_second_loop_does_not_ack_the_record_that_ended_the_first(self) -> None:
        records = self.client.consume("t", group="g")
        for _ in range(2):
            with suppress(KeyError):
                async for _record in records:
                    raise KeyError
            await self.socket.wait_closed()
        self.assertEqual((self.sent("done"), self.sent("rest")), ([], []))
        self.assertEqual(self.sent("type").count("unsubscribe"), 2)

    async def test_a_cancelled_worker_leaves_without_acking_its_handlers(self) -> None:
        worker = asyncio.create_task(self.client.work("t", self.return_when_cancelled, group="g"))
        await self.started.wait()
        worker.cancel()
        await asyncio.wait([worker])
        self.assertTrue(worker.cancelled())
        self.assertEqual((self.sent("done"), self.sent("rest")), ([], ["released"]))

    async def test_a_final_error_cancels_the_handlers(self) -> None:
        worker = asyncio.create_task(self.client.work("t", self.return_when_cancelled, group="g"))
        await self.started.wait()
        await self.socket.send(frame({"type": "error", "problem": {"code": "topic-deleted", "status": 410}}))
        with self.assertRaisesRegex(SynodProblem, "topic-deleted"):
            await worker

    async def test_an_undecodable_record_and_a_stray_cancellation_are_failures(self) -> None:
        self.values = ["1" * 5_000, "1", "2"]
        stop = asyncio.Event()

        async def handle(record: GroupRecord) -> None:
            if record.value == 1:
                raise asyncio.CancelledError
            stop.set()

        with self.assertLogs("synod_client"):
            await self.client.work("t", handle, group="g", stop=stop)
        self.assertEqual([failed["record"] for [failed] in self.sent("failed")], ["0@0", "0@1"])
        self.assertEqual(self.sent("done"), [["0@2"]])

    async def test_a_plain_function_stops_the_worker_and_fails_no_record(self) -> None:
        with self.assertRaisesRegex(TypeError, "async def"):
            await self.client.work("t", repr, group="g")  # type: ignore[arg-type]
        self.assertNotIn("ack", self.sent("type"))

    async def test_warns_if_the_last_acks_are_not_confirmed(self) -> None:
        self.confirms_end = False
        with (
            patch("synod_client.groups.consumer._CLOSE_TIMEOUT", 0.01),
            self.assertLogs("synod_client") as logs,
        ):
            async with self.client.consume("t", group="g") as records:
                async for _ in records:
                    break
        self.assertIn("may be delivered again", logs.output[0])


def cancel_all() -> None:
    for task in asyncio.all_tasks():
        task.cancel()
