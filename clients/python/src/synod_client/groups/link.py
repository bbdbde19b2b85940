"""The subscription to a group, across as many sockets and brokers as it takes."""

import asyncio
import itertools
import time
from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import dataclass, replace
from typing import Any, Literal

from websockets.asyncio.client import ClientConnection
from websockets.exceptions import ConnectionClosed

from ..brokers import Brokers, reconnect_delay
from ..connection import SID, Connection, session_errors
from ..frames import OtherFrame, RecordsFrame, encode_frame
from ..problem import NoAnswer, SynodError, SynodProblem, is_passing
from ..records import without_none

GroupMode = Literal["ordered", "queue"]

_GRANT_BYTES = 1024 * 1024
_JOIN_TIMEOUT = 15.0
"""Joining may have to wait for an election."""
_SILENCE_MAX = 40.0
"""Heartbeats come at least every 15 seconds, however long the lease is."""
_NORMAL_CLOSE = 1000
_WILL_RECONNECT = 4000
"""Unlike a normal close, this code lets a consumer keep its leases."""


@dataclass(frozen=True, slots=True)
class Membership:
    topic: str
    group: str
    mode: GroupMode | None
    start: str | None
    member: str | None

    def subscribe_frame(self) -> dict[str, Any]:
        group = without_none({"name": self.group, "mode": self.mode, "member": self.member})
        where = without_none({"topic": self.topic, "group": group, "from": self.start})
        return {"type": "subscribe", "id": SID, "sid": SID, "credit": {"records": 0, "bytes": 0}, **where}


class Link:
    def __init__(
        self,
        brokers: Brokers,
        membership: Membership,
        on_frame: Callable[[RecordsFrame | OtherFrame], None],
        on_disconnected: Callable[[float], None],
    ) -> None:
        """`on_disconnected` gets the time before which no other member can get this member's partitions."""
        self._brokers = brokers
        self._membership = membership
        self._on_frame = on_frame
        self._on_disconnected = on_disconnected
        self._state: Literal["joining", "subscribed", "leaving", "ended"] = "joining"
        # Bounded, because each frame answers a record and the broker sends no more until it has read our credit.
        self._outbox: asyncio.Queue[bytes] = asyncio.Queue()
        self._failures = 0
        self._lease = 0.0
        self._heard_at = 0.0
        # Granted on this socket and not used yet.
        self._credit_records = self._credit_bytes = 0

    @property
    def is_live(self) -> bool:
        """There is a subscription, and its broker has been heard recently."""
        return self._state == "subscribed" and self._silence_left() > 0

    async def run(self) -> None:
        """Returns once a broker has confirmed `unsubscribe`. Raises SynodError if reconnecting cannot help."""
        for url in itertools.cycle(self._brokers.urls):
            try:
                return await self._session(url)
            except SynodError as error:
                if not is_passing(error):
                    raise
                self._note_failure(url, error)
                delay = reconnect_delay(self._failures, error)
            await asyncio.sleep(delay)

    def send(self, frame: Mapping[str, Any]) -> None:
        if self._state == "subscribed":
            self._outbox.put_nowait(encode_frame({**frame, "sid": SID}))

    def request(self, count: int) -> None:
        """Tops up the broker's credit to this many records."""
        records, size = max(0, count - self._credit_records), _GRANT_BYTES - self._credit_bytes
        if count > 0 and (records > 0 or size > 0):
            self._credit_records += records
            self._credit_bytes += size
            self.send({"type": "credit", "records": records, "bytes": size})

    def unsubscribe(self, rest: Literal["released"] | None) -> None:
        """Applies only to the current socket. Call it again after a reconnect."""
        if self._state == "subscribed":
            self.send(without_none({"type": "unsubscribe", "id": "end", "rest": rest}))
            self._state = "leaving"

    async def _session(self, url: str) -> None:
        self._outbox = asyncio.Queue()
        self._outbox.put_nowait(encode_frame(self._membership.subscribe_frame()))
        connection = await Connection.open(url, self._brokers.access)
        socket = connection.socket
        writer = asyncio.create_task(_write(socket, self._outbox))
        close_code = _NORMAL_CLOSE
        try:
            with session_errors(socket):
                await self._read(connection)
        except SynodError:
            close_code = _WILL_RECONNECT
            raise
        finally:
            writer.cancel()
            if self._state != "joining":
                self._state = "joining"
                self._on_disconnected(self._heard_at + self._lease / 2)
            await socket.close(close_code)

    async def _read(self, connection: Connection) -> None:
        self._heard_at = time.monotonic()
        while self._state != "ended":
            async with asyncio.timeout(self._silence_left()):
                frame = await connection.receive()
            # If this process was frozen, the frames that have waited in the socket are out of date.
            if self._silence_left() <= 0:
                raise TimeoutError
            self._heard_at = time.monotonic()
            self._track(frame)
            self._on_frame(frame)

    def _track(self, frame: RecordsFrame | OtherFrame) -> None:
        match frame:
            case RecordsFrame(records):
                self._credit_records -= len(records)
                self._credit_bytes -= sum(record.size for record in records)
            case OtherFrame("subscribed", members):
                self._joined(members)
            case OtherFrame("heartbeat", {"subs": [{"leaseMs": lease_ms}]}):
                self._lease = lease_ms / 1_000
            case OtherFrame("end") if self._state == "leaving":
                self._state = "ended"

    def _joined(self, subscribed: Mapping[str, Any]) -> None:
        if "mode" not in subscribed:
            raise SynodError("This broker does not support consumer groups. Upgrade it.")
        self._membership = replace(self._membership, mode=subscribed["mode"], member=subscribed.get("member"))
        self._lease = subscribed["leaseMs"] / 1_000
        self._state = "subscribed"
        self._credit_records = self._credit_bytes = self._failures = 0
        self._brokers.reachability.reached()

    def _note_failure(self, url: str, error: SynodError) -> None:
        self._failures += 1
        if isinstance(error, SynodProblem):
            # A worker that no broker lets join, for example without a quorum, deserves the same warning.
            error = NoAnswer(f"{url} reports {error}", was_sent=True)
        # The first failure is usually just the end of a healthy session.
        if self._failures > 1:
            self._brokers.reachability.failed(url, error)

    def _silence_left(self) -> float:
        limit = _JOIN_TIMEOUT if self._state == "joining" else min(self._lease / 2, _SILENCE_MAX)
        return self._heard_at + limit - time.monotonic()


async def _write(socket: ClientConnection, outbox: asyncio.Queue[bytes]) -> None:
    # The reader reports a closed connection.
    with suppress(ConnectionClosed):
        while True:
            await socket.send(await outbox.get())
