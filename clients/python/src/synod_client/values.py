"""The latest value of each key, and the erasure of keys."""

import asyncio
import base64
import json
import secrets
from collections.abc import AsyncIterator, Mapping, Sequence
from dataclasses import asdict, dataclass
from datetime import datetime
from typing import Any, Literal

import httpx

from .brokers import Brokers, Query, topic_path
from .models import dumps
from .problem import SynodError, SynodProblem
from .produce import record_headers
from .records import NewRecord, Page, Receipt, as_bytes, without_none
from .selection import Key, key_members

_ERASURE_POLL = 0.5


@dataclass(frozen=True, slots=True)
class LatestValue:
    etag: str
    """Pass it as `if_match` to write only if the key has not changed since."""
    partition: int
    offset: int
    """Pass it as `expected_key_offset` of a record, for the same purpose."""
    timestamp: datetime
    content_type: str
    data: bytes
    """Exactly as stored."""

    @property
    def value(self) -> Any:
        """Parsed JSON, a str, or bytes, depending on the content type."""
        media_type = self.content_type.partition(";")[0].strip().lower()
        if media_type.endswith(("/json", "+json")):
            return json.loads(self.data)
        return self.data.decode() if media_type.startswith("text/") else self.data


@dataclass(frozen=True, slots=True)
class ValueReceipt(Receipt):
    etag: str
    """That of the new value."""


class Values:
    """
    The latest value of each key of a topic that has `keyIndex` or is compacted. Retries never write twice. A write whose
    condition does not hold raises SynodProblem `key-changed`, and stores nothing.
    """

    def __init__(self, brokers: Brokers, topic: str, timeout: float) -> None:
        self._brokers = brokers
        self._path = f"{topic_path(topic)}/values"
        self._timeout = timeout

    async def get(self, key: Key, *, linearizable: bool = False) -> LatestValue | None:
        """None if the key has no value. `linearizable`: sees every confirmed write; otherwise it may be a moment behind."""
        try:
            response = await self._request("GET", key, _consistency(linearizable), {})
        except SynodProblem as problem:
            if problem.code == "key-not-found":
                return None
            raise
        return LatestValue(
            etag=_etag_of(response),
            partition=int(response.headers["record-partition"]),
            offset=int(response.headers["record-offset"]),
            timestamp=datetime.fromisoformat(response.headers["record-timestamp"]),
            content_type=response.headers.get("content-type", ""),
            data=response.content,
        )

    async def put(
        self,
        key: Key,
        value: Any,
        *,
        if_match: str | None = None,
        if_absent: bool = False,
        content_type: str | None = None,
        headers: Mapping[str, str | bytes] | None = None,
        idempotency_key: str | None = None,
        acks: Literal["majority", "all"] | None = None,
    ) -> ValueReceipt:
        """
        Stores bytes as they are, a str as text, and anything else as JSON. `if_match`: the key must still have the value with
        this ETag; '*' stands for any value. `if_absent`: it must have no value.
        """
        content, usual_type = _body_of(value)
        sent = _write_headers(if_match, idempotency_key) | record_headers(headers or {})
        sent["content-type"] = content_type or usual_type
        if if_absent:
            sent["if-none-match"] = "*"
        response = await self._request("PUT", key, {"acks": acks}, sent, content)
        return ValueReceipt(**asdict(Receipt.of_json(response.json())), etag=_etag_of(response))

    async def delete(
        self,
        key: Key,
        *,
        if_match: str | None = None,
        idempotency_key: str | None = None,
        acks: Literal["majority", "all"] | None = None,
    ) -> Receipt:
        """Stores a tombstone. The key's earlier records stay until they are compacted, trimmed or erased."""
        sent = _write_headers(if_match, idempotency_key)
        return Receipt.of_json((await self._request("DELETE", key, {"acks": acks}, sent)).json())

    async def list(self, *, key_prefix: str | None = None, linearizable: bool = False) -> AsyncIterator[Page]:
        """Yields the latest record of each key as of the start. A page may be empty. Its cursor is where later changes begin."""
        token = None
        while True:
            query = {
                "keyPrefix": key_prefix,
                "pageToken": token,
                "limit": 1_000,
                **_consistency(linearizable),
            }
            said = (await self._brokers.request("GET", self._path, query=query, timeout=self._timeout)).json()
            token = said.get("nextPageToken")
            yield Page.of_json({**said, "upToDate": token is None})
            if token is None:
                return

    async def _request(
        self, method: str, key: Key, query: Query, headers: Mapping[str, str], content: bytes | None = None
    ) -> httpx.Response:
        if not key:
            raise ValueError("The key is empty.")
        # This encoding carries every key, also bytes and '..'.
        path = f"{self._path}/{base64.urlsafe_b64encode(as_bytes(key)).decode().rstrip('=')}"
        query = {**query, "keyEncoding": "base64url"}
        return await self._brokers.request(
            method, path, query=query, headers=headers, content=content, timeout=self._timeout
        )


async def erase_keys(brokers: Brokers, topic: str, keys: Sequence[Key], timeout: float) -> None:
    """Repeating the request is safe: a second erasure of the same keys removes what the first one would."""
    if isinstance(keys, str | bytes):
        # Each of its characters would be erased as a key.
        raise TypeError("Pass a list of keys.")
    response = await brokers.request(
        "POST",
        f"{topic_path(topic)}/erase",
        headers={"content-type": "application/json"},
        content=json.dumps(key_members(keys)).encode(),
        timeout=timeout,
    )
    while (operation := response.json())["state"] == "running":
        await asyncio.sleep(_ERASURE_POLL)
        response = await brokers.request("GET", f"/v1/operations/{operation['id']}", timeout=timeout)
    if operation["state"] != "done":
        raise SynodError(
            f"The erasure is {operation['state']}, and records may remain. See: synod operation show {operation['id']}"
        )


def _consistency(linearizable: bool) -> Query:
    return {"consistency": "linearizable" if linearizable else None}


def _body_of(value: Any) -> tuple[bytes, str]:
    if isinstance(value, NewRecord):
        raise TypeError("`put` takes the value itself, not a NewRecord.")
    if isinstance(value, bytes):
        return value, "application/octet-stream"
    if isinstance(value, str):
        return value.encode(), "text/plain; charset=utf-8"
    return dumps(value).encode(), "application/json"


def _write_headers(if_match: str | None, idempotency_key: str | None) -> dict[str, str]:
    """Without an idempotency key, a retry would fail its own condition."""
    return without_none({"idempotency-key": idempotency_key or secrets.token_hex(16), "if-match": if_match})


def _etag_of(response: httpx.Response) -> str:
    """A proxy that compresses a response marks its ETag as weak."""
    return str(response.headers.get("etag", "")).removeprefix("W/")
