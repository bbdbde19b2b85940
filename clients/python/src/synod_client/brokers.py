"""Any broker accepts any request, so the client uses one and fails over to the next."""

import asyncio
import random
import re
import time
from collections.abc import Callable, Mapping, Sequence
from contextlib import nullcontext
from functools import partial
from urllib.parse import quote, urlencode

import httpx

from .access import Access, headers_of
from .liveness import Liveness
from .problem import NoResponse, SynodError, SynodProblem, problem_of
from .reachability import Reachability, is_unreachable, reason_of
from .shared_sockets import SharedSockets
from .trace import active_trace

CALL_TIMEOUT = 30.0
_BACKOFF_FIRST = 0.1
_BACKOFF_MAX = 5.0
_WAIT_MAX = 60.0
"""Limits a long poll. The wait of a call is added to its timeouts."""
_CALLS_MAX = 100
"""Limits concurrent calls. A stream counts only until its response starts."""
_WAIT = re.compile(r"[?&]wait=(\w+)")
_UNIT_MS = {"ms": 1, "s": 1_000, "m": 60_000}

Query = Mapping[str, str | int | Sequence[str] | None]


class Brokers:
    """The brokers of a cluster, or some of them."""

    def __init__(
        self,
        urls: str | Sequence[str],
        http: httpx.AsyncClient,
        try_timeout: float,
        access: Access | None = None,
    ) -> None:
        """`try_timeout`: seconds per attempt, plus any long poll. Must let a broker report outcome-unknown."""
        self._urls = [url.rstrip("/") for url in ([urls] if isinstance(urls, str) else urls)]
        if not self._urls:
            raise ValueError("A client needs the URL of at least one broker.")
        for url in self._urls:
            if not url.startswith(("http://", "https://")):
                raise ValueError(f"'{url}' is not the URL of a broker, like http://localhost:8080.")
        self.reachability = Reachability(self._urls)
        self.liveness = {url: Liveness(url, self._urls, http, self.move_on) for url in self._urls}
        self.access = access or Access()
        self.sockets = SharedSockets(self.access)
        self._http = http
        self._try_timeout = try_timeout
        self._at = 0
        self._room = asyncio.Semaphore(_CALLS_MAX)
        self._sending: set[asyncio.Task[httpx.Response]] = set()

    @property
    def current(self) -> str:
        """The broker for the next request."""
        return self._urls[self._at]

    @property
    def urls(self) -> Sequence[str]:
        return self._urls

    def move_on(self, url: str) -> None:
        """Switches to the next broker, unless another call has already done so."""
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
        max_tries: int | None = None,
        is_stream: bool = False,
        is_repeatable: bool = True,
        should_retry: Callable[[SynodError], bool] | None = None,
    ) -> httpx.Response:
        """
        Returns a response with a status of success. `timeout`: seconds for all attempts together. With `is_stream`, the body is
        not buffered and the caller must close the response. Only with `is_repeatable` is an unknown outcome retried.
        `should_retry` is asked before each retry, and can prevent it.
        """
        # Any other path could change the host, which would then get the credentials.
        if not path.startswith("/"):
            raise ValueError("A path must begin with '/', like /v1/topics.")
        given = {name: value for name, value in (query or {}).items() if value is not None}
        try_timeout = self._try_timeout + wait_of(f"{path}&{urlencode(given)}")
        # httpx encodes strings only as ASCII.
        written = httpx.Headers(headers, encoding="utf-8")
        if method != "GET":
            written.update(active_trace())
        give_up_at = time.monotonic() + timeout
        may_have_happened = False
        failures = 0
        while True:
            url = self.current
            try:
                left = max(0.001, min(try_timeout, give_up_at - time.monotonic()))
                # Empty params would remove the query from the path.
                request = self._http.build_request(
                    method,
                    url + path,
                    params=given or None,
                    headers=written,
                    content=content,
                    timeout=None if is_stream else left,
                )
                once = partial(self._once, request, url, left, is_stream, is_repeatable)
                response = await self.access.authorized(once)
                self.reachability.reached()
                self.access.accepted()
                return response
            except asyncio.CancelledError:
                # Usually the caller timed out, so its next call should start at another broker.
                self.move_on(url)
                raise
            except SynodError as error:
                failures += 1
                if not is_unreachable(error):
                    self.reachability.reached()
                may_have_happened = may_have_happened or is_unclear(error)
                # Also when giving up, so that the next call starts at another broker.
                if _is_worth_another(error) and not _is_limited(error):
                    self.move_on(url)
                wait = max(backoff(failures), _retry_after(error))
                is_over = failures == max_tries or time.monotonic() + wait > give_up_at
                is_safe = _is_worth_another(error) and (is_repeatable or not may_have_happened)
                if is_over or not is_safe or (should_retry is not None and not should_retry(error)):
                    if may_have_happened and not is_unclear(error):
                        raise _as_unclear(error) from error
                    raise
                self.reachability.failed(url, error)
            await asyncio.sleep(wait)

    async def _once(
        self,
        request: httpx.Request,
        url: str,
        timeout: float,
        is_stream: bool,
        is_repeatable: bool,
        credential: str | None,
    ) -> httpx.Response:
        request.headers.update(headers_of(credential))
        was_sent = False
        liveness = self.liveness[url]
        # A request that cannot be sent again gains nothing from ending early.
        watch = liveness.watch() if is_repeatable else nullcontext()
        try:
            async with asyncio.timeout(timeout), watch, self._room:
                was_sent = True
                response = await self._send(request, is_stream)
                liveness.heard()
                if not response.is_success:
                    await response.aread()
        except (httpx.ConnectError, httpx.ConnectTimeout) as cause:
            raise NoResponse(f"{url} cannot be reached: {reason_of(cause)}.", was_sent=False) from cause
        except (httpx.TransportError, TimeoutError) as cause:
            raise NoResponse(f"{url} did not answer: {reason_of(cause)}.", was_sent=was_sent) from cause
        if not response.is_success:
            raise problem_of(response.status_code, response.content, str(response.url))
        return response

    async def _send(self, request: httpx.Request, is_stream: bool) -> httpx.Response:
        if is_stream:
            return await self._http.send(request, stream=True)
        # httpx can leak the connection of a cancelled call. So an abandoned call keeps running until it
        # finishes or times out.
        sending = asyncio.create_task(self._http.send(request))
        self._sending.add(sending)
        sending.add_done_callback(self._forget)
        # Unlike asyncio.shield, this does not log later failures.
        await asyncio.wait((sending,))
        return sending.result()

    def _forget(self, sent: asyncio.Task[httpx.Response]) -> None:
        self._sending.discard(sent)
        if not sent.cancelled():
            # Retrieve the exception, or asyncio logs it.
            sent.exception()


