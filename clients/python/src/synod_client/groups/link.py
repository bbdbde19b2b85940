"""The subscription to a group, across as many sockets and brokers as it takes."""

import asyncio
import itertools
import math
import time
from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace
from typing import Any, Literal

from ..brokers import Brokers, reconnect_delay
from ..connection import SID, Connection
from ..frames import OtherFrame, RecordsFrame
from ..problem import NoResponse, SynodError, SynodProblem
from ..records import without_none
from ..recovery import Recovery
from ..selection import Selection, selection_members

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
    selection: Selection | None = None
    group_id: str | None = None
    """With the id, a reconnect cannot create the group again."""

    def subscribe_frame(self) -> dict[str, Any]:
        group = without_none(
            {"name": self.group, "id": self.group_id, "mode": self.mode, "member": self.member}
        )
        selection = selection_members(self.selection)
        where = without_none(
            {"topic": self.topic, "group": group, "from": self.start, "selection": selection}
        )
        return {"type": "subscribe", "id": SID, "sid": SID, "credit": {"records": 0, "bytes": 0}, **where}


@dataclass(slots=True)
class _Session:
    """What lasts as long as one socket."""

    connection: Connection
    reading: asyncio.Timeout
    """Expires when the socket is dropped."""
    heard_at: float
    deaf: float = 0
    """How much of the time since then this process did not listen."""
    state: Literal["joining", "subscribed", "leaving", "ended"] = "joining"
    is_dropped: bool = False
    pinged_at: float = -math.inf
    pings: int = 0
    pongs: int = 0
    doubted_until: int = 0
    """The frames before the pong with this number may be out of date."""
    credit_records: int = 0
    """Granted and not used yet."""
    credit_bytes: int = 0


