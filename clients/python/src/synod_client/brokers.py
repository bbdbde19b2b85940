"""Any broker takes any request, so a client asks one of them and goes on to the next when that does not help."""

import asyncio
import random
import re
import time
from collections.abc import Mapping, Sequence
from urllib.parse import urlencode

import httpx

from .problem import NoAnswer, SynodError, SynodProblem, problem_of
from .reachability import Reachability, is_unreachable, reason_of

_BACKOFF_FIRST = 0.1
_BACKOFF_MAX = 5.0
_WAIT_MAX = 60.0
"""No broker waits longer for records."""
_CALLS_MAX = 100
"""That wait for an answer at the same time. A stream has its own when it begins."""
_WAIT = re.compile(r"[?&]wait=(\d{1,9})(ms|s)?(?:&|$)")

Query = Mapping[str, str | int | None]


class Brokers:
    """The brokers of a cluster, or some of them."""

    def __init__(self, urls: str | Sequence[str], http: httpx.AsyncClient, try_timeout: float) -> None:
        """`try_timeout`: seconds for one try, besides what it asks the broker to wait; longer than a broker takes to say that it does not know."""
        self._urls = [url.rstrip("/") for url in ([urls] if isinstance(urls, str) else urls)]
        if not self._urls:
            raise ValueError("A client needs the URL of at least one broker.")
        for url in self._urls:
            if not url.startswith(("http://", "https://")):
                raise ValueError(f"'{url}' is not the URL of a broker, like http://localhost:8080.")
        self.reachability = Reachability(self._urls)
        self._http = http
        self._try_timeout = try_timeout
        self._at = 0
        self._room = asyncio.Semaphore(_CALLS_MAX)
        self._sending: set[asyncio.Task[httpx.Response]] = set()

    @property
    def current(self) -> str:
        """The one that is asked next."""
        return self._urls[self._at]

    @property
    def urls(self) -> Sequence[str]:
        return self._urls

    def move_on(self, url: str) -> None:
        """Goes on from a broker that did not help, unless another call did so meanwhile."""
        if url == self.current:
            self._at = (self._at + 1) % len(self._urls)

    async def request(
        self,
        method: str,
        path: str,
        *,
        query: Query | None = None,
        headers: Mapping[str, str] | None = None,
        content: bytes | None = None,
        timeout: float,
        tries_max: int | None = None,
        is_stream: bool = False,
    ) -> httpx.Response:
        """
        The answer of a broker, with a status below 400 and its body read. Every request must be such that sending it twice
        does no harm: it only reads, or sets, or is deduplicated. `timeout`: seconds for all tries together. `is_stream`:
        the body is left to be read, and the answer to be closed.
        """
        given = {name: value for name, value in (query or {}).items() if value is not None}
        try_timeout = self._try_timeout + wait_of(f"{path}&{urlencode(given)}")
        # httpx takes only ASCII by itself.
        written = httpx.Headers(headers, encoding="utf-8")
        give_up_at = time.monotonic() + timeout
        may_have_happened = False
        failures = 0
        while True:
            url = self.current
            try:
                left = max(0.001, min(try_timeout, give_up_at - time.monotonic()))
                # Empty params would take the query of the path away.
                request = self._http.build_request(
                    method,
                    url + path,
                    params=given or None,
                    headers=written,
                    content=content,
                    timeout=None if is_stream else left,
                )
                response = await self._once(request, url, left, is_stream)
                self.reachability.reached()
                return response
            except asyncio.CancelledError:
                # Most often the caller's own time is over, and its next call is not to begin at this broker either.
                self.move_on(url)
                raise
            except SynodError as error:
                failures += 1
                if not is_unreachable(error):
                    self.reachability.reached()
                may_have_happened = may_have_happened or _is_unclear(error)
                # Also before giving up: the next call is not to begin at a broker that did not help this one.
                if _is_worth_another(error):
                    self.move_on(url)
                wait = max(backoff(failures), _retry_after(error))
                is_over = failures == tries_max or time.monotonic() + wait > give_up_at
                if is_over or not _is_worth_another(error):
                    if may_have_happened and not _is_unclear(error):
                        raise _as_unclear(error) from error
                    raise
                self.reachability.failed(url, error)
            await asyncio.sleep(wait)

    async def _once(
        self, request: httpx.Request, url: str, timeout: float, is_stream: bool
    ) -> httpx.Response:
        was_sent = False
        try:
            async with asyncio.timeout(timeout), self._room:
                was_sent = True
                response = await self._send(request, is_stream)
                if response.status_code >= 400:
                    await response.aread()
        except (httpx.ConnectError, httpx.ConnectTimeout) as cause:
            raise NoAnswer(f"{url} cannot be reached: {reason_of(cause)}.", was_sent=False) from cause
        except (httpx.TransportError, TimeoutError) as cause:
            raise NoAnswer(f"{url} did not answer: {reason_of(cause)}.", was_sent=was_sent) from cause
        if response.status_code >= 400:
            raise problem_of(response.status_code, response.content, str(response.url))
        return response

    async def _send(self, request: httpx.Request, is_stream: bool) -> httpx.Response:
        if is_stream:
            return await self._http.send(request, stream=True)
        # httpx loses the connection of a call that is cancelled at the wrong moment. So none is: one that nobody waits for any more
        # ends by itself, at the latest by the timeout of its request.
        sending = asyncio.create_task(self._http.send(request))
        self._sending.add(sending)
        sending.add_done_callback(self._forget)
        # Unlike asyncio.shield it says nothing of what fails after that.
        await asyncio.wait((sending,))
        return sending.result()

    def _forget(self, sent: asyncio.Task[httpx.Response]) -> None:
        self._sending.discard(sent)
        if not sent.cancelled():
            # Looked at, since asyncio complains of those at which nobody did.
            sent.exception()


def wait_of(path: str) -> float:
    """Seconds that a broker is asked to wait for a first record: wait=20s, wait=500ms, or a plain number of seconds."""
    match = _WAIT.search(path)
    if match is None:
        return 0.0
    return min(_WAIT_MAX, int(match[1]) / (1000 if match[2] == "ms" else 1))


def _is_unclear(error: SynodError) -> bool:
    if isinstance(error, NoAnswer):
        return error.was_sent
    return not isinstance(error, SynodProblem) or error.side_effects_possible


def _is_worth_another(error: SynodError) -> bool:
    """Exactly when the brokers say so, or when nobody said anything: what is sent here does no harm when it comes twice."""
    if isinstance(error, SynodProblem):
        return error.retryable or error.code == "outcome-unknown"
    return isinstance(error, NoAnswer)


def _as_unclear(error: SynodError) -> SynodError:
    """What the last try says of itself does not hold for the tries before it."""
    if isinstance(error, SynodProblem):
        return SynodProblem({**error.members, "sideEffects": "possible"})
    return NoAnswer(str(error), was_sent=True)


def _retry_after(error: SynodError) -> float:
    wanted = error.retry_after if isinstance(error, SynodProblem) else None
    return min(wanted or 0.0, _BACKOFF_MAX)


def backoff(failures: int) -> float:
    """Seconds to wait after the n-th failure in a row, from 1: doubled each time, half of it by chance."""
    full = min(_BACKOFF_MAX, _BACKOFF_FIRST * 2.0 ** min(failures - 1, 10))
    return full / 2 + random.random() * full / 2
