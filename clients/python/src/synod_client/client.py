"""The client: produce, read, subscribe, work in a group."""

import asyncio
import json
import secrets
from collections.abc import AsyncIterator, Mapping, Sequence
from datetime import datetime, timedelta
from types import TracebackType
from typing import Any, Literal, Self

import httpx

from .access import Access, File, Token, TokenFunction
from .brokers import CALL_TIMEOUT, Brokers, Query, topic_path, wait_of
from .feed import Feed, Start
from .groups.calls import GroupCalls
from .groups.record import GroupRecord
from .ingest import Ingest, IngestResult, Source
from .jobs import Jobs
from .pattern import PatternSubscription
from .problem import NoResponse, SynodError, SynodProblem
from .produce import Payload, Produce
from .records import NewRecord, Page, Receipt, Record, Value, key_member, places_of, without_none
from .schedules import ScheduleReceipt, Schedules
from .selection import Key, Selection, selection_query
from .session import Credit
from .shared_requests import SharedRequests, may_share
from .stream import lines_of, record_of
from .subscription import BatchSubscription, OnInvalid, Subscription
from .table import OnChange, Table
from .transaction import transact
from .values import Values, erase_keys
from .writer import Writer, Writers

_TRY_TIMEOUT = 10.0


class SynodClient(GroupCalls):
    """
    A client for the brokers at these URLs. `async with` closes its connections at the end.

    Calls retry and fail over while that is safe and useful. Then they raise SynodProblem (an error from a
    broker) or NoResponse. `timeout`: seconds for all attempts together. `max_tries`: the maximum number of
    attempts; 1 disables retries. A cancelled call may still take effect.

    While no broker can be reached, the logger `synod_client` gets a warning with the reason, at most every 30 seconds.

    >>> async with SynodClient(["http://localhost:8080", "http://localhost:8081"]) as client:
    ...     await client.create_topic("orders", partitions=3)
    """

    def __init__(
        self,
        urls: str | Sequence[str],
        *,
        api_key: str | None = None,
        token: TokenFunction | None = None,
        ca_file: File | None = None,
        cert_file: File | None = None,
        key_file: File | None = None,
        try_timeout: float = _TRY_TIMEOUT,
    ) -> None:
        """
        `api_key`: an API key, or a token that is not renewed. `token`: a function that returns a token; make it async if it waits.
        It is called before the first request, when an open connection is about to expire, and after `token-expired`,
        `unauthenticated` or `forbidden`.
        `ca_file`: the certificate of a private CA (PEM), which replaces the public CAs. `cert_file`, `key_file`: a client
        certificate, followed by its intermediate CAs, and its private key (PEM). `try_timeout`: seconds per attempt.
        """
        access = Access(api_key, token, ca_file, cert_file, key_file)
        # Brokers limits concurrency instead: leaked connections would eventually exhaust a limit in httpx.
        self._http = httpx.AsyncClient(limits=httpx.Limits(max_connections=None), verify=access.tls or True)
        super().__init__(Brokers(urls, self._http, try_timeout, access))
        self._shared = SharedRequests(self._brokers)
        self._writers = Writers(self._brokers)

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        await self.close()

    async def close(self) -> None:
        """Leaves all groups, which includes waiting up to 10 seconds for their last acks."""
        try:
            await asyncio.gather(*(consumer.close() for consumer in self._consumers))
        finally:
            try:
                await self._shared.close()
            finally:
                await self._http.aclose()

    async def create_topic(
        self,
        topic: str,
        *,
        partitions: int | None = None,
        replication_factor: int | None = None,
        config: Mapping[str, Any] | None = None,
        timeout: float = CALL_TIMEOUT,
        max_tries: int | None = None,
    ) -> None:
        """Creates the topic, or verifies that it exists with these settings."""
        wanted = {"partitions": partitions, "replicationFactor": replication_factor, "config": config}
        try:
            await self._brokers.request(
                "PUT",
                topic_path(topic),
                headers={"content-type": "application/json", "if-none-match": "*"},
                content=json.dumps(without_none(wanted)).encode(),
                timeout=timeout,
                max_tries=max_tries,
            )
        except SynodProblem as problem:
            if problem.code != "already-exists":
                raise

    async def produce(
        self,
        topic: str,
        records: Sequence[NewRecord],
        *,
        idempotency_key: str | None = None,
        from_record: GroupRecord | None = None,
        acks: Literal["majority", "all"] | None = None,
        expected_offset: int | None = None,
        timeout: float = CALL_TIMEOUT,
        max_tries: int | None = None,
    ) -> Sequence[Receipt]:
        """
        Stores up to 1,000 records and returns one receipt each, in order, once a majority has them on disk. After a
        SynodProblem with `side_effects_possible`, or NoResponse with `was_sent`, they may have been stored.
        Concurrent calls share requests, unless they have a condition or one of the arguments below. Each call gets its own
        receipts or error, and cancelling it does not affect the others.

        `idempotency_key` (default: random): repeating a call with the same key stores its records once, but only for
        10 minutes and while the key is among the partition's last 100,000 (topic settings `dedupWindowMs`,
        `dedupWindowCount`). For a load that may be repeated later, use `ingest`.
        `from_record`: stores the output of that record once, even if it is processed twice. Make one call per record
        and topic, before the record is done; any other raises RuntimeError.
        `expected_offset`: stored only if that offset is next in their one partition, else `offset-mismatch`.
        With a record's `expected_key_offset`, the call is stored only if the latest record of that key has this offset, or with -1
        if the key has no value, else `key-changed`. All records must then go to one partition.

        >>> [receipt] = await client.produce("orders", [NewRecord.json({"amount": 12}, key="ada")])
        >>> print(receipt.partition, receipt.offset)
        """
        if idempotency_key is None and from_record is None and expected_offset is None and may_share(records):
            return await self._shared.produce(topic, records, acks, timeout, max_tries)
        payload = Payload.batch(records)
        call = Produce(self._brokers, topic, payload, acks, expected_offset, timeout, max_tries)
        return await call.run(idempotency_key, from_record)

    async def produce_bytes(
        self,
        topic: str,
        value: bytes,
        *,
        key: str | bytes | None = None,
        partition: int | None = None,
        priority: int | None = None,
        content_type: str = "application/octet-stream",
        headers: Mapping[str, str | bytes] | None = None,
        idempotency_key: str | None = None,
        from_record: GroupRecord | None = None,
        acks: Literal["majority", "all"] | None = None,
        expected_offset: int | None = None,
        timeout: float = CALL_TIMEOUT,
        max_tries: int | None = None,
    ) -> Receipt:
        """Like `produce`, for one raw value, in a request of its own. `idempotency_key` lasts 10 minutes by default."""
        place = {**key_member(key), "partition": partition, "priority": priority}
        payload = Payload.raw(value, place, content_type, headers or {})
        call = Produce(self._brokers, topic, payload, acks, expected_offset, timeout, max_tries)
        return (await call.run(idempotency_key, from_record))[0]

    async def produce_later(
        self,
        topic: str,
        record: NewRecord,
        *,
        delay: float | timedelta | None = None,
        at: datetime | None = None,
        timeout: float = CALL_TIMEOUT,
    ) -> ScheduleReceipt:
        """
        Appends the record exactly once, after `delay` (seconds) or `at` a time, and returns once a majority has its schedule on
        disk. The receipt has the schedule's random name, for `schedules(topic).cancel`. Its retries schedule nothing twice.
        """
        return await self.schedules(topic, timeout=timeout).put(
            secrets.token_hex(16), record, delay=delay, at=at
        )

    def jobs(self, topic: str, group: str, *, timeout: float = CALL_TIMEOUT) -> Jobs:
        """Gets the state of single jobs of a consumer group, and cancels them. `timeout`: seconds for each request."""
        return Jobs(self._brokers, topic, group, timeout)

    def schedules(self, topic: str, *, timeout: float = CALL_TIMEOUT) -> Schedules:
        """Puts, gets, lists, cancels and runs the named and recurring schedules of a topic. `timeout`: seconds for each request."""
        return Schedules(self._brokers, topic, timeout)

    async def transact(
        self,
        records: Sequence[tuple[str, NewRecord]],
        *,
        done: GroupRecord | Sequence[GroupRecord] = (),
        idempotency_key: str | None = None,
        timeout: float = CALL_TIMEOUT,
        max_tries: int | None = None,
    ) -> Sequence[Receipt]:
        """
        Stores up to 1,000 pairs of a topic and a record, and acknowledges the records in `done`: all of it, or nothing.
        Returns one receipt for each record, in order. Raises `delivery-lost` if this worker no longer holds a record of
        `done`. In ordered mode, those are the next records of their partitions. `idempotency_key` lasts 10 minutes.
        Unless a transaction commits, the records of `done` come again, even if their handler returns.

        >>> async def bill(order: GroupRecord) -> None:
        ...     await client.transact([("invoices", NewRecord.json(order.value))], done=order)
        >>> await client.work("orders", bill, group="billing")
        """
        return await transact(self._brokers, records, done, idempotency_key, timeout, max_tries)

    async def ingest(
        self, topic: str, records: Source, *, load_id: str, timeout: float = CALL_TIMEOUT
    ) -> IngestResult:
        """
        Loads a finite iterable or async iterable of any size into an existing topic, reading it once and surviving broker
        failures. Running it again with the same load id and the same records in the same order stores only what is missing; do
        that after any error. Records with neither key nor partition all go to one partition.

        `load_id` names this input, in 1 to 60 visible ASCII characters. It has no time limit: a partition remembers its 10,000
        most recent producers, and a load uses up to two. `timeout`: seconds for each request. Raises SynodProblem
        `idempotency-key-reused` if it finds that the input has changed; the first batch and the last five of each
        partition are compared.
        """
        return await Ingest(self._brokers, topic_path(topic), load_id, timeout).run(records)

    async def read_bytes(
        self,
        topic: str,
        partition: int,
        offset: int,
        *,
        read_after: Sequence[Receipt] = (),
        timeout: float = CALL_TIMEOUT,
    ) -> bytes:
        """Returns the raw value of one record; a tombstone has none. For `read_after`, see `read_page`."""
        path = f"{topic_path(topic)}/partitions/{partition}/records/{offset}"
        answer = await self._brokers.request("GET", path, headers=_read_headers(read_after), timeout=timeout)
        return answer.content

    async def read_page(
        self,
        topic: str,
        *,
        start: str | None = None,
        until: str | None = None,
        cursor: str | None = None,
        selection: Selection | None = None,
        order: Literal["oldest", "newest"] | None = None,
        limit: int | None = None,
        wait: float = 0,
        read_after: Sequence[Receipt] = (),
        timeout: float | None = None,
    ) -> Page:
        """
        Reads one page from all partitions, from `start` (default: earliest) or `cursor`: 100 records, or `limit` up
        to 1,000. `read_after`: receipts of writes that the read must see, at any broker. `wait`: if there is
        no record yet, seconds to wait for one, at most 60. `timeout` defaults to 30 seconds plus `wait`.
        `order`: 'newest' reads backwards, by default from the end. Repeat it, and `selection`, with each cursor.
        `until`: where to end (exclusive), in the forms of `start`. For the next page, pass the `until` of this one.
        """
        timeout = CALL_TIMEOUT + wait if timeout is None else timeout
        wait_text = f"{round(wait * 1000)}ms" if wait else None
        start = start if cursor is None else f"cursor:{cursor}"
        where = {"from": start, "until": until, "order": order, **selection_query(selection)}
        query: Query = {**where, "limit": limit, "wait": wait_text}
        path, headers = f"{topic_path(topic)}/records", _read_headers(read_after)
        answer = await self._brokers.request("GET", path, query=query, headers=headers, timeout=timeout)
        try:
            return Page.of_json(answer.json())
        except (ValueError, RecursionError) as cause:
            raise SynodError(f"A record cannot be decoded: {cause}. `stream` says which.") from cause

    async def stream(
        self,
        topic: str,
        *,
        start: str = "earliest",
        until: str = "latest",
        partition: int | None = None,
        selection: Selection | None = None,
        read_after: Sequence[Receipt] = (),
        timeout: float = CALL_TIMEOUT,
    ) -> AsyncIterator[Record]:
        """
        Streams the records from `start` up to `until` (exclusive) over one HTTP connection with
        backpressure. Unlike `subscribe`, it does not reconnect (NoResponse). `timeout` applies until it starts.
        """
        where = {"from": start, "partition": partition, **selection_query(selection)}
        response = await self._brokers.request(
            "GET",
            f"{topic_path(topic)}/stream",
            query={**where, "until": until},
            headers=_read_headers(read_after),
            timeout=timeout,
            is_stream=True,
        )
        try:
            async for line in lines_of(response, self._brokers.liveness[self._brokers.current]):
                if (record := record_of(line)) is None:
                    return
                yield record
            raise NoResponse("The stream was closed before its end.", was_sent=True)
        except (httpx.TransportError, TimeoutError) as cause:
            raise NoResponse("The stream broke.", was_sent=True) from cause
        finally:
            await response.aclose()

    def subscribe(
        self,
        topic: str,
        *,
        start: Start = "earliest",
        until: str | None = None,
        cursor: str | None = None,
        partitions: list[int] | None = None,
        selection: Selection | None = None,
        credit: Credit | None = None,
        model: type[Value] | None = None,
        on_invalid: OnInvalid | None = None,
    ) -> Subscription[Value]:
        """
        Follows the topic: see Subscription. `start`: 'earliest', 'latest', '-10',
        '2026-01-31T12:00:00Z', or the next offset of each partition, {0: 17, 1: 12}. `cursor`: that of a batch or page
        to resume after; takes precedence over `start`. `until`: where to end (exclusive), in the text forms of `start`,
        or 'tombstone' with a selection of one key.
        `model`: a dataclass or a pydantic model, of which each `value` is then an instance. A value that does not fit raises
        InvalidValue, or is skipped after `on_invalid` has got that error.

        >>> async with client.subscribe("orders") as orders:
        ...     async for order in orders:
        ...         print(order.key, order.value)
        """
        where = (start, cursor, partitions, selection)
        feed = Feed(self._brokers, topic, credit or Credit(), *where, until=until, can_end=True)
        return Subscription(feed, model, on_invalid)

    def subscribe_batches(
        self,
        topic: str,
        *,
        start: Start = "earliest",
        until: str | None = None,
        cursor: str | None = None,
        partitions: list[int] | None = None,
        selection: Selection | None = None,
        limit: int = 500,
        wait: float = 0.2,
        model: type[Value] | None = None,
        on_invalid: OnInvalid | None = None,
    ) -> BatchSubscription[Value]:
        """
        Like `subscribe`, but yields batches, each with the cursor to store together with its result. A batch ends at `limit`
        records, at 2 MiB of keys and values, or `wait` seconds after its first record.
        """
        where = (start, cursor, partitions, selection)
        feed = Feed(self._brokers, topic, Credit(limit), *where, until=until, can_end=True)
        return BatchSubscription(feed, wait, model, on_invalid)

    def subscribe_pattern(
        self,
        pattern: str,
        *,
        start: str = "earliest",
        cursor: str | None = None,
        selection: Selection | None = None,
        limit: int = 500,
        wait: float = 0.2,
    ) -> PatternSubscription:
        """
        Like `subscribe_batches`, for all topics that match a pattern such as 'orders-*', as they come and go. `start` applies to
        those that exist now, and later ones are read from their beginning.
        """
        return PatternSubscription(self._brokers, pattern, start, cursor, selection, limit, wait)

    def values(self, topic: str, *, timeout: float = CALL_TIMEOUT) -> Values:
        """Gets, puts, deletes and lists the latest values of a topic's keys. `timeout`: seconds for each request."""
        return Values(self._brokers, topic, timeout)

    def writer(self, topic: str, key: Key, *, timeout: float = CALL_TIMEOUT) -> Writer:
        """
        Writes a short stream, such as an LLM's answer, to an unused key of a topic with `keyIndex`. Read it with
        `until="tombstone"`. `timeout`: seconds for each request with its retries. Close the writer before the client.

        >>> writer = client.writer("answers", "answer-17")
        >>> writer.write(NewRecord.text("Hello"))
        >>> await writer.close()
        """
        return self._writers.open(topic, key, timeout)

    def table(self, topic: str, *, key_prefix: str | None = None, on_change: OnChange | None = None) -> Table:
        """See Table. After each change since it was loaded, `on_change` gets the key and its record, or None if it is gone."""
        return Table(self._brokers, topic, self.values(topic), key_prefix, on_change)

    async def erase(self, topic: str, keys: Sequence[Key], *, timeout: float = CALL_TIMEOUT) -> None:
        """
        Erases all records of these keys from all disks, and returns when that is done. It waits for brokers that are down;
        `timeout` applies to each request. The erasure goes on if the call is cancelled.
        """
        await erase_keys(self._brokers, topic, keys, timeout)

    async def create_token(
        self,
        *,
        grants: Sequence[str] | None = None,
        subject: str | None = None,
        limits: Mapping[str, int] | None = None,
        expires_in: float | None = None,
        timeout: float = CALL_TIMEOUT,
        max_tries: int | None = None,
    ) -> Token:
        """
        Creates a short-lived token from the client's API key. `grants`: a subset of the API key's grants, such as 'read:orders'
        (default: all of them). `subject` names the token's user in the audit log. `expires_in`: seconds (default: an hour).
        `limits`: those of the subject at each broker: 'requestsPerSecond', 'produceBytesPerSecond', 'readBytesPerSecond' and
        'streams' (default: a quarter of each limit of the API key).
        """
        expires_in_ms = None if expires_in is None else round(expires_in * 1_000)
        wanted = {
            "grants": grants,
            "subject": subject,
            "limits": dict(limits) if limits else None,
            "expiresInMs": expires_in_ms,
        }
        answer = await self._brokers.request(
            "POST",
            "/v1/tokens",
            headers={"content-type": "application/json"},
            content=json.dumps(without_none(wanted)).encode(),
            timeout=timeout,
            max_tries=max_tries,
        )
        created = answer.json()
        return Token(created["token"], datetime.fromisoformat(created["expiresAt"]))

    async def renew_token(self) -> None:
        """
        Calls the `token` function now, for example after the user's grants have changed, and returns once all open sockets have
        the new token. If it is of another API key or subject, they reconnect instead. Raises NoResponse if the function fails,
        SynodProblem if a socket's broker refuses the token, and TypeError without a `token` function. Sockets then keep their old token.
        """
        await self._brokers.access.renew()

    async def get(self, path: str, *, timeout: float | None = None) -> Any:
        """Sends any other read-only request. The default `timeout` is 30 s plus the `wait` in the path."""
        timeout = CALL_TIMEOUT + wait_of(path) if timeout is None else timeout
        return (await self._brokers.request("GET", path, timeout=timeout)).json()


def _read_headers(read_after: Sequence[Receipt]) -> dict[str, str]:
    return {"read-after": places_of(read_after)} if read_after else {}