class Link:
    def __init__(
        self,
        brokers: Brokers,
        membership: Membership,
        on_frame: Callable[[RecordsFrame | OtherFrame, bool], None],
        on_disconnected: Callable[[], None],
    ) -> None:
        """`on_frame` also learns whether the frame has made the link current."""
        self.lease = 0.0
        self.time_limit = math.inf
        self.topic_id = ""
        self.group = membership.group
        self.silent_since: float | None = None
        """Without a subscription: when the last one was last heard."""
        self._brokers = brokers
        self._recovery = Recovery(brokers)
        self._membership = membership
        self._on_frame = on_frame
        self._on_disconnected = on_disconnected
        self._session: _Session | None = None
        self._is_draining = False
        self._failures = 0

    @property
    def is_subscribed(self) -> bool:
        return self._subscription is not None

    @property
    def is_current(self) -> bool:
        """Subscribed, and no frames from before a stall of this process wait in the socket."""
        return (session := self._subscription) is not None and session.pongs >= session.doubted_until

    @property
    def _subscription(self) -> _Session | None:
        session = self._session
        return session if session and session.state != "joining" and not session.is_dropped else None

    async def run(self) -> None:
        """Returns once a broker has confirmed `leave`. Raises SynodError if reconnecting cannot help."""
        for url in itertools.cycle(self._brokers.urls):
            try:
                return await self._subscribe_at(url)
            except SynodError as error:
                if not self._recovery.goes_on_after(error):
                    raise
                self._note_failure(url, error)
                delay = reconnect_delay(self._failures, error)
            await self._recovery.back_off(delay)

    def send(self, frame: Mapping[str, Any]) -> None:
        """Drops the frame if there is no subscription."""
        if (session := self._subscription) and session.state == "subscribed":
            session.connection.send_now({**frame, "sid": SID})

    def request(self, count: int) -> None:
        """Tops up the broker's credit to this many records."""
        if (session := self._subscription) is None or count == 0:
            return
        records, size = max(0, count - session.credit_records), _GRANT_BYTES - session.credit_bytes
        if records > 0 or size > 0:
            session.credit_records += records
            session.credit_bytes += size
            self.send({"type": "credit", "records": records, "bytes": size})

    def show_life(self, now: float) -> None:
        """For a busy process. The socket answers the broker's pings by itself, but only while the event loop reads it."""
        if (session := self._subscription) and now - session.pinged_at >= self.lease / 6:
            _ping(session)

    def doubt(self) -> None:
        """This process was blocked. The link is current again once the broker has answered a ping."""
        if session := self._subscription:
            _ping(session)
            session.doubted_until = session.pings

    def drop_if_silent(self, now: float, deaf: float) -> None:
        """Reconnects if the broker has been silent for too long. For the last `deaf` seconds, this process did not listen."""
        if session := self._session:
            session.deaf += deaf
            limit = _JOIN_TIMEOUT if session.state == "joining" else min(self.lease / 2, _SILENCE_MAX)
            if now - session.heard_at - session.deaf >= limit:
                self.drop()

    def drop(self) -> None:
        """Reconnects, and keeps the leases."""
        if (session := self._session) and not session.is_dropped:
            session.is_dropped = True
            session.reading.reschedule(0)

    def drain(self) -> None:
        """Asks for no more records, on this socket and all later ones."""
        if not self._is_draining:
            self._is_draining = True
            self.send({"type": "drain"})

    def leave(self) -> None:
        """The broker replies with `end` once all acks are durable. Call it again after a reconnect."""
        if (session := self._subscription) and session.state == "subscribed":
            self.send({"type": "unsubscribe", "id": "end", "rest": "released"})
            session.state = "leaving"

    async def _subscribe_at(self, url: str) -> None:
        connection = await Connection.open(self._brokers.liveness[url], self._brokers.access)
        session = self._session = _Session(connection, asyncio.timeout(None), time.monotonic())
        close_code = _NORMAL_CLOSE
        try:
            async with connection.reading(), session.reading:
                await self._read(session)
        except SynodError:
            close_code = _WILL_RECONNECT
            raise
        finally:
            self._session = None
            if session.state != "joining":
                self.silent_since = session.heard_at + session.deaf
                self._on_disconnected()
            await connection.socket.close(close_code)

    async def _read(self, session: _Session) -> None:
        session.connection.send_now(self._membership.subscribe_frame())
        while session.state != "ended":
            frame = await session.connection.receive()
            # `receive` does not wait while frames are queued, so the timeout alone would let them through.
            if session.is_dropped:
                raise TimeoutError
            was_current = self.is_current
            session.heard_at, session.deaf = time.monotonic(), 0
            self._track(session, frame)
            self._on_frame(frame, self.is_current and not was_current)

    def _track(self, session: _Session, frame: RecordsFrame | OtherFrame) -> None:
        match frame:
            case RecordsFrame(records):
                session.credit_records -= len(records)
                session.credit_bytes -= sum(record.size for record in records)
            case OtherFrame("subscribed", members):
                self._joined(session, members)
            case OtherFrame("heartbeat", {"subs": [{"leaseMs": _} as times]}):
                self._configure(times)
            case OtherFrame("pong"):
                session.pongs += 1
            case OtherFrame("end") if session.state == "leaving":
                session.state = "ended"

    def _joined(self, session: _Session, subscribed: Mapping[str, Any]) -> None:
        if "mode" not in subscribed:
            raise SynodError("This broker does not support consumer groups. Upgrade it.")
        member = subscribed.get("member", self._membership.member)
        self._membership = replace(
            self._membership, mode=subscribed["mode"], member=member, group_id=subscribed.get("groupId")
        )
        self.topic_id = subscribed.get("topicId", "")
        self._configure(subscribed)
        session.state = "subscribed"
        self.silent_since = None
        self._failures = 0
        if self._is_draining:
            self.send({"type": "drain"})
        self._recovery.subscribed()

    def _configure(self, times: Mapping[str, Any]) -> None:
        self.lease = times["leaseMs"] / 1_000
        self.time_limit = times.get("timeoutMs", math.inf) / 1_000

    def _note_failure(self, url: str, error: SynodError) -> None:
        self._failures += 1
        if isinstance(error, SynodProblem):
            # A worker that no broker lets join, for example without a quorum, deserves the same warning.
            error = NoResponse(f"{url} reports {error}", was_sent=True)
        # The first failure is usually just the end of a healthy session.
        if self._failures > 1:
            self._brokers.reachability.failed(url, error)


def _ping(session: _Session) -> None:
    session.pinged_at = time.monotonic()
    session.pings += 1
    session.connection.send_now({"type": "ping"})
