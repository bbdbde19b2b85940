"""How concurrent `produce` calls share requests."""

import asyncio
import json
from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Any
from unittest import IsolatedAsyncioTestCase
from unittest.mock import patch

import httpx
from opentelemetry import trace

from synod_client import NewRecord, NoResponse, Receipt, SynodClient, SynodProblem

Call = asyncio.Task[Sequence[Receipt]]

NO_QUORUM = {"code": "no-quorum", "retryable": True, "sideEffects": "none"}
PARTIAL = {"code": "partial-append", "retryable": True, "sideEffects": "possible"}
INVALID = {"code": "invalid-request", "retryable": False, "sideEffects": "none"}


def receipt(offset: int) -> dict[str, Any]:
    timestamp = "2026-01-31T12:00:00Z"
    return {"topic": "t", "partition": 0, "offset": offset, "timestamp": timestamp, "duplicate": False}


@dataclass
class Attempt:
    """A request that waits for the test to respond."""

    request: httpx.Request
    response: asyncio.Future[httpx.Response] = field(default_factory=asyncio.Future)

    @property
    def records(self) -> Any:
        return json.loads(self.request.content)["records"]

    @property
    def texts(self) -> str:
        return "".join(record["text"] for record in self.records)

    def store(self) -> None:
        results = [receipt(offset) for offset in range(len(self.records))]
        self.response.set_result(httpx.Response(201, json={"results": results}))

    def fail(self, problem: dict[str, Any], **more: Any) -> None:
        self.response.set_result(httpx.Response(503, json={**problem, **more}))

    def lose(self) -> None:
        self.response.set_exception(httpx.ReadError("The connection broke."))


async def offsets(*calls: Call) -> list[list[int | None]]:
    return [[each.offset for each in await asyncio.wait_for(call, 10)] for call in calls]


async def errors(*calls: Call) -> list[Any]:
    return await asyncio.wait_for(asyncio.gather(*calls, return_exceptions=True), 10)


