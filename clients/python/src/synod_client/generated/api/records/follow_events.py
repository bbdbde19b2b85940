from http import HTTPStatus
from typing import Any, cast
from urllib.parse import quote

import httpx

from ...client import AuthenticatedClient, Client
from ...models.follow_events_consistency import FollowEventsConsistency
from ...models.follow_events_redirect import FollowEventsRedirect
from ...models.problem import Problem
from ...types import UNSET, Response, Unset


def _get_kwargs(
    topic: str,
    *,
    from_: str | Unset = UNSET,
    partition: int | Unset = UNSET,
    consistency: FollowEventsConsistency | Unset = FollowEventsConsistency.LOCAL,
    redirect: FollowEventsRedirect | Unset = FollowEventsRedirect.FALSE,
    ticket: str | Unset = UNSET,
    last_event_id_query: str | Unset = UNSET,
    read_after: str | Unset = UNSET,
    last_event_id_header: str | Unset = UNSET,
) -> dict[str, Any]:
    headers: dict[str, Any] = {}
    if not isinstance(read_after, Unset):
        headers["read-after"] = read_after

    if not isinstance(last_event_id_header, Unset):
        headers["last-event-id"] = last_event_id_header

    params: dict[str, Any] = {}

    params["from"] = from_

    params["partition"] = partition

    json_consistency: str | Unset = UNSET
    if not isinstance(consistency, Unset):
        json_consistency = consistency.value

    params["consistency"] = json_consistency

    json_redirect: str | Unset = UNSET
    if not isinstance(redirect, Unset):
        json_redirect = redirect.value

    params["redirect"] = json_redirect

    params["ticket"] = ticket

    params["lastEventId"] = last_event_id_query

    params = {k: v for k, v in params.items() if v is not UNSET and v is not None}

    _kwargs: dict[str, Any] = {
        "method": "get",
        "url": "/v1/topics/{topic}/events".format(
            topic=quote(str(topic), safe=""),
        ),
        "params": params,
    }

    _kwargs["headers"] = headers
    return _kwargs


def _parse_response(
    *, client: AuthenticatedClient | Client, response: httpx.Response
) -> Any | Problem | str:
    if response.status_code == 200:
        response_200 = response.text
        return response_200

    if response.status_code == 307:
        response_307 = cast(Any, None)
        return response_307

    if response.status_code == 400:
        response_400 = Problem.from_dict(response.json())

        return response_400

    if response.status_code == 401:
        response_401 = Problem.from_dict(response.json())

        return response_401

    if response.status_code == 403:
        response_403 = Problem.from_dict(response.json())

        return response_403

    if response.status_code == 404:
        response_404 = Problem.from_dict(response.json())

        return response_404

    if response.status_code == 410:
        response_410 = Problem.from_dict(response.json())

        return response_410

    if response.status_code == 416:
        response_416 = Problem.from_dict(response.json())

        return response_416

    if response.status_code == 429:
        response_429 = Problem.from_dict(response.json())

        return response_429

    if response.status_code == 503:
        response_503 = Problem.from_dict(response.json())

        return response_503

    if response.status_code == 504:
        response_504 = Problem.from_dict(response.json())

        return response_504

    response_default = Problem.from_dict(response.json())

    return response_default


def _build_response(
    *, client: AuthenticatedClient | Client, response: httpx.Response
) -> Response[Any | Problem | str]:
    return Response(
        status_code=HTTPStatus(response.status_code),
        content=response.content,
        headers=response.headers,
        parsed=_parse_response(client=client, response=response),
    )


