"""Lets the subscriptions of a client share few sockets. See "One socket" in clients/DESIGN.md."""

import asyncio
import itertools
from collections.abc import Callable, Mapping
from typing import Any, Protocol

from .access import Access
from .connection import Connection
from .frames import OtherFrame, RecordsFrame
from .liveness import Liveness
from .problem import NoResponse, SynodError, SynodProblem

_SUBSCRIPTIONS_MAX = 64
"""The most subscriptions that one socket can carry."""
_INVALID_FRAME = (400, 413, 422)
"""The statuses with which a broker refuses a frame that is malformed or too large."""


class Listener(Protocol):
    def on_frame(self, frame: RecordsFrame | OtherFrame) -> None:
        """A SynodError that it raises ends only its own subscription."""

    def on_end(self, error: SynodError) -> None:
        """Called once. No frames follow."""


class SharedSocket:
    """
    A task opens the socket and reads continuously. So a slow consumer holds up neither pings nor other subscriptions, and
    a consumer with short timeouts still gets connected.
    """

    def __init__(self, broker: Liveness, access: Access, on_closed: Callable[["SharedSocket"], None]) -> None:
        self.url = broker.url
        self._on_closed = on_closed
        self._listeners: dict[str, Listener] = {}
        """By subscription id (sid). A sid is never reused, and also serves as the id of the subscription's requests."""
        self._starts: dict[str, asyncio.Task[None]] = {}
        self._sids = map(str, itertools.count(1))
        self._latest_sid = ""
        """The subscription whose first frame the broker has read last."""
        self._connection: Connection | None = None
        self._opened = asyncio.Event()
        self._is_reading = True
        self._reader = asyncio.create_task(self._read(broker, access))

    @property
    def has_room(self) -> bool:
        return self._is_reading and len(self._listeners) < _SUBSCRIPTIONS_MAX

    def add(self, listener: Listener, start: Mapping[str, Any], needs_new_token: bool) -> str:
        """Returns the sid. With `needs_new_token`, the socket gets the client's current token before the frame `start`."""
        sid = next(self._sids)
        self._listeners[sid] = listener
        self._starts[sid] = asyncio.create_task(self._start(sid, start, needs_new_token))
        return sid

    def send(self, sid: str, frame: Mapping[str, Any]) -> None:
        if self._connection is not None and sid in self._listeners:
            self._connection.send_now({**frame, "sid": sid})

    async def leave(self, sid: str, error: SynodError) -> None:
        """Ends the subscription. The last one waits until the socket is closed."""
        self._unsubscribe(sid, error)
        if not self._listeners:
            await asyncio.wait((self._reader,))

    async def _start(self, sid: str, start: Mapping[str, Any], needs_new_token: bool) -> None:
        await self._opened.wait()
        assert self._connection is not None
        try:
            if needs_new_token:
                await self._connection.refresh()
            # An invalid frame closes the whole socket, with an error that has no sid. The pong shows who sent it.
            if self._latest_sid:
                self._connection.send_now({"type": "ping", "id": sid})
            else:
                self._latest_sid = sid
            self.send(sid, {"id": sid, **start})
        except SynodError as error:
            self._remove(sid, error)
        except TypeError as cause:
            self._remove(sid, SynodError(f"An argument of the subscription cannot be sent: {cause}."))

    async def _read(self, broker: Liveness, access: Access) -> None:
        try:
            connection = self._connection = await Connection.open(broker, access)
            self._opened.set()
            async with connection.reading():
                while True:
                    self._route(await connection.receive(is_shared=True))
        except SynodError as error:
            self._is_reading = False
            for sid in list(self._listeners):
                self._remove(sid, error)
        finally:
            self._is_reading = False
            if self._connection is not None:
                await self._connection.socket.close()

    def _route(self, frame: RecordsFrame | OtherFrame) -> None:
        sid = frame.members.get("sid", frame.members.get("id"))
        match frame:
            case OtherFrame("pong", {"id": latest}):
                self._latest_sid = latest
            case OtherFrame("error", members):
                self._on_error(sid, SynodProblem(members["problem"]))
            case _:
                # A frame that names no subscription goes to all.
                for each in list(self._listeners) if sid is None else [sid]:
                    self._pass_on(each, frame)

    def _pass_on(self, sid: str, frame: RecordsFrame | OtherFrame) -> None:
        try:
            if listener := self._listeners.get(sid):
                listener.on_frame(frame)
        except SynodError as error:
            self._unsubscribe(sid, error)

    def _on_error(self, sid: str | None, problem: SynodProblem) -> None:
        if sid is not None:
            self._remove(sid, problem)
        elif problem.status in _INVALID_FRAME:
            self._is_reading = False
            self._remove(self._latest_sid, problem)
            raise NoResponse("The broker closed the socket because of another subscription.", was_sent=True)
        else:
            raise problem

    def _unsubscribe(self, sid: str, error: SynodError) -> None:
        self.send(sid, {"type": "unsubscribe", "id": sid})
        self._remove(sid, error)

    def _remove(self, sid: str, error: SynodError) -> None:
        if (listener := self._listeners.pop(sid, None)) is None:
            return
        self._starts.pop(sid).cancel()
        listener.on_end(error)
        if not self._listeners:
            self._on_closed(self)
            if self._is_reading:
                self._reader.cancel()


class SharedSockets:
    def __init__(self, access: Access) -> None:
        self._access = access
        self._sockets: list[SharedSocket] = []

    def with_room(self, broker: Liveness, is_pinned: bool) -> SharedSocket:
        """A socket at any broker, or with `is_pinned` only at this one. If there is none, it opens one at this broker."""
        for socket in self._sockets:
            if socket.has_room and (not is_pinned or socket.url == broker.url):
                return socket
        self._sockets.append(SharedSocket(broker, self._access, self._sockets.remove))
        return self._sockets[-1]
