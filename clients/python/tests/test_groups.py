"""How loops and workers end, and what cancellation, threads and blocking code do to their records."""

import asyncio
import json
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from typing import Any
from unittest import IsolatedAsyncioTestCase
from unittest.mock import Mock, patch

from fake_broker import broker, frame, group_records
from websockets.asyncio.server import ServerConnection
from websockets.exceptions import ConnectionClosed

from synod_client import GroupRecord, SynodClient, SynodProblem
from synod_client.connection import Connection


class GroupsTest(IsolatedAsyncioTestCase):
    async def asyncSetUp(self) -> None:
        self.values = ["1"]
        self.confirms_end = True
        self.mode = "queue"
        self.received: list[dict[str, Any]] = []
        self.started = asyncio.Event()
        self.url = await self.enterAsyncContext(broker(self.session))
        self.client = await self.enterAsyncContext(SynodClient(self.url))
        # A test that hangs fails instead.
        self.addCleanup(asyncio.get_running_loop().call_later(30, cancel_all).cancel)

    async def session(self, socket: ServerConnection) -> None:
        self.socket = socket
        await socket.send(frame({"type": "subscribed", "mode": self.mode, "leaseMs": 30_000}))
        if self.mode == "queue":
            await socket.send(group_records(self.values, delivery="D", leaseMs=30_000))
        else:
            assignment = {"partition": 0, "fence": 1, "source": "s", "nextOffset": 0, "attempt": 1}
            await socket.send(frame({"type": "assigned", "partitions": [assignment]}))
            await socket.send(group_records(self.values, fence=1))
        with suppress(ConnectionClosed):
            async for message in socket:
                self.received.append(json.loads(message[4:]))
                # On a slow machine, a job waits for this reply before it starts.
                if "extend" in self.received[-1] and self.mode == "queue":
                    acked = {"type": "acked", "id": self.received[-1]["id"], "lost": [], "leaseMs": 30_000}
                    await socket.send(frame(acked))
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
        self.assertEqual(
            (self.sent("done"), [failed["delayMs"] for [failed] in self.sent("failed")]), ([], [0, 0])
        )
        self.assertEqual(self.sent("type").count("unsubscribe"), 2)

    async def test_a_cancelled_worker_leaves_without_acking_its_handlers(self) -> None:
        worker = asyncio.create_task(self.client.work("t", self.return_when_cancelled, group="g"))
        await self.started.wait()
        worker.cancel()
        await asyncio.wait([worker])
        self.assertTrue(worker.cancelled())
        self.assertEqual(
            (self.sent("done"), self.sent("released"), self.sent("delayMs")), ([], [["0@0"]], [0])
        )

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
        self.assertEqual((self.sent("done"), self.sent("failed")), ([], []))

    async def test_an_exit_fails_its_record_and_lets_the_others_finish(self) -> None:
        self.values = ["1", "2"]

        async def handle(record: GroupRecord) -> None:
            if record.value == 2:
                self.started.set()
                sys.exit(3)
            await self.started.wait()

        with self.assertLogs("synod_client"), self.assertRaises(SystemExit):
            await self.client.work("t", handle, group="g", concurrency=2)
        [[failure]] = self.sent("failed")
        self.assertRegex(failure.pop("reason"), r"^SystemExit: 3 \(at test_groups.py:\d+\)$")
        self.assertEqual(failure, {"record": "0@1"})
        self.assertEqual(self.sent("done"), [["0@0"]])

    async def test_returns_at_the_deadline_although_a_handler_swallows_its_cancellation(self) -> None:
        stop, may_end = asyncio.Event(), asyncio.Event()
        self.addCleanup(may_end.set)

        async def handle(record: GroupRecord) -> None:
            stop.set()
            await self.return_when_cancelled(record)
            await may_end.wait()

        with self.assertLogs("synod_client"), patch("synod_client.groups.worker._CLEANUP_TIMEOUT", 0):
            await self.client.work("t", handle, group="g", stop=stop, stop_timeout=0)
        self.assertEqual(self.sent("released"), [["0@0"]])

    async def test_a_failure_in_an_ordered_batch_does_not_cancel_its_handler(self) -> None:
        self.mode, self.values = "ordered", ["1", "2"]
        stop = asyncio.Event()
        seen = []

        async def handle(records: list[GroupRecord]) -> None:
            stop.set()
            records[0].fail()
            await asyncio.sleep(0)
            seen.append(records[1].lost.is_set())

        await self.client.work_batch("t", handle, group="g", limit=2, stop=stop)
        self.assertEqual((seen, self.sent("positions")), ([True], []))

    async def test_an_ordered_batch_ends_before_an_undecodable_record(self) -> None:
        self.mode, self.values = "ordered", ["1", "1" * 5_000, "3"]
        stop = asyncio.Event()
        with self.assertLogs("synod_client"):
            async for records in self.client.consume_batches("t", group="g", limit=3, stop=stop):
                self.assertEqual([record.value for record in records], [1])
                stop.set()
        self.assertEqual([failed["record"] for [failed] in self.sent("failed")], ["0@1"])

    async def test_handlers_that_wake_up_together_and_block_do_not_starve_the_extensions(self) -> None:
        self.values = ["1"] * 8
        stop, all_started = asyncio.Event(), asyncio.Barrier(8)
        send_now = self.enterContext(
            patch.object(Connection, "send_now", autospec=True, side_effect=Connection.send_now)
        )
        blocked = 0.0
        clock = Mock(monotonic=lambda: time.monotonic() + blocked)
        for module in ("consumer", "link"):
            self.enterContext(patch(f"synod_client.groups.{module}.time", clock))
        extension_counts = []

        async def handle(_: GroupRecord) -> None:
            nonlocal blocked
            await all_started.wait()
            extension_counts.append(sum("extend" in call.args[1] for call in send_now.call_args_list))
            blocked += 4
            stop.set()
            await asyncio.sleep(0)

        await self.client.work("t", handle, group="g", concurrency=8, stop=stop)
        self.assertGreaterEqual(extension_counts[-1], 2)

    async def test_connects_while_all_threads_are_busy_and_takes_an_outcome_from_a_thread(self) -> None:
        asyncio.get_running_loop().set_default_executor(ThreadPoolExecutor(1))
        stop, may_end = asyncio.Event(), threading.Event()
        self.addCleanup(may_end.set)
        busy = asyncio.create_task(asyncio.to_thread(may_end.wait))

        async def handle(record: GroupRecord) -> None:
            stop.set()
            may_end.set()
            await asyncio.to_thread(record.release, delay=2)

        async with SynodClient(self.url.replace("127.0.0.1", "localhost")) as client:
            await client.work("t", handle, group="g", stop=stop)
        await busy
        self.assertEqual((self.sent("done"), self.sent("delayMs")), ([], [2_000]))

    async def test_a_release_can_hold_the_group(self) -> None:
        stop = asyncio.Event()

        async def handle(record: GroupRecord) -> None:
            stop.set()
            record.release(delay=2, hold_group=True)

        async with SynodClient(self.url) as client:
            await client.work("t", handle, group="g", stop=stop)
        self.assertEqual((self.sent("delayMs"), self.sent("holdGroup")), ([2_000], [True]))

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