def sync_detailed(
    topic: str,
    *,
    client: AuthenticatedClient | Client,
    from_: str | Unset = UNSET,
    partition: int | Unset = UNSET,
    consistency: FollowEventsConsistency | Unset = FollowEventsConsistency.LOCAL,
    redirect: FollowEventsRedirect | Unset = FollowEventsRedirect.FALSE,
    ticket: str | Unset = UNSET,
    last_event_id_query: str | Unset = UNSET,
    read_after: str | Unset = UNSET,
    last_event_id_header: str | Unset = UNSET,
) -> Response[Any | Problem | str]:
    """Read records as they arrive, as server-sent events

     For EventSource. Each event is a `Record`, and its id is the cursor after that record, so a browser
    that reconnects neither skips nor repeats records. The broker sends a comment after every 15 idle
    seconds. If the records at the cursor are gone, a `reset` event gives the `reason` (and after a
    trim, the number `lost`), and the stream continues at the earliest record. A failure ends the stream
    with a `problem` event. If `Accept` includes `text/event-stream`, a transient failure or a missing
    topic is always reported that way, with status 200, because any other status stops an EventSource
    permanently. Needs `read:{topic}`.

    Args:
        topic (str): The name of a topic. Example: orders.
        from_ (str | Unset): The start position: an offset (single partition only), `0@17,1@12`
            (partition@offset; other partitions start at their earliest record), `earliest`, `latest`,
            `-N` (the last N records of each partition), `time:RFC3339` (the first record appended at
            or after that time), or `cursor:…` (where an earlier read ended). Example: earliest.
        partition (int | Unset): Read only this partition.
        consistency (FollowEventsConsistency | Unset): How fresh the read must be. `local`: this
            broker serves its committed records, including every write that it has acknowledged, and
            asks the leader if it lags by more than `maxLagMs`. `leader`: the partition leader serves
            the read. `linearizable`: the leader first confirms its leadership with a majority, so the
            read includes every earlier acknowledged write. For streams and subscriptions, this
            applies only to the start position. Default: FollowEventsConsistency.LOCAL.
        redirect (FollowEventsRedirect | Unset): `true` returns 307 if one other broker leads all
            partitions of the request. Default: FollowEventsRedirect.FALSE.
        ticket (str | Unset): From POST /v1/tickets, for clients that cannot send `Authorization`.
            Such a request is never redirected.
        last_event_id_query (str | Unset): Last-Event-ID for EventSource polyfills. The header
            takes precedence.
        read_after (str | Unset): A comma-separated list of partition@offset from receipts. The
            read waits for these records, so you can read your own writes on any broker. Example:
            0@17.
        last_event_id_header (str | Unset): The id of the last event received. Overrides `from`.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Response[Any | Problem | str]
    """

    kwargs = _get_kwargs(
        topic=topic,
        from_=from_,
        partition=partition,
        consistency=consistency,
        redirect=redirect,
        ticket=ticket,
        last_event_id_query=last_event_id_query,
        read_after=read_after,
        last_event_id_header=last_event_id_header,
    )

    response = client.get_httpx_client().request(
        **kwargs,
    )

    return _build_response(client=client, response=response)


