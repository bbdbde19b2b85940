"""The rules of both modes, of outputs and of reasons, without sockets and in virtual time."""

import asyncio
import math
from collections.abc import Mapping
from typing import Any
from unittest import IsolatedAsyncioTestCase, TestCase

from fake_broker import group_records

from synod_client import GroupRecord, PermanentFailure, Receipt, SynodProblem
from synod_client.frames import OtherFrame, decode_frame
from synod_client.groups.failure import is_permanent, reason_for
from synod_client.groups.lease import Lease, Outcome
from synod_client.groups.mode import Intake, Mode
from synod_client.groups.ordered import OrderedMode
from synod_client.groups.output import produce_once
from synod_client.groups.queue import QueueMode
from synod_client.groups.warnings import Warnings

CLAIM = {"partition": 0, "fence": 1}


class FakeLink:
    lease = 30.0
    time_limit = float("inf")
    is_subscribed = is_current = True

    def __init__(self) -> None:
        self.sent: list[Mapping[str, Any]] = []

    def send(self, frame: Mapping[str, Any]) -> None:
        self.sent.append(frame)

    def drop(self) -> None:
        self.is_subscribed = self.is_current = False


def take(mode: Mode) -> GroupRecord:
    def settle(lease: Lease, outcome: Outcome) -> None:
        if lease.settle(outcome):
            mode.report([lease], 0)

    [lease] = mode.take(math.inf)
    lease.has_begun = True
    return GroupRecord.of_lease(lease, "g", "id", settle)


class OrderedTest(TestCase):
    def setUp(self) -> None:
        self.link = FakeLink()
        self.sent = self.link.sent
        self.mode = OrderedMode(self.link, Warnings("t", "g"), Intake())
        self.assign(fence=1, count=3)
        self.first = take(self.mode)

    def assign(self, fence: int, count: int, **changes: Any) -> None:
        assignment = {"partition": 0, "fence": fence, "source": "s", "nextOffset": 0, "attempt": 1, **changes}
        self.mode.on_frame(OtherFrame("assigned", {"partitions": [assignment]}), 0)
        self.mode.on_frame(
            decode_frame(group_records(["1"] * count, fence=fence, source=assignment["source"])), 0
        )

    def finish(self, record: GroupRecord) -> None:
        record.done()
        self.mode.finish([record._lease])

    def test_commits_and_skips_what_it_did_without_a_connection(self) -> None:
        self.mode.on_disconnected(0)
        self.finish(self.first)
        self.assertFalse(self.mode.is_flushed)
        self.assign(fence=2, count=2)
        self.assertEqual(self.sent, [{"type": "ack", "positions": [{**CLAIM, "fence": 2, "nextOffset": 1}]}])
        self.assertEqual(take(self.mode).offset, 1)

    def test_commits_nothing_after_a_seek_and_waits_for_the_old_handler(self) -> None:
        self.mode.on_disconnected(0)
        with self.assertLogs("synod_client") as logs:
            self.assign(fence=2, count=2, source="other")
        self.assertIn("record 0@0 of 't': a seek", logs.output[0])
        self.assertFalse(self.mode.take(math.inf))
        self.finish(self.first)
        self.assertEqual((take(self.mode).offset, self.sent), (0, []))

    def test_loses_a_partition_only_after_a_broker_has_answered(self) -> None:
        self.mode.on_frame(OtherFrame("revoked", {"partitions": [CLAIM], "reason": "unconfirmed"}), 0)
        self.mode.on_disconnected(0)
        self.mode.tick(1_000)
        self.link.is_current = True
        self.mode.tick(1_000)
        self.mode.on_current(1_000)
        self.mode.tick(1_004.9)
        self.assertFalse(self.first.lost.is_set())
        with self.assertLogs("synod_client"):
            self.mode.tick(1_005)
        self.assertTrue(self.first.lost.is_set())

    def test_repeats_a_failure_until_the_broker_has_counted_it(self) -> None:
        self.first.fail()
        self.mode.finish([self.first._lease])
        for fence, attempt in ((2, 1), (3, 2)):
            self.mode.on_disconnected(0)
            self.assign(fence, count=1, attempt=attempt)
        self.assertEqual([ack["failed"][0]["fence"] for ack in self.sent], [1, 2])
        self.assertEqual(take(self.mode).fence, 3)

    def test_a_revocation_can_be_cancelled_only_before_the_release(self) -> None:
        revoking = OtherFrame("revoking", {"partitions": [CLAIM]})
        self.mode.on_frame(revoking, 0)
        self.assign(fence=1, count=0)
        self.finish(self.first)
        second = take(self.mode)
        self.mode.on_frame(revoking, 0)
        self.finish(second)
        self.assign(fence=1, count=4)
        self.assertFalse(self.mode.take(math.inf))
        self.assertEqual([frame["type"] for frame in self.sent], ["ack", "ack", "release"])

    def test_bounds_a_failure_and_drops_the_records_behind_it(self) -> None:
        self.first.fail(delay=math.inf, reason="\ud800" + "ü" * 300)
        self.finish(self.first)
        failed = {"record": "0@0", "fence": 1, "delayMs": 43_200_000, "reason": "?" + "ü" * 99}
        self.assertEqual(self.sent, [{"type": "ack", "failed": [failed]}])
        self.assertFalse(self.mode.take(math.inf))

    def test_pauses_a_full_buffer_only_for_a_partition_that_has_nothing(self) -> None:
        self.mode.on_disconnected(0)
        self.assign(fence=2, count=2_001)
        self.assertEqual((self.mode.credit_for(1), self.sent), (0, []))
        self.assign(fence=1, count=0, partition=1)
        self.assertEqual([self.mode.credit_for(1), self.mode.credit_for(1)], [50, 50])
        self.finish(self.first)
        for _ in range(2_000):
            self.finish(take(self.mode))
        self.assertEqual([frame["partitions"] for frame in self.sent if frame["type"] == "pause"], [[0], []])


