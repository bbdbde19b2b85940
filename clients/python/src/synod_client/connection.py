"""The WebSocket of a session, and the errors that end it."""

import asyncio
from collections.abc import AsyncIterator, Iterator, Mapping
from concurrent.futures import ThreadPoolExecutor
from contextlib import asynccontextmanager, contextmanager, suppress
from functools import partial
from socket import SOCK_STREAM, getaddrinfo
from typing import Any, Self
from urllib.parse import urlsplit
from urllib.request import getproxies, proxy_bypass

from websockets.asyncio.client import ClientConnection, connect
from websockets.asyncio.server import broadcast
from websockets.exceptions import ConnectionClosed, InvalidHandshake, InvalidStatus, WebSocketException
from websockets.typing import Subprotocol

from .access import Access, headers_of
from .frames import SUBPROTOCOL, OtherFrame, RecordsFrame, decode_frame, encode_frame
from .liveness import Liveness
from .problem import NoResponse, SynodError, SynodProblem, is_bad_credential, problem_of
from .reachability import log, reason_of

SID = "a"
"""A worker's socket carries one subscription, with this id."""
_RENEWAL_ID = "renewal"
"""If an `auth` frame with this id fails, the session continues until the old token expires."""
_LIVENESS_ID = "alive"
"""The id of the pings for `Liveness`. Their pongs are not passed on, because a consumer counts those of its own pings."""
_UNAUTHENTICATED = 4501
"""The close code for credentials that are wrong or revoked."""
_OPEN_TIMEOUT = 5.0
_PING_INTERVAL = 20.0
_MESSAGE_BYTES_MAX = 64 * 1024 * 1024

_resolver = ThreadPoolExecutor(thread_name_prefix="synod-resolver")
"""asyncio resolves names in the threads of `asyncio.to_thread`. Busy handlers would keep a worker from reconnecting."""


class Connection:
    """A socket that renews its token before it expires."""

    def __init__(
        self, socket: ClientConnection, broker: Liveness, access: Access, credential: str | None
    ) -> None:
        self.socket = socket
        self._broker = broker
        self._access = access
        self._credential = credential
        self._renewal: asyncio.Task[None] | None = None
        self._turn = asyncio.Lock()
        self._answer: asyncio.Future[SynodProblem | None] | None = None
        """The broker's answer to the renewal whose turn it is."""
        self._has_ended = False

    @classmethod
    async def open(cls, broker: Liveness, access: Access) -> Self:
        async def open_with(credential: str | None) -> Self:
            return cls(await _open_socket(broker.url, access, credential), broker, access, credential)

        return await access.authorized(open_with)

    @asynccontextmanager
    async def reading(self) -> AsyncIterator[None]:
        """Ends the block with a SynodError if a frame cannot be read or handled, or if the broker is gone."""
        self._access.sockets.add(self.refresh)
        # The client may have renewed its token during the handshake.
        if not self._access.is_current(self._credential):
            self._renewal = asyncio.create_task(self._renew())
        with _session_errors(self.socket, self._access.can_renew):
            try:
                async with self._broker.watch(partial(self.send_now, {"type": "ping", "id": _LIVENESS_ID})):
                    yield
            except TimeoutError:
                # A silent broker will not answer the close frame either.
                self.socket.close_timeout = 0
                raise
            finally:
                self._has_ended = True
                self._access.sockets.discard(self.refresh)
                self._answered(None)

    async def refresh(self) -> None:
        """Returns once the session has the client's current token, or has ended. After an error, it goes on with its old token."""
        # Asking before the turn lets concurrent renewals share one call of the token function, even if it fails.
        await self._access.credential()
        # A cancelled renewal keeps its turn, or the next one would take its answer.
        if (error := await asyncio.shield(self._authenticate())) is not None:
            raise error

    async def _authenticate(self) -> SynodError | None:
        async with self._turn:
            try:
                token = await self._access.credential()
            except NoResponse as error:
                return error
            if token == self._credential or self._has_ended:
                return None
            self._answer = asyncio.get_running_loop().create_future()
            self.send_now({"type": "auth", "id": _RENEWAL_ID, "token": token})
            if (refusal := await self._answer) is None:
                self._credential = token
            elif is_bad_credential(refusal):
                self._access.refused(token)
            return refusal

    def _answered(self, refusal: SynodProblem | None) -> None:
        if self._answer is not None and not self._answer.done():
            self._answer.set_result(refusal)

    def send_now(self, frame: Mapping[str, Any]) -> None:
        """
        Writes the frame without a turn of the event loop, which blocking code could delay. There is no backpressure, so it
        suits only frames that answer the broker or a timer. `receive` reports a closed connection.
        """
        broadcast([self.socket], encode_frame(frame))

    async def receive(self, *, is_shared: bool = False) -> RecordsFrame | OtherFrame:
        """Returns the next frame, or raises if it ends the session. Call it within `reading`. A shared socket gets errors as frames."""
        match frame := await self._next_frame():
            case OtherFrame("goaway"):
                raise NoResponse("The broker stops.", was_sent=True)
            case OtherFrame("expiring") if self._access.can_renew:
                self._access.expire(self._credential)
                self._credential = None
                self._renewal = asyncio.create_task(self._renew())
            case OtherFrame("authenticated"):
                self._answered(None)
            case OtherFrame("error", members):
                self._on_error(SynodProblem(members["problem"]), members.get("id"), is_shared)
        return frame

    async def _next_frame(self) -> RecordsFrame | OtherFrame:
        while True:
            message = await self.socket.recv()
            self._broker.heard()
            if isinstance(message, str):
                raise TypeError("Unexpected text message.")
            frame = decode_frame(message)
            if frame.members.get("id") != _LIVENESS_ID:
                return frame

    def _on_error(self, problem: SynodProblem, frame_id: str | None, is_shared: bool) -> None:
        if frame_id == _RENEWAL_ID:
            if problem.code == "forbidden":
                raise NoResponse("A token of another API key or subject needs a new session.", was_sent=True)
            self._answered(problem)
        elif problem.code == "token-expired" and self._access.can_renew:
            # The next handshake gets a new token.
            raise NoResponse("The token has expired.", was_sent=True)
        elif is_bad_credential(problem):
            self._access.refused(self._credential)
            raise problem
        elif not is_shared:
            raise problem

    async def _renew(self) -> None:
        try:
            await self.refresh()
        except SynodError as error:
            log.warning("The token of a session was not renewed. %s", error)


