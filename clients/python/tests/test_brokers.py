"""How requests are sent."""

import asyncio
from unittest import IsolatedAsyncioTestCase

import httpx
from fake_broker import answering

from synod_client import SynodClient
from synod_client.brokers import Brokers


class BrokersTest(IsolatedAsyncioTestCase):
    async def test_the_query_of_a_path_is_sent(self) -> None:
        asked: list[httpx.URL] = []

        def answer(request: httpx.Request) -> httpx.Response:
            asked.append(request.url)
            return httpx.Response(200)

        async with httpx.AsyncClient(transport=httpx.MockTransport(answer)) as http:
            brokers = Brokers("http://broker", http, try_timeout=1)
            await brokers.request("GET", "/v1/topics?limit=1", timeout=1)
            await brokers.request("GET", "/v1/topics", query={"limit": 2, "after": None}, timeout=1)
        self.assertEqual(asked, ["http://broker/v1/topics?limit=1", "http://broker/v1/topics?limit=2"])

    async def test_a_header_beyond_ascii_is_sent_as_utf_8(self) -> None:
        sent: list[bytes] = []

        def answer(request: httpx.Request) -> httpx.Response:
            sent.extend(value for name, value in request.headers.raw if name == b"record-header-who")
            return httpx.Response(200)

        async with httpx.AsyncClient(transport=httpx.MockTransport(answer)) as http:
            await Brokers("http://broker", http, try_timeout=1).request(
                "POST", "/", headers={"record-header-who": "é日本"}, timeout=1
            )
        self.assertEqual(sent, ["é日本".encode()])

    async def test_calls_that_fail_together_all_go_on_at_the_next_broker(self) -> None:
        both = asyncio.Barrier(2)

        async def answer(request: httpx.Request) -> httpx.Response:
            if request.url.host == "down":
                await both.wait()
                raise httpx.ConnectError("Connection failed.")
            return httpx.Response(200)

        async with httpx.AsyncClient(transport=httpx.MockTransport(answer)) as http:
            brokers = Brokers(["http://down", "http://up"], http, try_timeout=1)
            calls = [brokers.request("GET", "/", timeout=5, max_tries=2) for _ in range(2)]
            async with asyncio.timeout(4):
                answers = await asyncio.gather(*calls)
        self.assertEqual([answer.status_code for answer in answers], [200, 200])

    async def test_a_broker_that_is_asked_to_wait_has_that_time_besides_its_own(self) -> None:
        async def answer(request: httpx.Request) -> httpx.Response:
            await asyncio.sleep(0.05)
            return httpx.Response(200)

        async with httpx.AsyncClient(transport=httpx.MockTransport(answer)) as http:
            brokers = Brokers("http://broker", http, try_timeout=0.01)
            for wait in ("20s", "9000ms", "1m"):
                await brokers.request("GET", f"/v1/topics/t/records?wait={wait}", timeout=10, max_tries=1)

    async def test_a_call_after_one_that_was_cancelled_begins_at_the_next_broker(self) -> None:
        async def answer(request: httpx.Request) -> httpx.Response:
            if request.url.host == "paused":
                await asyncio.Event().wait()
            return httpx.Response(200)

        async with httpx.AsyncClient(transport=httpx.MockTransport(answer)) as http:
            brokers = Brokers(["http://paused", "http://up"], http, try_timeout=10)
            with self.assertRaises(TimeoutError):
                async with asyncio.timeout(0.01):
                    await brokers.request("GET", "/", timeout=30)
            async with asyncio.timeout(1):
                self.assertEqual((await brokers.request("GET", "/", timeout=30)).status_code, 200)

    async def test_calls_that_were_cancelled_take_no_room(self) -> None:
        async with answering() as url, SynodClient(url) as client:
            calls = [asyncio.create_task(client.get("/")) for _ in range(300)]
            await asyncio.sleep(0)
            for call in calls:
                call.cancel()
            await asyncio.wait(calls)
            self.assertGreater(await client.get("/", timeout=20), 0)

    async def test_connections_of_cancelled_calls_are_used_again(self) -> None:
        async with answering() as url, SynodClient(url) as client:
            for turns in range(50):
                call = asyncio.create_task(client.get("/"))
                for _ in range(turns):
                    await asyncio.sleep(0)
                call.cancel()
                await client.get("/")
            self.assertLess(await client.get("/"), 5)

    async def test_streams_take_no_room(self) -> None:
        async with answering() as url, SynodClient(url) as client:
            streams = [asyncio.create_task(_read(client)) for _ in range(100)]
            await asyncio.sleep(0)
            self.assertGreater(await client.get("/", timeout=20), 0)
            for stream in streams:
                stream.cancel()
            await asyncio.wait(streams)


async def _read(client: SynodClient) -> None:
    async for _ in client.stream("t"):
        pass
