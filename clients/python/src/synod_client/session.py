"""One WebSocket with one subscription."""

import asyncio
from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import dataclass
from typing import Any

from websockets.asyncio.client import ClientConnection, connect
from websockets.exceptions import ConnectionClosed, InvalidHandshake, InvalidStatus, WebSocketException

from .frames import SUBPROTOCOL, OtherFrame, RecordsFrame, decode_frame, encode_frame
from .problem import NoAnswer, SynodError, SynodProblem, problem_of
from .reachability import reason_of

_SID = "a"
_OPEN_TIMEOUT = 5.0
_PING_INTERVAL = 20.0
_MESSAGE_BYTES_MAX = 64 * 1024 * 1024


@dataclass(frozen=True, slots=True)
class Credit:
    """Limits how much brokers may send ahead of the consumer, and thus what the client buffers."""

    records: int = 2_000
    bytes: int = 2 * 1024 * 1024
    """Counts keys and values. A larger record is sent alone."""


class Session:
    """
    One socket and its buffered records, bounded by the credit. A task opens it and reads continuously. So
    pings are answered even for a slow consumer, and a consumer with short timeouts still gets connected.
    """

    def __init__(
        self,
        url: str,
        subscribe: Mapping[str, Any],
        credit: Credit,
        on_subscribed: Callable[[Mapping[str, Any]], None],
    ) -> None:
        """Starts to connect. Errors are reported by `next`."""
        granted = {"records": credit.records, "bytes": credit.bytes}
        self._url = url
        self._subscribe = encode_frame(
            {"type": "subscribe", "id": _SID, "sid": _SID, "credit": granted, **subscribe}
        )
        self._credit = credit
        self._on_subscribed = on_subscribed
        self._socket: ClientConnection | None = None
        # Bounded by the credit, since nothing but frames of records and one error is put into it.
        self._waiting: asyncio.Queue[RecordsFrame | SynodError] = asyncio.Queue()
        self._taken_records = 0
        self._taken_bytes = 0
        self._reader = asyncio.create_task(self._read())

    async def next(self) -> RecordsFrame:
        """Returns the next frame of records. Buffered frames come before the error that ended the session."""
        frame = await self._waiting.get()
        if isinstance(frame, SynodError):
            self._waiting.put_nowait(frame)
            raise frame
        return frame

    async def grant(self, records: int, size: int) -> None:
        """Allows the broker to send this many more records and bytes."""
        await self._send({"type": "credit", "sid": _SID, "records": records, "bytes": size})

    async def done(self, size: int) -> None:
        """Returns the credit of a consumed record. Credit is sent once half of it has been consumed."""
        self._taken_records += 1
        self._taken_bytes += size
        if self._taken_records * 2 < self._credit.records and self._taken_bytes * 2 < self._credit.bytes:
            return
        records, size = self._taken_records, self._taken_bytes
        self._taken_records = self._taken_bytes = 0
        await self.grant(records, size)

    async def close(self) -> None:
        self._reader.cancel()
        self._waiting.put_nowait(NoAnswer("The session was closed.", was_sent=True))
        if self._socket is not None:
            await self._socket.close()

    async def _send(self, frame: Mapping[str, Any]) -> None:
        # A closed connection is reported by `next`, after the buffered frames.
        if self._socket is not None:
            with suppress(ConnectionClosed):
                await self._socket.send(encode_frame(frame))

    async def _read(self) -> None:
        """Always queues the error that ended the session, or the consumer would wait forever."""
        try:
            self._socket = await _connect(self._url)
            end = await self._take_frames(self._socket)
        except SynodError as error:
            end = error
        except Exception as error:
            # A malformed frame comes from a proxy or a faulty broker.
            end = NoAnswer(f"Malformed frame: {error!r}", was_sent=True)
        self._waiting.put_nowait(end)

    async def _take_frames(self, socket: ClientConnection) -> SynodError:
        """Until something ends the session."""
        with suppress(ConnectionClosed):
            await socket.send(self._subscribe)
            async for message in socket:
                if isinstance(message, str):
                    raise TypeError("Unexpected text message.")
                frame = decode_frame(message)
                if isinstance(frame, RecordsFrame):
                    self._waiting.put_nowait(frame)
                elif (end := self._on(frame)) is not None:
                    return end
        return _end_of(socket)

    def _on(self, frame: OtherFrame) -> SynodError | None:
        """Returns the error with which this frame ends the session, if any."""
        match frame.type:
            case "subscribed":
                self._on_subscribed(frame.members)
            case "goaway":
                return NoAnswer("The broker stops.", was_sent=True)
            case "error":
                return SynodProblem(frame.members["problem"])
            case "reset":
                return _trimmed(frame.members["lost"])
        return None


async def _connect(url: str) -> ClientConnection:
    """Raises SynodProblem if the handshake is rejected, and NoAnswer if there is no response."""
    try:
        return await connect(
            url.replace("http", "ws", 1) + "/v1/ws",
            subprotocols=[SUBPROTOCOL],  # type: ignore[list-item]
            open_timeout=_OPEN_TIMEOUT,
            ping_interval=_PING_INTERVAL,
            ping_timeout=_PING_INTERVAL,
            close_timeout=1,
            max_size=_MESSAGE_BYTES_MAX,
            compression=None,
        )
    except InvalidStatus as refusal:
        raise problem_of(refusal.response.status_code, bytes(refusal.response.body or b""), url) from refusal
    except (OSError, InvalidHandshake, WebSocketException, TimeoutError) as cause:
        raise NoAnswer(f"{url} cannot be reached: {reason_of(cause)}.", was_sent=False) from cause
    except Exception as cause:
        # Not transient: for example, a proxy that needs a missing library.
        raise SynodError(f"{url} cannot be reached: {cause!r}") from cause


def _end_of(socket: ClientConnection) -> SynodError:
    code, reason = socket.close_code, socket.close_reason
    sentence = f"The session ended with {code} {reason}".strip() + "."
    # These close codes mean that reconnecting will not help.
    if code is not None and 4500 <= code <= 4599:
        return SynodError(sentence)
    return NoAnswer(sentence, was_sent=True)


def _trimmed(lost_count: int) -> SynodProblem:
    return SynodProblem(
        {
            "code": "offset-trimmed",
            "status": 410,
            "title": "The records are no longer there",
            "detail": f"{lost_count} records that come next are trimmed.",
            "hint": "Subscribe again from the earliest record.",
            "retryable": False,
            "sideEffects": "none",
            "lost": lost_count,
        }
    )
