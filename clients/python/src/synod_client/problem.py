"""The client's exceptions."""

import json
from collections.abc import Mapping
from typing import Any


class SynodError(Exception):
    """The base class of this client's exceptions."""


class SynodProblem(SynodError):
    """A broker answered with an error (RFC 9457)."""

    def __init__(self, members: Mapping[str, Any]) -> None:
        self.members = dict(members)
        """The whole problem document, including fields such as `highWatermark`."""
        super().__init__(f"{self.code}: {self.detail} {self.hint}".strip())

    @property
    def code(self) -> str:
        """The machine-readable error code."""
        return str(self.members["code"])

    @property
    def status(self) -> int:
        """The HTTP status."""
        return int(self.members.get("status", 500))

    @property
    def detail(self) -> str:
        """What went wrong this time."""
        return str(self.members.get("detail", ""))

    @property
    def hint(self) -> str:
        """What to try next."""
        return str(self.members.get("hint", ""))

    @property
    def retryable(self) -> bool:
        """Whether a retry is safe and may succeed."""
        return self.members.get("retryable") is True

    @property
    def side_effects_possible(self) -> bool:
        """Something may have been stored or changed although the call failed."""
        return self.members.get("sideEffects") != "none"

    @property
    def retry_after(self) -> float | None:
        """The retry delay in seconds that the broker suggests, if any."""
        ms = self.members.get("retryAfterMs")
        return None if ms is None else float(ms) / 1_000


class NoResponse(SynodError):
    """No broker responded, or the connection broke first."""

    def __init__(self, message: str, *, was_sent: bool) -> None:
        self.was_sent = was_sent
        """Reports whether the request may have reached a broker and been executed."""
        super().__init__(message)


class NoToken(NoResponse):
    """The token function raised, took too long, or returned something that cannot be a token."""


def is_bad_credential(error: SynodError) -> bool:
    """The broker does not accept the credential at all: it is wrong, revoked or expired."""
    return isinstance(error, SynodProblem) and error.code in ("unauthenticated", "token-expired")


def problem_of(status: int, body: bytes, url: str) -> SynodProblem:
    """Parses an error response from a broker or a proxy."""
    try:
        members = json.loads(body)
        if isinstance(members, dict) and isinstance(members.get("code"), str):
            return SynodProblem(members)
    except ValueError:
        pass  # A proxy's page is no problem document; its status is all there is to know.
    return SynodProblem(
        {
            "code": "unexpected-response",
            "status": status,
            "title": "The response is not from a broker",
            "detail": f"{url} answered {status}.",
            "hint": "Check the address of the broker.",
            "retryable": status in (502, 503, 504),
            "sideEffects": "possible",
        }
    )


def undecodable(partition: int, offset: int, cause: Exception) -> SynodError:
    """For valid data beyond Python's limits: deeply nested JSON, very long numbers, the year 10000."""
    return SynodError(
        f"Record {offset} of partition {partition} cannot be decoded: {cause}. `read_bytes` gives its value as it is."
    )


def is_passing(error: SynodError) -> bool:
    """Reports whether the error is transient, so that the reader should try another broker."""
    if isinstance(error, SynodProblem):
        return error.retryable or error.status >= 500
    return isinstance(error, NoResponse)


class InvalidValue(SynodError):
    """The value of a record does not fit the `model`. The cause is the model's own error."""

    def __init__(self, partition: int, offset: int, model: type, cause: Exception) -> None:
        super().__init__(f"Record {partition}@{offset} is not a valid {model.__name__}: {cause}")
        self.partition = partition
        self.offset = offset
