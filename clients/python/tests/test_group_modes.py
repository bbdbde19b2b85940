"""The rules of both modes and of outputs, without sockets and in virtual time."""

import asyncio
from collections.abc import Mapping
from typing import Any
from unittest import IsolatedAsyncioTestCase, TestCase

from fake_broker import group_records

from synod_client import GroupRecord, Receipt, SynodProblem
from synod_client.frames import OtherFrame, decode_frame
from synod_client.groups.lease import Lease, Output
from synod_client.groups.ordered import OrderedMode
from synod_client.groups.output import produce_once
from synod_client.groups.queue import QueueMode

CLAIM = {"partition": 0, "fence": 1}


def take(mode: OrderedMode | QueueMode) -> Lease:
    lease = mode.take()
    assert lease is not None
    return lease


class OrderedTest(TestCase):
    def setUp(self) -> None:
        self.sent: list[Mapping[str, Any]] = []
        self.mode = OrderedMode(self.sent.append)
        self.assign(fence=1, count=3)
        self.first = take(self.mode)

    def assign(self, fence: int, count: int, source: str = "s") -> None:
        assignment = {"partition": 0, "fence": fence, "source": source, "nextOffset": 0}
        self.mode.on_frame(OtherFrame("assigned", {"partitions": [assignment]}), 0)
        self.mode.on_frame(decode_frame(group_records(["1"] * count, fence=fence, source=source)), 0)

    def finish(self, lease: Lease) -> None:
        lease.complete()
        self.mode.finish(lease)

    def test_commits_and_skips_what_it_did_without_a_connection(self) -> None:
        self.mode.on_disconnected(15)
        self.finish(self.first)
        self.assertFalse(self.mode.is_flushed())
        self.assign(fence=2, count=2)
        self.assertEqual(self.sent, [{"type": "ack", "positions": [{**CLAIM, "fence": 2, "nextOffset": 1}]}])
        self.assertEqual(take(self.mode).id, "0@1")

    def test_commits_nothing_after_a_seek_and_waits_for_the_old_handler(self) -> None:
        self.mode.on_disconnected(15)
        self.assign(fence=2, count=2, source="other")
        self.assertTrue(self.first.lost.is_set())
        self.first.settle("done")
        self.assertIsNone(self.mode.take())
        self.finish(self.first)
        self.assertEqual((take(self.mode).id, self.sent), ("0@0", []))

    def test_does_not_ack_a_handler_that_returns_after_its_lease(self) -> None:
        self.mode.on_disconnected(15)
        self.mode.tick(14.9)
        self.assertFalse(self.first.lost.is_set())
        self.mode.tick(15)
        self.finish(self.first)
        self.assign(fence=2, count=2)
        self.assertEqual((take(self.mode).id, self.sent), ("0@0", []))

    def test_a_revocation_can_be_cancelled_only_before_the_release(self) -> None:
        revoking = OtherFrame("revoking", {"partitions": [CLAIM]})
        self.mode.on_frame(revoking, 0)
        self.assign(fence=1, count=0)
        self.finish(self.first)
        second = take(self.mode)
        self.mode.on_frame(revoking, 0)
        self.finish(second)
        self.assign(fence=1, count=4)
        self.assertIsNone(self.mode.take())
        self.assertEqual([frame["type"] for frame in self.sent], ["ack", "ack", "release"])

    def test_a_release_after_an_output_ends_the_fence(self) -> None:
        self.first.outputs["out"] = Output(b"a", "stored")
        GroupRecord.of_lease(self.first).release()
        self.finish(self.first)
        self.assertEqual(self.sent, [{"type": "release", "partitions": [CLAIM]}])
        self.assertIsNone(self.mode.take())

    def test_bounds_a_failure_and_drops_the_records_behind_it(self) -> None:
        GroupRecord.of_lease(self.first).fail(delay=float("inf"), reason="\ud800" + "ü" * 300)
        self.finish(self.first)
        failed = {"record": "0@0", "fence": 1, "delayMs": 43_200_000, "reason": "?" + "ü" * 99}
        self.assertEqual(self.sent, [{"type": "ack", "failed": [failed]}])
        self.assertIsNone(self.mode.take())

    def test_grants_no_credit_while_the_buffer_is_full(self) -> None:
        self.mode.on_disconnected(15)
        self.assign(fence=2, count=2_000)
        self.assertEqual(self.mode.credit_for(1), 0)
        self.finish(self.first)
        self.assertEqual(self.mode.credit_for(1), 50)


class QueueTest(IsolatedAsyncioTestCase):
    def setUp(self) -> None:
        self.sent: list[Mapping[str, Any]] = []
        self.mode = QueueMode(self.sent.append)
        self.mode.on_frame(decode_frame(group_records(["1", "2"], delivery="D", leaseMs=30_000)), 0)
        self.first, self.second = (GroupRecord.of_lease(take(self.mode)) for _ in range(2))

    def test_repeats_only_unconfirmed_acks(self) -> None:
        self.first.done()
        self.second.done()
        self.mode.on_frame(OtherFrame("acked", {"id": self.sent[0]["id"], "lost": []}), 0)
        self.mode.on_frame(OtherFrame("subscribed", {}), 0)
        self.assertEqual([ack["done"] for ack in self.sent], [["0@0"], ["0@1"], ["0@1"]])

    def test_counts_an_extension_from_its_request(self) -> None:
        self.mode.tick(10)
        acked = {"id": self.sent[0]["id"], "lost": ["0@1"], "leaseMs": 30_000}
        self.mode.on_frame(OtherFrame("acked", acked), 15)
        self.mode.tick(38)
        self.assertEqual((self.first.lost.is_set(), self.second.lost.is_set()), (False, True))
        self.mode.tick(39)
        self.assertTrue(self.first.lost.is_set())

    async def test_refuses_every_output_that_a_broker_could_drop(self) -> None:
        async def produce(topic: str, payload: str) -> None:
            await produce_once(self.first, topic, payload, 1, lambda _: asyncio.sleep(0, []))

        running = asyncio.create_task(produce("out", "a"))
        await asyncio.sleep(0)
        self.assertRaisesRegex(RuntimeError, "not stored yet", self.first.done)
        running.cancel()
        await asyncio.wait([running])
        with self.assertRaisesRegex(RuntimeError, "already has an output"):
            await produce("out", "b")
        await produce("out", "a")
        with self.assertRaisesRegex(RuntimeError, "already has an output"):
            await produce("out", "a")
        self.first.done()
        with self.assertRaisesRegex(RuntimeError, "already finished"):
            await produce("other", "a")

    async def test_a_reused_key_is_a_duplicate_but_hides_no_other_failure(self) -> None:
        results = [{"problem": {"code": "idempotency-key-reused", "partition": 2}}]

        async def send(_: Mapping[str, str]) -> list[Receipt]:
            raise SynodProblem({"code": "partial-append", "results": results})

        [receipt] = await produce_once(self.first, "out", "a", 1, send)
        self.assertEqual((receipt.partition, receipt.duplicate), (2, True))
        results.append({"problem": {"code": "no-quorum"}})
        with self.assertRaises(SynodProblem):
            await produce_once(self.second, "out", "a", 2, send)
