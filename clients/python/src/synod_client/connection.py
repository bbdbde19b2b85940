"""The WebSocket of a session, and the errors that end it."""

import asyncio
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from typing import Any, Self

from websockets.asyncio.client import ClientConnection, connect
from websockets.exceptions import ConnectionClosed, InvalidHandshake, InvalidStatus, WebSocketException

from .access import Access, headers_of
from .frames import SUBPROTOCOL, OtherFrame, RecordsFrame, decode_frame, encode_frame
from .problem import NoAnswer, SynodError, SynodProblem, problem_of
from .reachability import log, reason_of

SID = "a"
"""Each socket carries one subscription, with this id."""
_RENEWAL_ID = "renewal"
"""If an `auth` frame with this id fails, the session continues until the old token expires."""
_OPEN_TIMEOUT = 5.0
_PING_INTERVAL = 20.0
_MESSAGE_BYTES_MAX = 64 * 1024 * 1024


class Connection:
    """A socket that renews its token before it expires."""

    def __init__(self, socket: ClientConnection, access: Access, credential: str | None) -> None:
        self.socket = socket
        self._access = access
        self._credential = credential
        self._renewal: asyncio.Task[None] | None = None

    @classmethod
    async def open(cls, url: str, access: Access) -> Self:
        async def open_with(credential: str | None) -> Self:
            return cls(await _open_socket(url, access, credential), access, credential)

        return await access.authorized(open_with)

    async def receive(self) -> RecordsFrame | OtherFrame:
        """Returns the next frame, or raises if it ends the session. Call it within `session_errors`."""
        message = await self.socket.recv()
        if isinstance(message, str):
            raise TypeError("Unexpected text message.")
        match frame := decode_frame(message):
            case OtherFrame("goaway"):
                raise NoAnswer("The broker stops.", was_sent=True)
            case OtherFrame("expiring") if self._access.can_renew:
                self._renewal = asyncio.create_task(self._renew())
            case OtherFrame("error", members):
                self._on_error(SynodProblem(members["problem"]), members.get("id"))
        return frame

    def _on_error(self, problem: SynodProblem, frame_id: str | None) -> None:
        if frame_id == _RENEWAL_ID:
            _warn_of_renewal(problem)
        elif problem.code == "token-expired" and self._access.can_renew:
            # The next handshake gets a new token, and ends the subscription if that does not help.
            raise NoAnswer("The token has expired.", was_sent=True)
        else:
            raise problem

    async def _renew(self) -> None:
        self._access.expire(self._credential)
        try:
            self._credential = await self._access.credential()
            with suppress(ConnectionClosed):
                await self.socket.send(
                    encode_frame({"type": "auth", "id": _RENEWAL_ID, "token": self._credential})
                )
        except NoAnswer as error:
            _warn_of_renewal(error)


def _warn_of_renewal(error: SynodError) -> None:
    log.warning("The token of a session was not renewed. %s", error)


class _ConnectWithoutRedirects(connect):
    """A redirect could take the credentials to a host that is not a broker."""

    def process_redirect(self, exc: Exception) -> Exception | str:
        return exc


async def _open_socket(url: str, access: Access, credential: str | None) -> ClientConnection:
    """Raises SynodProblem if the handshake is rejected, and NoAnswer if there is no response."""
    tls: dict[str, Any] = {"ssl": access.tls} if access.tls is not None and url.startswith("https") else {}
    try:
        return await (connect if credential is None else _ConnectWithoutRedirects)(
            url.replace("http", "ws", 1) + "/v1/ws",
            subprotocols=[SUBPROTOCOL],  # type: ignore[list-item]
            open_timeout=_OPEN_TIMEOUT,
            ping_interval=_PING_INTERVAL,
            ping_timeout=_PING_INTERVAL,
            close_timeout=1,
            max_size=_MESSAGE_BYTES_MAX,
            compression=None,
            additional_headers=headers_of(credential),
            **tls,
        )
    except InvalidStatus as refusal:
        raise problem_of(refusal.response.status_code, bytes(refusal.response.body or b""), url) from refusal
    except (OSError, InvalidHandshake, WebSocketException, TimeoutError) as cause:
        raise NoAnswer(f"{url} cannot be reached: {reason_of(cause)}.", was_sent=False) from cause
    except Exception as cause:
        # Not transient: for example, a proxy that needs a missing library.
        raise SynodError(f"{url} cannot be reached: {cause!r}") from cause


@contextmanager
def session_errors(socket: ClientConnection) -> Iterator[None]:
    """Turns any failure to read or handle a frame into a SynodError."""
    try:
        yield
    except SynodError:
        raise
    except ConnectionClosed:
        raise _end_of(socket) from None
    except TimeoutError:
        raise NoAnswer("The broker has stopped responding.", was_sent=True) from None
    except Exception as cause:
        # A malformed frame comes from a proxy or a faulty broker.
        raise NoAnswer(f"Malformed frame: {cause!r}", was_sent=True) from cause


def _end_of(socket: ClientConnection) -> SynodError:
    code, reason = socket.close_code, socket.close_reason
    sentence = f"The session ended with {code} {reason}".strip() + "."
    # These close codes mean that reconnecting will not help.
    if code is not None and 4500 <= code <= 4599:
        return SynodError(sentence)
    return NoAnswer(sentence, was_sent=True)