def sync(
    topic: str,
    *,
    client: AuthenticatedClient | Client,
    from_: str | Unset = UNSET,
    partition: int | Unset = UNSET,
    consistency: FollowEventsConsistency | Unset = FollowEventsConsistency.LOCAL,
    redirect: FollowEventsRedirect | Unset = FollowEventsRedirect.FALSE,
    ticket: str | Unset = UNSET,
    last_event_id_query: str | Unset = UNSET,
    read_after: str | Unset = UNSET,
    last_event_id_header: str | Unset = UNSET,
) -> Any | Problem | str | None:
    """Read records as they arrive, as server-sent events

     For EventSource. Each event is a `Record`, and its id is the cursor after that record, so a browser
    that reconnects neither skips nor repeats records. The broker sends a comment after every 15 idle
    seconds. If the records at the cursor are gone, a `reset` event gives the `reason` (and after a
    trim, the number `lost`), and the stream continues at the earliest record. A failure ends the stream
    with a `problem` event. If `Accept` includes `text/event-stream`, a transient failure or a missing
    topic is always reported that way, with status 200, because any other status stops an EventSource
    permanently. Needs `read:{topic}`.

    Args:
        topic (str): The name of a topic. Example: orders.
        from_ (str | Unset): The start position: an offset (single partition only), `0@17,1@12`
            (partition@offset; other partitions start at their earliest record), `earliest`, `latest`,
            `-N` (the last N records of each partition), `time:RFC3339` (the first record appended at
            or after that time), or `cursor:…` (where an earlier read ended). Example: earliest.
        partition (int | Unset): Read only this partition.
        consistency (FollowEventsConsistency | Unset): How fresh the read must be. `local`: this
            broker serves its committed records, including every write that it has acknowledged, and
            asks the leader if it lags by more than `maxLagMs`. `leader`: the partition leader serves
            the read. `linearizable`: the leader first confirms its leadership with a majority, so the
            read includes every earlier acknowledged write. For streams and subscriptions, this
            applies only to the start position. Default: FollowEventsConsistency.LOCAL.
        redirect (FollowEventsRedirect | Unset): `true` returns 307 if one other broker leads all
            partitions of the request. Default: FollowEventsRedirect.FALSE.
        ticket (str | Unset): From POST /v1/tickets, for clients that cannot send `Authorization`.
            Such a request is never redirected.
        last_event_id_query (str | Unset): Last-Event-ID for EventSource polyfills. The header
            takes precedence.
        read_after (str | Unset): A comma-separated list of partition@offset from receipts. The
            read waits for these records, so you can read your own writes on any broker. Example:
            0@17.
        last_event_id_header (str | Unset): The id of the last event received. Overrides `from`.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Any | Problem | str
    """

    return sync_detailed(
        topic=topic,
        client=client,
        from_=from_,
        partition=partition,
        consistency=consistency,
        redirect=redirect,
        ticket=ticket,
        last_event_id_query=last_event_id_query,
        read_after=read_after,
        last_event_id_header=last_event_id_header,
    ).parsed


async def asyncio_detailed(
    topic: str,
    *,
    client: AuthenticatedClient | Client,
    from_: str | Unset = UNSET,
    partition: int | Unset = UNSET,
    consistency: FollowEventsConsistency | Unset = FollowEventsConsistency.LOCAL,
    redirect: FollowEventsRedirect | Unset = FollowEventsRedirect.FALSE,
    ticket: str | Unset = UNSET,
    last_event_id_query: str | Unset = UNSET,
    read_after: str | Unset = UNSET,
    last_event_id_header: str | Unset = UNSET,
) -> Response[Any | Problem | str]:
    """Read records as they arrive, as server-sent events

     For EventSource. Each event is a `Record`, and its id is the cursor after that record, so a browser
    that reconnects neither skips nor repeats records. The broker sends a comment after every 15 idle
    seconds. If the records at the cursor are gone, a `reset` event gives the `reason` (and after a
    trim, the number `lost`), and the stream continues at the earliest record. A failure ends the stream
    with a `problem` event. If `Accept` includes `text/event-stream`, a transient failure or a missing
    topic is always reported that way, with status 200, because any other status stops an EventSource
    permanently. Needs `read:{topic}`.

    Args:
        topic (str): The name of a topic. Example: orders.
        from_ (str | Unset): The start position: an offset (single partition only), `0@17,1@12`
            (partition@offset; other partitions start at their earliest record), `earliest`, `latest`,
            `-N` (the last N records of each partition), `time:RFC3339` (the first record appended at
            or after that time), or `cursor:…` (where an earlier read ended). Example: earliest.
        partition (int | Unset): Read only this partition.
        consistency (FollowEventsConsistency | Unset): How fresh the read must be. `local`: this
            broker serves its committed records, including every write that it has acknowledged, and
            asks the leader if it lags by more than `maxLagMs`. `leader`: the partition leader serves
            the read. `linearizable`: the leader first confirms its leadership with a majority, so the
            read includes every earlier acknowledged write. For streams and subscriptions, this
            applies only to the start position. Default: FollowEventsConsistency.LOCAL.
        redirect (FollowEventsRedirect | Unset): `true` returns 307 if one other broker leads all
            partitions of the request. Default: FollowEventsRedirect.FALSE.
        ticket (str | Unset): From POST /v1/tickets, for clients that cannot send `Authorization`.
            Such a request is never redirected.
        last_event_id_query (str | Unset): Last-Event-ID for EventSource polyfills. The header
            takes precedence.
        read_after (str | Unset): A comma-separated list of partition@offset from receipts. The
            read waits for these records, so you can read your own writes on any broker. Example:
            0@17.
        last_event_id_header (str | Unset): The id of the last event received. Overrides `from`.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Response[Any | Problem | str]
    """

    kwargs = _get_kwargs(
        topic=topic,
        from_=from_,
        partition=partition,
        consistency=consistency,
        redirect=redirect,
        ticket=ticket,
        last_event_id_query=last_event_id_query,
        read_after=read_after,
        last_event_id_header=last_event_id_header,
    )

    response = await client.get_async_httpx_client().request(**kwargs)

    return _build_response(client=client, response=response)


