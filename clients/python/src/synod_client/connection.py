"""The WebSocket of a session, and the errors that end it."""

from collections.abc import Iterator
from contextlib import contextmanager

from websockets.asyncio.client import ClientConnection, connect
from websockets.exceptions import ConnectionClosed, InvalidHandshake, InvalidStatus, WebSocketException

from .frames import SUBPROTOCOL, OtherFrame, RecordsFrame, decode_frame
from .problem import NoAnswer, SynodError, SynodProblem, problem_of
from .reachability import reason_of

SID = "a"
"""Each socket carries one subscription, with this id."""
_OPEN_TIMEOUT = 5.0
_PING_INTERVAL = 20.0
_MESSAGE_BYTES_MAX = 64 * 1024 * 1024


async def open_socket(url: str) -> ClientConnection:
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


async def receive(socket: ClientConnection) -> RecordsFrame | OtherFrame:
    """Returns the next frame, or raises if it ends the session. Call it within `session_errors`."""
    message = await socket.recv()
    if isinstance(message, str):
        raise TypeError("Unexpected text message.")
    match frame := decode_frame(message):
        case OtherFrame("goaway"):
            raise NoAnswer("The broker stops.", was_sent=True)
        case OtherFrame("error", members):
            raise SynodProblem(members["problem"])
    return frame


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
