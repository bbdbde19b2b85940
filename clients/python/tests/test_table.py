"""A real broker cannot be made to trim ahead of a table on demand."""

import asyncio
import json
from typing import Any
from unittest import IsolatedAsyncioTestCase

from fake_broker import broker, frame
from websockets.asyncio.server import ServerConnection
from websockets.http11 import Request

from synod_client import SynodClient


class TableTest(IsolatedAsyncioTestCase):
    async def test_loads_all_pages_and_loads_again_after_a_trim(self) -> None:
        async def greet(socket: ServerConnection, request: Request) -> Any:
            if "/values" not in request.path:
                return None
            is_first = "pageToken" not in request.path and not has_trimmed.is_set()
            place = {"topic": "t", "partition": 0, "offset": 0, "timestamp": "2026-01-31T12:00:00Z"}
            page = {"records": [{**place, "key": "a" if is_first else "b", "text": ""}], "cursor": "c"}
            return socket.respond(200, json.dumps({**page, "nextPageToken": "more"} if is_first else page))

        async def session(socket: ServerConnection) -> None:
            if not has_trimmed.is_set():
                has_trimmed.set()
                await socket.send(frame({"type": "reset", "lost": 1}))
            else:
                has_resumed.set()
            await socket.wait_closed()

        has_trimmed, has_resumed = asyncio.Event(), asyncio.Event()
        changes: asyncio.Queue[object] = asyncio.Queue()
        async with (
            broker(session, greet) as url,
            SynodClient(url) as client,
            client.table("t", on_change=lambda *change: changes.put_nowait(change)) as table,
            asyncio.timeout(30),
        ):
            self.assertEqual(await changes.get(), ("a", None))
            self.assertEqual(list(table), ["b"])
            await has_resumed.wait()