class _ConnectWithoutRedirects(connect):
    """A redirect could take the credentials to a host that is not a broker."""

    def process_redirect(self, exc: Exception) -> Exception | str:
        return exc


async def _open_socket(url: str, access: Access, credential: str | None) -> ClientConnection:
    """Raises SynodProblem if the handshake is rejected, and NoResponse if there is no response."""
    tls: dict[str, Any] = {"ssl": access.tls} if access.tls is not None and url.startswith("https") else {}
    open_at = partial(
        _ConnectWithoutRedirects,
        url.replace("http", "ws", 1) + "/v1/ws",
        subprotocols=[Subprotocol(SUBPROTOCOL)],
        open_timeout=_OPEN_TIMEOUT,
        ping_interval=_PING_INTERVAL,
        ping_timeout=_PING_INTERVAL,
        close_timeout=1,
        max_size=_MESSAGE_BYTES_MAX,
        compression=None,
        additional_headers=headers_of(credential),
        **tls,
    )
    try:
        *others, last = await _addresses_of(url)
        for address in others:
            with suppress(OSError):
                return await open_at(**address)
        return await open_at(**last)
    except InvalidStatus as refusal:
        raise problem_of(refusal.response.status_code, bytes(refusal.response.body or b""), url) from refusal
    except (OSError, InvalidHandshake, WebSocketException, TimeoutError) as cause:
        raise NoResponse(f"{url} cannot be reached: {reason_of(cause)}.", was_sent=False) from cause
    except Exception as cause:
        # Not transient: for example, a proxy that needs a missing library.
        raise SynodError(f"{url} cannot be reached: {cause!r}") from cause


async def _addresses_of(url: str) -> list[dict[str, Any]]:
    """The arguments that make `connect` use each address of the host. A proxy resolves the name itself."""
    parts = urlsplit(url)
    if getproxies().keys() - {"no"} and not proxy_bypass(parts.netloc):
        return [{}]
    resolve = partial(getaddrinfo, parts.hostname, None, type=SOCK_STREAM)
    async with asyncio.timeout(_OPEN_TIMEOUT):
        found = await asyncio.get_running_loop().run_in_executor(_resolver, resolve)
    # Only its name tells the interface of a link-local IPv6 address.
    return [{} if any(address[3:]) else {"host": address[0]} for *_, address in found]


@contextmanager
def _session_errors(socket: ClientConnection, can_renew: bool) -> Iterator[None]:
    """Turns any failure to read or handle a frame into a SynodError."""
    try:
        yield
    except SynodError:
        raise
    except ConnectionClosed:
        raise _end_of(socket, can_renew) from None
    except TimeoutError:
        raise NoResponse("The broker has stopped responding.", was_sent=True) from None
    except Exception as cause:
        # A malformed frame comes from a proxy or a faulty broker.
        raise NoResponse(f"Malformed frame: {cause!r}", was_sent=True) from cause


def _end_of(socket: ClientConnection, can_renew: bool) -> SynodError:
    code, reason = socket.close_code, socket.close_reason
    sentence = f"The session ended with {code} {reason}".strip() + "."
    # These close codes mean that reconnecting will not help.
    if code is not None and 4500 <= code <= 4599 and not (code == _UNAUTHENTICATED and can_renew):
        return SynodError(sentence)
    return NoResponse(sentence, was_sent=True)
