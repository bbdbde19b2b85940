"""The credentials and the certificates, shared by all calls and sockets of a client."""

import asyncio
import inspect
import re
import ssl
from collections.abc import Awaitable, Callable
from dataclasses import dataclass, field
from datetime import datetime
from os import PathLike
from typing import TypeVar

from .problem import NoResponse, SynodProblem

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
        self._asking = asyncio.Lock()

    @property
    def can_renew(self) -> bool:
        return self._ask is not None

    async def credential(self) -> str | None:
        """The API key or token to send. Raises NoResponse."""
        if self._current is not None or self._ask is None:
            return self._current
        try:
            async with asyncio.timeout(_TOKEN_TIMEOUT), self._asking:
                if self._current is None:
                    token = self._ask()
                    self._current = _checked(await token if inspect.isawaitable(token) else token)
                return self._current
        except Exception as cause:
            raise NoResponse(f"The token function failed: {cause!r}.", was_sent=False) from cause

    def expire(self, token: str | None) -> None:
        """Makes `credential` ask for a new token, unless another call has already replaced this one."""
        if self.can_renew and self._current == token:
            self._current = None

    async def authorized(self, send: Callable[[str | None], Awaitable[Result]]) -> Result:
        """Calls `send` with the credential, and once more with a new token if that has expired."""
        credential = await self.credential()
        try:
            return await send(credential)
        except SynodProblem as problem:
            if problem.code != "token-expired" or not self.can_renew:
                raise
        self.expire(credential)
        return await send(await self.credential())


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
