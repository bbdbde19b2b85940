"""Tokens and the shared socket, with a real broker. test/clients/recipes.ts runs it."""

import asyncio
from typing import Any
from unittest import IsolatedAsyncioTestCase

import httpx

from synod_client import Credit, NewRecord, Subscription, SynodClient, SynodProblem
from synod_client.testing import start_cluster


class TokensTest(IsolatedAsyncioTestCase):
    async def asyncSetUp(self) -> None:
        [self.url] = self.enterContext(start_cluster(1)).urls
        self.http = await self.enterAsyncContext(httpx.AsyncClient(base_url=self.url, timeout=60))
        secret = (await self.create_key("admin"))["secret"]
        self.http.headers["authorization"] = f"Bearer {secret}"
        self.admin = await self.enterAsyncContext(SynodClient(self.url, api_key=secret))
        self.key = await self.create_key("read:*")
        self.grants, self.subject, self.calls = ["read:a"], "ada", 0
        self.faults: list[str] = []
        self.client = await self.enterAsyncContext(SynodClient(self.url, token=self.token))
        self.sockets = self.client._brokers.access.sockets

    async def create_key(self, grant: str) -> Any:
        return (await self.http.post("/v1/api-keys", json={"name": "k", "grants": [grant]})).json()

    async def token(self) -> str:
        self.calls += 1
        if self.faults:
            return self.faults.pop()
        async with SynodClient(self.url, api_key=self.key["secret"]) as backend:
            return (await backend.create_token(grants=self.grants, subject=self.subject)).token

    async def all_get(self, feeds: list[Subscription], text: str) -> None:
        await self.admin.produce("a", [NewRecord.text(text)])
        records = await asyncio.gather(*(anext(feed) for feed in feeds))
        self.assertEqual({record.value for record in records}, {text})

    async def test_feeds_share_a_socket_and_outlast_their_tokens(self) -> None:
        async with asyncio.timeout(120):
            for topic in "abc":
                await self.admin.create_topic(topic, partitions=1)
            abandoned, *feeds = (self.client.subscribe("a", credit=Credit(1)) for _ in range(8))
            await self.all_get([abandoned, *feeds], "first")
            [socket] = self.sockets
            await self.check_grants()
            await self.all_get(feeds, "unharmed")
            self.assertEqual(self.sockets, {socket})

            self.subject = "bob"
            await self.client.renew_token()
            self.assertNotIn(socket, self.sockets)
            await self.all_get(feeds, "another subject")

            old, self.key = self.key, await self.create_key("read:*")
            self.faults, self.calls = ["garbage", "an error page"], 0
            with self.assertLogs("synod_client", "WARNING"):
                await self.http.delete(f"/v1/api-keys/{old['id']}")
                await self.all_get(feeds, "another key")
            self.assertEqual((self.calls, len(self.sockets)), (3, 1))
            for feed in feeds:
                await feed.close()
            self.assertEqual(self.sockets, set())

    async def check_grants(self) -> None:
        await self.admin.produce("b", [NewRecord.text("granted")])
        with self.assertRaisesRegex(SynodProblem, "forbidden"):
            await anext(self.client.subscribe("b"))
        self.assertEqual(self.calls, 2)
        self.grants.append("read:b")
        self.faults = ["garbage"]
        async with self.client.subscribe("b") as granted:
            self.assertEqual((await anext(granted)).value, "granted")
        self.grants.append("read:c")
        await asyncio.gather(*(self.client.read_page("c") for _ in range(5)))
        self.assertEqual(self.calls, 5)