def topic_path(topic: str) -> str:
    return f"/v1/topics/{quote(topic, safe='')}"


def wait_of(path: str) -> float:
    """Parses the long poll time of a request into seconds: a duration such as wait=20s or wait=1m."""
    match = _WAIT.search(path)
    if match is None:
        return 0.0
    parts = re.findall(r"(\d{1,12})(ms|s|m)", match[1])
    return min(_WAIT_MAX, sum(int(count) * _UNIT_MS[unit] for count, unit in parts) / 1000)


def is_unclear(error: SynodError) -> bool:
    if isinstance(error, NoResponse):
        return error.was_sent
    return not isinstance(error, SynodProblem) or error.side_effects_possible


def _is_worth_another(error: SynodError) -> bool:
    """Retries if the broker allows it or did not respond. All requests of this client are idempotent."""
    if isinstance(error, SynodProblem):
        return error.retryable or error.code == "outcome-unknown"
    return isinstance(error, NoResponse)


def _as_unclear(error: SynodError) -> SynodError:
    """Marks side effects as possible, because an earlier attempt may have succeeded."""
    if isinstance(error, SynodProblem):
        return SynodProblem({**error.members, "sideEffects": "possible"})
    return NoResponse(str(error), was_sent=True)


def _is_limited(error: SynodError) -> bool:
    """A caller over its limit waits for the whole retry delay, at the same broker."""
    return isinstance(error, SynodProblem) and error.status == 429


def _retry_after(error: SynodError) -> float:
    wanted = (error.retry_after if isinstance(error, SynodProblem) else None) or 0.0
    return wanted if _is_limited(error) else min(wanted, _BACKOFF_MAX)


def reconnect_delay(failures: int, error: SynodError) -> float:
    return max(backoff(failures), _retry_after(error) if _is_limited(error) else 0.0)


def backoff(failures: int) -> float:
    """The delay in seconds after the nth consecutive failure (from 1): exponential, with jitter."""
    full = min(_BACKOFF_MAX, _BACKOFF_FIRST * 2.0 ** min(failures - 1, 10))
    return full / 2 + random.random() * full / 2
