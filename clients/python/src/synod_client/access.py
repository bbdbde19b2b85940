"""The credentials and the certificates, shared by all calls and sockets of a client."""

import asyncio
import inspect
import re
import ssl
import time
from collections.abc import Awaitable, Callable
from dataclasses import dataclass, field
from datetime import datetime
from os import PathLike
from typing import TypeVar

from .problem import NoToken, SynodProblem, is_bad_credential

TokenFunction = Callable[[], str | Awaitable[str]]
File = str | PathLike[str]
Result = TypeVar("Result")

_TOKEN_TIMEOUT = 10.0


@dataclass(frozen=True, slots=True)
class Token:
    token: str = field(repr=False)
    expires_at: datetime


class Access:
    def __init__(
        self,
        api_key: str | None = None,
        token: TokenFunction | None = None,
        ca_file: File | None = None,
        cert_file: File | None = None,
        key_file: File | None = None,
    ) -> None:
        if api_key is not None and token is not None:
            raise ValueError("Pass either `api_key` or `token`, not both.")
        if token is not None and not callable(token):
            raise TypeError("`token` must be a function. Pass a fixed token as `api_key`.")
        if (cert_file is None) != (key_file is None):
            raise ValueError("Pass `cert_file` and `key_file` together.")
        self.tls = None if ca_file is None and cert_file is None else _tls_of(ca_file, cert_file, key_file)
        self._current = None if api_key is None else _checked(api_key)
        self._ask = token
        self._asking: asyncio.Task[str] | None = None
        self.sockets: set[Callable[[], Awaitable[None]]] = set()
        """For each socket, the function that makes it use the current token."""
        self.failures = 0
        """How many tokens in a row were missing or bad. All sockets back off by it together."""
        self.failed_at = 0.0

    @property
    def can_renew(self) -> bool:
        return self._ask is not None

    async def credential(self) -> str | None:
        """The API key or token to send. Raises NoResponse."""
        if self._current is not None or self._ask is None:
            return self._current
        if (asking := self._asking) is None:
            asking = self._asking = asyncio.create_task(_ask_for(self._ask))
            asking.add_done_callback(self._on_answer)
        # A caller that is cancelled must not cancel the call that others share.
        await asyncio.wait((asking,))
        return asking.result()

    def is_current(self, token: str | None) -> bool:
        return token == self._current

    def expire(self, token: str | None) -> None:
        """Makes `credential` ask for a new token, unless another call has already replaced this one."""
        if self.can_renew and self._current == token:
            self._current = None

    def refused(self, token: str | None) -> None:
        """Like `expire`, for a token that a broker does not accept at all."""
        if self.can_renew and token is not None and self._current == token:
            self._count_failure()
        self.expire(token)

    def accepted(self) -> None:
        self.failures = 0

    def forget(self) -> None:
        """Drops the token, and also one that is on its way, because that may have been created before the grants changed."""
        self._asking = None
        self.expire(self._current)

    async def renew(self) -> None:
        """See `SynodClient.renew_token`."""
        if not self.can_renew:
            raise TypeError("This client has no token to renew. Create it with the argument `token`.")
        self.forget()
        # Yield once, so that renewals that begin together share one token.
        await asyncio.sleep(0)
        await self.credential()
        await asyncio.gather(*(refresh() for refresh in self.sockets))

    async def authorized(self, send: Callable[[str | None], Awaitable[Result]]) -> Result:
        """Calls `send` with the credential, and once more with a new token if a broker refuses the first."""
        credential = await self.credential()
        try:
            return await send(credential)
        except SynodProblem as problem:
            if is_bad_credential(problem):
                self.refused(credential)
            elif problem.code == "forbidden":
                self.expire(credential)
            else:
                raise
            if not self.can_renew or problem.side_effects_possible:
                raise
        return await send(await self.credential())

    def _on_answer(self, asking: asyncio.Task[str]) -> None:
        has_failed = asking.cancelled() or asking.exception() is not None
        if asking is self._asking:
            self._asking = None
            if has_failed:
                self._count_failure()
            else:
                self._current = asking.result()

    def _count_failure(self) -> None:
        self.failures += 1
        self.failed_at = time.monotonic()


async def _ask_for(ask: TokenFunction) -> str:
    try:
        async with asyncio.timeout(_TOKEN_TIMEOUT):
            token = ask()
            return _checked(await token if inspect.isawaitable(token) else token)
    except Exception as cause:
        raise NoToken(f"The token function failed: {cause!r}.", was_sent=False) from cause


def headers_of(credential: str | None) -> dict[str, str]:
    return {} if credential is None else {"authorization": f"Bearer {credential}"}


def _tls_of(ca_file: File | None, cert_file: File | None, key_file: File | None) -> ssl.SSLContext:
    tls = ssl.create_default_context(cafile=ca_file)
    # Before Python 3.13, an intermediate CA without its root would validate no broker.
    tls.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN
    if cert_file is not None:
        try:
            tls.load_cert_chain(cert_file, key_file)
        except OSError as cause:
            # OpenSSL names neither file.
            raise ValueError(
                f"{cert_file} and {key_file} must hold a certificate and its private key in PEM format: {cause}"
            ) from cause
    return tls


def _checked(credential: object) -> str:
    """httpx would reject other characters with an error that quotes the secret."""
    if isinstance(credential, str) and re.fullmatch(r"[!-~]+", credential.strip()):
        return credential.strip()
    raise ValueError("An API key or token must be one word of visible ASCII characters.")
