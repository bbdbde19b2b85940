"""Decides whether and when a subscription or a worker tries again. See "Tokens" in clients/DESIGN.md."""

import asyncio
import time

from .brokers import Brokers, backoff
from .problem import NoToken, SynodError, SynodProblem, is_bad_credential, is_passing


class Recovery:
    def __init__(self, brokers: Brokers) -> None:
        self._access = brokers.access
        self._reachability = brokers.reachability
        self._has_subscribed = False
        self.needs_new_token = False
        """The subscription has got `forbidden`, and has one more attempt."""

    def subscribed(self) -> None:
        self._has_subscribed, self.needs_new_token = True, False
        self._access.accepted()
        self._reachability.reached()

    def goes_on_after(self, error: SynodError) -> bool:
        code = error.code if isinstance(error, SynodProblem) else None
        if not self._access.can_renew or (code == "token-expired" and not self._has_subscribed):
            return is_passing(error)
        if is_bad_credential(error) or isinstance(error, NoToken):
            self._reachability.lacks_token(error)
        elif code == "forbidden" and not self.needs_new_token:
            self.needs_new_token = True
            self._access.forget()
        else:
            return is_passing(error)
        return True

    async def back_off(self, delay: float) -> None:
        """Waits for `delay` seconds, and for the backoff of the client's tokens."""
        access = self._access
        while delay > 0:
            await asyncio.sleep(delay)
            delay = access.failed_at + backoff(access.failures) - time.monotonic() if access.failures else 0