class QueueTest(IsolatedAsyncioTestCase):
    def setUp(self) -> None:
        link = FakeLink()
        self.sent = link.sent
        self.mode = QueueMode(link, Warnings("t", "g"), Intake())
        self.deliver("D", attempt=1)
        self.first, self.second = take(self.mode), take(self.mode)

    def deliver(self, token: str, attempt: int) -> None:
        self.mode.on_frame(
            decode_frame(group_records(["1", "2"], attempt, delivery=token, leaseMs=30_000)), 0
        )

    def confirm(self, index: int, *lost: str) -> None:
        self.mode.on_frame(OtherFrame("acked", {"id": self.sent[index]["id"], "lost": lost}), 0)

    def test_repeats_unconfirmed_acks_and_grants_no_credit_before_their_reply(self) -> None:
        self.first.done()
        self.second.done()
        self.confirm(0)
        self.mode.on_frame(OtherFrame("subscribed", {}), 0)
        self.mode.on_current(0)
        self.assertEqual([ack["done"] for ack in self.sent], [["0@0"], ["0@1"], ["0@1"]])
        self.assertEqual(self.mode.credit_for(2), 0)
        self.confirm(2)
        self.assertEqual(self.mode.credit_for(2), 2)

    def test_extends_without_replies_and_loses_only_what_a_broker_names(self) -> None:
        for now in (9, 10, 19, 1_000):
            self.mode.tick(now)
        self.assertEqual([ack["extend"] for ack in self.sent], [True, True])
        with self.assertLogs("synod_client"):
            self.confirm(0, "0@1")
        self.assertEqual((self.first.lost.is_set(), self.second.lost.is_set()), (False, True))

    def test_does_not_start_a_record_again_that_runs_or_is_done(self) -> None:
        self.first.done()
        self.deliver("E", attempt=2)
        self.assertFalse(self.mode.take(math.inf))
        self.second.done()
        with self.assertNoLogs("synod_client"):
            self.confirm(0, "0@0")
        acks = [(ack["delivery"], *ack["done"]) for ack in self.sent]
        self.assertEqual(acks, [("D", "0@0"), ("E", "0@0"), ("E", "0@1")])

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


class ReasonTest(TestCase):
    def test_follows_what_a_traceback_would_show_even_in_a_cycle(self) -> None:
        outer, inner = KeyError("name"), OSError("two\nlines")
        outer.__context__, inner.__cause__ = inner, outer
        self.assertEqual(reason_for(outer), "KeyError: 'name' <- OSError: two lines")
        outer.__suppress_context__ = True
        self.assertEqual(reason_for(outer), "KeyError: 'name'")

    def test_names_the_place_of_an_error_that_cannot_be_printed(self) -> None:
        class Unprintable(Exception):
            def __str__(self) -> str:
                raise ValueError

        try:
            raise Unprintable
        except Unprintable as error:
            self.assertRegex(reason_for(error), r"^Unprintable: at test_names.* \(test_group_modes.py:\d+\)$")

    def test_a_group_of_errors_is_permanent_only_if_all_of_them_are(self) -> None:
        self.assertTrue(is_permanent(ExceptionGroup("", [PermanentFailure()])))
        self.assertFalse(is_permanent(ExceptionGroup("", [PermanentFailure(), OSError()])))