class SharedRequestsTest(IsolatedAsyncioTestCase):
    async def asyncSetUp(self) -> None:
        self.attempts: asyncio.Queue[Attempt] = asyncio.Queue()

        async def respond(request: httpx.Request) -> httpx.Response:
            self.attempts.put_nowait(attempt := Attempt(request))
            return await attempt.response

        self.enterContext(patch("synod_client.brokers.backoff", return_value=0))
        self.enterContext(patch("synod_client.reachability.log"))
        with patch(
            "httpx.AsyncClient", return_value=httpx.AsyncClient(transport=httpx.MockTransport(respond))
        ):
            self.client = await self.enterAsyncContext(SynodClient(["http://one", "http://two"]))

    def start(self, records: str | list[NewRecord], topic: str = "t", **options: Any) -> Call:
        """A string stands for one record per character."""
        if isinstance(records, str):
            records = [NewRecord.text(text) for text in records]
        return asyncio.create_task(self.client.produce(topic, records, **options))

    async def attempt(self) -> Attempt:
        return await asyncio.wait_for(self.attempts.get(), 10)

    async def test_calls_share_a_request_that_is_repeated_unchanged_if_its_response_is_lost(self) -> None:
        calls = self.start("ab"), self.start("c"), self.start("de")
        (first := await self.attempt()).lose()
        (second := await self.attempt()).store()
        self.assertEqual(await offsets(*calls), [[0, 1], [2], [3, 4]])
        self.assertEqual(first.texts, "abcde")
        self.assertEqual(first.request.content, second.request.content)
        self.assertEqual(first.request.headers["idempotency-key"], second.request.headers["idempotency-key"])

    async def test_a_call_does_not_wait_for_an_earlier_response(self) -> None:
        early = self.start("a")
        first = await self.attempt()
        late = self.start("b")
        (second := await self.attempt()).store()
        await offsets(late)
        first.store()
        await offsets(early)
        self.assertNotEqual(
            first.request.headers["idempotency-key"], second.request.headers["idempotency-key"]
        )

    async def test_which_calls_go_alone(self) -> None:
        async def expect_sizes(sizes: list[int], *calls: Call) -> None:
            attempts = [await self.attempt() for _ in sizes]
            self.assertCountEqual([len(attempt.records) for attempt in attempts], sizes)
            for attempt in attempts:
                attempt.store()
            await offsets(*calls)

        own: list[dict[str, Any]] = [{"idempotency_key": "k"}, {"expected_offset": 0}]
        for options in own:
            await expect_sizes([1, 1], self.start("a", **options), self.start("b", **options))
        different: list[dict[str, Any]] = [{"topic": "u"}, {"acks": "all"}, {"timeout": 20}, {"max_tries": 3}]
        for options in different:
            await expect_sizes(
                [1, 2], self.start("a", **options), self.start("b"), self.start("c", **options)
            )
        conditional = [NewRecord.text("b", key="k", expected_key_offset=-1)]
        await expect_sizes(
            [2, 1, 0], self.start("a"), self.start(conditional), self.start(""), self.start("c")
        )
        await expect_sizes(
            [2, 1], self.start("a"), self.start([NewRecord.tombstone(key="k")]), self.start("c")
        )
        await expect_sizes([1_000, 1], self.start("a" * 999), self.start("b"), self.start("c"))
        await expect_sizes([2, 1], *(self.start([NewRecord.text("x" * 90_000)]) for _ in range(3)))

    async def test_a_record_that_cannot_be_encoded_fails_only_its_call(self) -> None:
        good, bad = self.start("a"), self.start([NewRecord.json(float("nan"))])
        (await self.attempt()).store()
        self.assertEqual(await offsets(good), [[0]])
        self.assertIsInstance(bad.exception(), ValueError)

    async def test_after_a_refusal_each_waiting_call_goes_alone(self) -> None:
        good, bad, cancelled = self.start("a"), self.start("b"), self.start("c")
        shared = await self.attempt()
        cancelled.cancel()
        shared.fail(INVALID)
        alone = {attempt.texts: attempt for attempt in [await self.attempt(), await self.attempt()]}
        alone["a"].store()
        alone["b"].fail(INVALID, detail="own")
        self.assertEqual(await offsets(good), [[0]])
        self.assertEqual((await errors(bad))[0].detail, "own")
        self.assertTrue(self.attempts.empty())

    async def test_a_refused_request_is_sent_again_in_halves(self) -> None:
        *good, bad = (self.start(text) for text in "abcd")
        for texts in ("abcd", "ab", "cd", "c", "d"):
            attempt = await self.attempt()
            self.assertEqual(attempt.texts, texts)
            attempt.fail(INVALID) if "d" in texts else attempt.store()
        self.assertEqual(await offsets(*good), [[0], [1], [0]])
        self.assertEqual((await errors(bad))[0].code, "invalid-request")

    async def test_after_an_unknown_outcome_no_call_gets_the_refusal(self) -> None:
        calls = self.start("a"), self.start("b")
        (await self.attempt()).lose()
        (await self.attempt()).fail(INVALID)
        first, second = await errors(*calls)
        self.assertIsNot(first, second)
        for error in (first, second):
            self.assertEqual((error.was_sent, error.__cause__.code), (True, "invalid-request"))

    async def test_a_stored_call_is_never_sent_again_and_an_unstored_one_goes_on_alone(self) -> None:
        healthy, failing = self.start("a", max_tries=2), self.start("b", max_tries=2)
        (await self.attempt()).fail(PARTIAL, results=[receipt(0), {"problem": NO_QUORUM}])
        self.assertEqual(await offsets(healthy), [[0]])
        (alone := await self.attempt()).fail(NO_QUORUM)
        self.assertEqual((alone.texts, (await errors(failing))[0].side_effects_possible), ("b", False))

    async def test_after_an_unknown_outcome_the_request_stays_together(self) -> None:
        calls = self.start("a"), self.start("b")
        (await self.attempt()).lose()
        (await self.attempt()).fail(PARTIAL, results=[receipt(0), {"problem": NO_QUORUM}])
        (await self.attempt()).store()
        self.assertEqual(await offsets(*calls), [[0], [1]])

    async def test_a_partly_stored_call_keeps_the_request_together_and_errors_have_only_their_own_results(
        self,
    ) -> None:
        healthy, *failing = (self.start(texts, max_tries=2) for texts in ("a", "b", "cd"))
        failed = {"problem": NO_QUORUM}
        results = [receipt(0), failed, receipt(1), failed]
        (await self.attempt()).fail(PARTIAL, results=results)
        retry = await self.attempt()
        self.assertFalse(healthy.done())
        retry.fail(PARTIAL, results=results)
        self.assertEqual(await offsets(healthy), [[0]])
        self.assertEqual(
            [
                (each.code, each.side_effects_possible, each.members["results"])
                for each in await errors(*failing)
            ],
            [("no-quorum", True, [failed]), ("partial-append", True, [receipt(1), failed])],
        )

    async def test_the_last_attempt_also_gives_a_stored_call_its_receipts(self) -> None:
        failing, healthy = self.start("a", max_tries=1), self.start("b", max_tries=1)
        (await self.attempt()).fail(PARTIAL, results=[{"problem": NO_QUORUM}, receipt(7)])
        self.assertEqual(await offsets(healthy), [[7]])
        self.assertIsInstance(failing.exception(), SynodProblem)

    async def test_a_response_without_the_right_receipts_fails_each_call_with_an_error_of_its_own(
        self,
    ) -> None:
        for response, expected in (
            (httpx.Response(201, json={"results": [receipt(0)] * 2}), NoResponse),
            (httpx.Response(201, json={"results": [receipt(0)] * 4}), NoResponse),
            (httpx.Response(503, json={**PARTIAL, "results": [receipt(0)] * 2}), SynodProblem),
            (httpx.Response(200, text="<html>"), ValueError),
        ):
            calls = self.start("a", max_tries=1), self.start("bc", max_tries=1)
            (await self.attempt()).response.set_result(response)
            first, second = await errors(*calls)
            self.assertIsInstance(first, expected)
            self.assertIsInstance(second, expected)
            self.assertIsNot(first, second)

    async def test_a_call_that_is_cancelled_before_the_request_closes_is_left_out(self) -> None:
        cancelled = self.start("a")
        await asyncio.sleep(0)
        cancelled.cancel()
        other = self.start("b")
        (attempt := await self.attempt()).store()
        self.assertEqual((attempt.texts, await offsets(other)), ("b", [[0]]))

    async def test_a_cancelled_call_ends_at_once_and_the_next_one_begins_at_another_broker(self) -> None:
        cancelled, other = self.start("a"), self.start("b")
        shared = await self.attempt()
        cancelled.cancel()
        self.assertIsInstance((await errors(cancelled))[0], asyncio.CancelledError)
        later = self.start("c")
        (attempt := await self.attempt()).store()
        shared.store()
        self.assertEqual(await offsets(other, later), [[1], [0]])
        self.assertEqual((shared.request.url.host, attempt.request.url.host), ("one", "two"))

    async def test_a_request_without_calls_is_not_retried(self) -> None:
        before = asyncio.all_tasks()
        calls = self.start("a"), self.start("b")
        attempt = await self.attempt()
        for call in calls:
            call.cancel()
        await errors(*calls)
        attempt.lose()
        if rest := asyncio.all_tasks() - before:
            await asyncio.wait(rest, timeout=10)
        self.assertTrue(self.attempts.empty())

    async def test_closing_the_client_fails_all_calls_and_leaves_no_task(self) -> None:
        before = asyncio.all_tasks()
        sent = self.start("a"), self.start("b")
        attempt = await self.attempt()
        unsent = self.start("c")
        await asyncio.sleep(0)
        await self.client.close()
        # A real transport breaks its connections when it is closed.
        attempt.lose()
        self.assertEqual([error.was_sent for error in await errors(*sent, unsent)], [True, True, False])
        self.assertEqual(asyncio.all_tasks(), before)

    async def test_each_record_has_the_trace_of_its_call(self) -> None:
        def traced(trace_id: int, records: str | list[NewRecord]) -> Call:
            with trace.use_span(trace.NonRecordingSpan(trace.SpanContext(trace_id, 1, is_remote=False))):
                return self.start(records)

        own = NewRecord.text("d", headers={"Traceparent": "own"})
        calls = traced(1, "a"), self.start("b"), traced(2, [NewRecord.text("c", headers={"x": "y"}), own])
        attempts = {attempt.texts: attempt for attempt in [await self.attempt(), await self.attempt()]}
        first, second = ({"traceparent": f"00-{trace_id:032x}-{1:016x}-00"} for trace_id in (1, 2))
        self.assertEqual(
            [record["headers"] for record in attempts["acd"].records],
            [first, {"x": "y", **second}, {"Traceparent": "own"}],
        )
        self.assertEqual(attempts["b"].records, [{"text": "b"}])
        self.assertNotIn("traceparent", attempts["b"].request.headers)
        for attempt in attempts.values():
            attempt.store()
        await offsets(*calls)
