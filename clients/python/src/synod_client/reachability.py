"""The warning that no broker can be reached."""

import errno
import logging
import socket
import time
from collections.abc import Sequence

import httpx

from .problem import NoResponse, SynodError, SynodProblem

_WARNING_INTERVAL = 30.0
_FAILED_BROKERS_MAX = 5
"""With backoff, trying more brokers than this would delay the first warning beyond two seconds."""

log = logging.getLogger("synod_client")


class Reachability:
    """Warns when no broker can be reached. A failover stays quiet, because the next broker answers."""

    def __init__(self, urls: Sequence[str]) -> None:
        self._threshold = min(len(set(urls)), _FAILED_BROKERS_MAX)
        self._failures: dict[str, str] = {}
        """The last failure of each URL since any broker answered."""
        self._quiet_until = self._quiet_of_tokens_until = time.monotonic()

    def reached(self) -> None:
        self._failures.clear()

    def lacks_token(self, error: SynodError) -> None:
        """Warns at once, because another broker would not help."""
        if time.monotonic() >= self._quiet_of_tokens_until:
            self._quiet_of_tokens_until = time.monotonic() + _WARNING_INTERVAL
            log.warning("Cannot get a valid token, still trying. %s", error)

    def failed(self, url: str, error: SynodError) -> None:
        """Notes a failure that will be retried."""
        if not is_unreachable(error):
            return
        self._failures[url] = str(error)
        if len(self._failures) >= self._threshold and time.monotonic() >= self._quiet_until:
            self._quiet_until = time.monotonic() + _WARNING_INTERVAL
            log.warning("Cannot reach Synod, still trying. %s", " ".join(self._failures.values()))


def is_unreachable(error: SynodError) -> bool:
    """Nothing answered, or only a proxy in front of the broker did."""
    return (
        error.code == "unexpected-response"
        if isinstance(error, SynodProblem)
        else isinstance(error, NoResponse)
    )


def reason_of(error: BaseException) -> str:
    """Why a connection failed. httpx and asyncio bury that under messages like 'All connection attempts failed'."""
    cause: BaseException | None = error
    while cause is not None:
        # For a host with several addresses, asyncio keeps only the texts of the errors.
        if isinstance(cause, ConnectionRefusedError) or f"[Errno {errno.ECONNREFUSED}]" in str(cause):
            return "connection refused"
        if isinstance(cause, socket.gaierror):
            return "unknown host" if cause.errno == socket.EAI_NONAME else "host name lookup failed"
        if isinstance(cause, TimeoutError | httpx.TimeoutException):
            return "timed out"
        cause = (
            cause.exceptions[0] if isinstance(cause, ExceptionGroup) else cause.__cause__ or cause.__context__
        )
    return str(error).rstrip(".") or type(error).__name__