async def asyncio(
    topic: str,
    *,
    client: AuthenticatedClient | Client,
    from_: str | Unset = UNSET,
    partition: int | Unset = UNSET,
    consistency: FollowEventsConsistency | Unset = FollowEventsConsistency.LOCAL,
    redirect: FollowEventsRedirect | Unset = FollowEventsRedirect.FALSE,
    ticket: str | Unset = UNSET,
    last_event_id_query: str | Unset = UNSET,
    read_after: str | Unset = UNSET,
    last_event_id_header: str | Unset = UNSET,
) -> Any | Problem | str | None:
    """Read records as they arrive, as server-sent events

     For EventSource. Each event is a `Record`, and its id is the cursor after that record, so a browser
    that reconnects neither skips nor repeats records. The broker sends a comment after every 15 idle
    seconds. If the records at the cursor are gone, a `reset` event gives the `reason` (and after a
    trim, the number `lost`), and the stream continues at the earliest record. A failure ends the stream
    with a `problem` event. If `Accept` includes `text/event-stream`, a transient failure or a missing
    topic is always reported that way, with status 200, because any other status stops an EventSource
    permanently. Needs `read:{topic}`.

    Args:
        topic (str): The name of a topic. Example: orders.
        from_ (str | Unset): The start position: an offset (single partition only), `0@17,1@12`
            (partition@offset; other partitions start at their earliest record), `earliest`, `latest`,
            `-N` (the last N records of each partition), `time:RFC3339` (the first record appended at
            or after that time), or `cursor:…` (where an earlier read ended). Example: earliest.
        partition (int | Unset): Read only this partition.
        consistency (FollowEventsConsistency | Unset): How fresh the read must be. `local`: this
            broker serves its committed records, including every write that it has acknowledged, and
            asks the leader if it lags by more than `maxLagMs`. `leader`: the partition leader serves
            the read. `linearizable`: the leader first confirms its leadership with a majority, so the
            read includes every earlier acknowledged write. For streams and subscriptions, this
            applies only to the start position. Default: FollowEventsConsistency.LOCAL.
        redirect (FollowEventsRedirect | Unset): `true` returns 307 if one other broker leads all
            partitions of the request. Default: FollowEventsRedirect.FALSE.
        ticket (str | Unset): From POST /v1/tickets, for clients that cannot send `Authorization`.
            Such a request is never redirected.
        last_event_id_query (str | Unset): Last-Event-ID for EventSource polyfills. The header
            takes precedence.
        read_after (str | Unset): A comma-separated list of partition@offset from receipts. The
            read waits for these records, so you can read your own writes on any broker. Example:
            0@17.
        last_event_id_header (str | Unset): The id of the last event received. Overrides `from`.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Any | Problem | str
    """

    return (
        await asyncio_detailed(
            topic=topic,
            client=client,
            from_=from_,
            partition=partition,
            consistency=consistency,
            redirect=redirect,
            ticket=ticket,
            last_event_id_query=last_event_id_query,
            read_after=read_after,
            last_event_id_header=last_event_id_header,
        )
    ).parsed
