"""A minimal fake broker."""

import asyncio
import json
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager, suppress
from typing import Any

from websockets.asyncio.server import ServerConnection, serve
from websockets.http11 import Request

from synod_client.frames import SUBPROTOCOL


@asynccontextmanager
async def broker(
    session: Callable[[ServerConnection], Awaitable[None]],
    greet: Callable[[ServerConnection, Request], Awaitable[None]] | None = None,
) -> AsyncIterator[str]:
    """Yields its URL. Calls `greet` before each handshake, then `session`, and closes the socket afterwards."""
    protocols: Any = [SUBPROTOCOL]
    async with serve(session, "127.0.0.1", 0, subprotocols=protocols, process_request=greet) as server:
        port = next(iter(server.sockets)).getsockname()[1]
        yield f"http://127.0.0.1:{port}"


def text_record(offset: int, text: str, timestamp: str = "2026-01-31T12:00:00Z") -> bytes:
    """A frame with one record of partition 0."""
    place = {"topic": "t", "partition": 0, "offset": offset, "timestamp": timestamp}
    record = {**place, "form": "text", "size": len(text)}
    return frame({"type": "records", "records": [record], "cursor": f"after {offset}"}) + text.encode()


def group_records(values: list[str], attempt: int = 1, **members: Any) -> bytes:
    """A frame with the first records of partition 0. Each value is a JSON text."""
    common = {
        "topic": "t",
        "partition": 0,
        "timestamp": "2026-01-31T12:00:00Z",
        "form": "json",
        "attempt": attempt,
    }
    records = [{**common, "offset": offset, "size": len(value)} for offset, value in enumerate(values)]
    return frame({"type": "records", "records": records, "source": "s", **members}) + "".join(values).encode()


def frame(header: dict[str, Any]) -> bytes:
    encoded = json.dumps(header).encode()
    return len(encoded).to_bytes(4, "big") + encoded


@asynccontextmanager
async def answering() -> AsyncIterator[str]:
    """Yields its URL. Responds with the number of connections so far. Streams stay empty."""
    count = 0

    async def handle(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        nonlocal count
        count += 1
        with suppress(asyncio.IncompleteReadError, ConnectionError):
            while request := await reader.readuntil(b"\r\n\r\n"):
                writer.write(b"HTTP/1.1 200 OK\r\ncontent-length: 3\r\n\r\n")
                if b"/stream" not in request:
                    writer.write(f"{count:3}".encode())
        writer.close()

    async with await asyncio.start_server(handle, "127.0.0.1", 0) as server:
        yield f"http://127.0.0.1:{server.sockets[0].getsockname()[1]}"
