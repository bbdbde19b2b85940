from http import HTTPStatus
from typing import Any, cast
from urllib.parse import quote

import httpx

from ...client import AuthenticatedClient, Client
from ...models.group_mode import GroupMode
from ...models.problem import Problem
from ...models.subscribe_topic_consistency import SubscribeTopicConsistency
from ...models.subscribe_topic_redirect import SubscribeTopicRedirect
from ...models.subscribe_topic_values import SubscribeTopicValues
from ...types import UNSET, Response, Unset


def _get_kwargs(
    topic: str,
    *,
    from_: str | Unset = UNSET,
    partition: int | Unset = UNSET,
    consistency: SubscribeTopicConsistency | Unset = SubscribeTopicConsistency.LOCAL,
    redirect: SubscribeTopicRedirect | Unset = SubscribeTopicRedirect.FALSE,
    ticket: str | Unset = UNSET,
    batch: int | Unset = UNSET,
    max_bytes: int | Unset = UNSET,
    values: SubscribeTopicValues | Unset = UNSET,
    group: str | Unset = UNSET,
    mode: GroupMode | Unset = UNSET,
    member: str | Unset = UNSET,
    read_after: str | Unset = UNSET,
) -> dict[str, Any]:
    headers: dict[str, Any] = {}
    if not isinstance(read_after, Unset):
        headers["read-after"] = read_after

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

    params["batch"] = batch

    params["maxBytes"] = max_bytes

    json_values: str | Unset = UNSET
    if not isinstance(values, Unset):
        json_values = values.value

    params["values"] = json_values

    params["group"] = group

    json_mode: str | Unset = UNSET
    if not isinstance(mode, Unset):
        json_mode = mode.value

    params["mode"] = json_mode

    params["member"] = member

    params = {k: v for k, v in params.items() if v is not UNSET and v is not None}

    _kwargs: dict[str, Any] = {
        "method": "get",
        "url": "/v1/topics/{topic}/subscribe".format(
            topic=quote(str(topic), safe=""),
        ),
        "params": params,
    }

    _kwargs["headers"] = headers
    return _kwargs


def _parse_response(
    *, client: AuthenticatedClient | Client, response: httpx.Response
) -> Any | Problem:
    if response.status_code == 101:
        response_101 = cast(Any, None)
        return response_101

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

    if response.status_code == 409:
        response_409 = Problem.from_dict(response.json())

        return response_409

    if response.status_code == 410:
        response_410 = Problem.from_dict(response.json())

        return response_410

    if response.status_code == 416:
        response_416 = Problem.from_dict(response.json())

        return response_416

    if response.status_code == 426:
        response_426 = Problem.from_dict(response.json())

        return response_426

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
) -> Response[Any | Problem]:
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
    consistency: SubscribeTopicConsistency | Unset = SubscribeTopicConsistency.LOCAL,
    redirect: SubscribeTopicRedirect | Unset = SubscribeTopicRedirect.FALSE,
    ticket: str | Unset = UNSET,
    batch: int | Unset = UNSET,
    max_bytes: int | Unset = UNSET,
    values: SubscribeTopicValues | Unset = UNSET,
    group: str | Unset = UNSET,
    mode: GroupMode | Unset = UNSET,
    member: str | Unset = UNSET,
    read_after: str | Unset = UNSET,
) -> Response[Any | Problem]:
    """Subscribe over WebSocket: each text frame is one record as JSON

     A plain GET returns 426. The broker sends only as fast as the subscriber reads, and disconnects a
    subscriber that reads nothing for two minutes. If the subscription fails, its last frame is a
    problem. Needs `read:{topic}`.

    Args:
        topic (str): The name of a topic. Example: orders.
        from_ (str | Unset): The start position: an offset (single partition only), `0@17,1@12`
            (partition@offset; other partitions start at their earliest record), `earliest`, `latest`,
            `-N` (the last N records of each partition), `time:RFC3339` (the first record appended at
            or after that time), or `cursor:…` (where an earlier read ended). Example: earliest.
        partition (int | Unset): Read only this partition.
        consistency (SubscribeTopicConsistency | Unset): How fresh the read must be. `local`: this
            broker serves its committed records, including every write that it has acknowledged, and
            asks the leader if it lags by more than `maxLagMs`. `leader`: the partition leader serves
            the read. `linearizable`: the leader first confirms its leadership with a majority, so the
            read includes every earlier acknowledged write. For streams and subscriptions, this
            applies only to the start position. Default: SubscribeTopicConsistency.LOCAL.
        redirect (SubscribeTopicRedirect | Unset): `true` returns 307 if one other broker leads
            all partitions of the request. Default: SubscribeTopicRedirect.FALSE.
        ticket (str | Unset): From POST /v1/tickets, for clients that cannot send `Authorization`.
            Such a request is never redirected.
        batch (int | Unset): Send arrays of up to this many records per frame.
        max_bytes (int | Unset): The maximum frame size. A larger record is replaced by a
            reference: its position, `omitted: true`, the `size` of its value, and the `href` to fetch
            it from.
        values (SubscribeTopicValues | Unset): `only` sends the values without metadata.
        group (str | Unset): The name of a consumer group. Example: mailer.
        mode (GroupMode | Unset): `ordered`: each partition has one owner at a time. `queue`: each
            record is leased to one worker at a time.
        member (str | Unset): The name of a worker. In an ordered group it identifies the member,
            and in a queue it is only shown. Example: worker-1.
        read_after (str | Unset): A comma-separated list of partition@offset from receipts. The
            read waits for these records, so you can read your own writes on any broker. Example:
            0@17.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Response[Any | Problem]
    """

    kwargs = _get_kwargs(
        topic=topic,
        from_=from_,
        partition=partition,
        consistency=consistency,
        redirect=redirect,
        ticket=ticket,
        batch=batch,
        max_bytes=max_bytes,
        values=values,
        group=group,
        mode=mode,
        member=member,
        read_after=read_after,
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
    consistency: SubscribeTopicConsistency | Unset = SubscribeTopicConsistency.LOCAL,
    redirect: SubscribeTopicRedirect | Unset = SubscribeTopicRedirect.FALSE,
    ticket: str | Unset = UNSET,
    batch: int | Unset = UNSET,
    max_bytes: int | Unset = UNSET,
    values: SubscribeTopicValues | Unset = UNSET,
    group: str | Unset = UNSET,
    mode: GroupMode | Unset = UNSET,
    member: str | Unset = UNSET,
    read_after: str | Unset = UNSET,
) -> Any | Problem | None:
    """Subscribe over WebSocket: each text frame is one record as JSON

     A plain GET returns 426. The broker sends only as fast as the subscriber reads, and disconnects a
    subscriber that reads nothing for two minutes. If the subscription fails, its last frame is a
    problem. Needs `read:{topic}`.

    Args:
        topic (str): The name of a topic. Example: orders.
        from_ (str | Unset): The start position: an offset (single partition only), `0@17,1@12`
            (partition@offset; other partitions start at their earliest record), `earliest`, `latest`,
            `-N` (the last N records of each partition), `time:RFC3339` (the first record appended at
            or after that time), or `cursor:…` (where an earlier read ended). Example: earliest.
        partition (int | Unset): Read only this partition.
        consistency (SubscribeTopicConsistency | Unset): How fresh the read must be. `local`: this
            broker serves its committed records, including every write that it has acknowledged, and
            asks the leader if it lags by more than `maxLagMs`. `leader`: the partition leader serves
            the read. `linearizable`: the leader first confirms its leadership with a majority, so the
            read includes every earlier acknowledged write. For streams and subscriptions, this
            applies only to the start position. Default: SubscribeTopicConsistency.LOCAL.
        redirect (SubscribeTopicRedirect | Unset): `true` returns 307 if one other broker leads
            all partitions of the request. Default: SubscribeTopicRedirect.FALSE.
        ticket (str | Unset): From POST /v1/tickets, for clients that cannot send `Authorization`.
            Such a request is never redirected.
        batch (int | Unset): Send arrays of up to this many records per frame.
        max_bytes (int | Unset): The maximum frame size. A larger record is replaced by a
            reference: its position, `omitted: true`, the `size` of its value, and the `href` to fetch
            it from.
        values (SubscribeTopicValues | Unset): `only` sends the values without metadata.
        group (str | Unset): The name of a consumer group. Example: mailer.
        mode (GroupMode | Unset): `ordered`: each partition has one owner at a time. `queue`: each
            record is leased to one worker at a time.
        member (str | Unset): The name of a worker. In an ordered group it identifies the member,
            and in a queue it is only shown. Example: worker-1.
        read_after (str | Unset): A comma-separated list of partition@offset from receipts. The
            read waits for these records, so you can read your own writes on any broker. Example:
            0@17.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Any | Problem
    """

    return sync_detailed(
        topic=topic,
        client=client,
        from_=from_,
        partition=partition,
        consistency=consistency,
        redirect=redirect,
        ticket=ticket,
        batch=batch,
        max_bytes=max_bytes,
        values=values,
        group=group,
        mode=mode,
        member=member,
        read_after=read_after,
    ).parsed


async def asyncio_detailed(
    topic: str,
    *,
    client: AuthenticatedClient | Client,
    from_: str | Unset = UNSET,
    partition: int | Unset = UNSET,
    consistency: SubscribeTopicConsistency | Unset = SubscribeTopicConsistency.LOCAL,
    redirect: SubscribeTopicRedirect | Unset = SubscribeTopicRedirect.FALSE,
    ticket: str | Unset = UNSET,
    batch: int | Unset = UNSET,
    max_bytes: int | Unset = UNSET,
    values: SubscribeTopicValues | Unset = UNSET,
    group: str | Unset = UNSET,
    mode: GroupMode | Unset = UNSET,
    member: str | Unset = UNSET,
    read_after: str | Unset = UNSET,
) -> Response[Any | Problem]:
    """Subscribe over WebSocket: each text frame is one record as JSON

     A plain GET returns 426. The broker sends only as fast as the subscriber reads, and disconnects a
    subscriber that reads nothing for two minutes. If the subscription fails, its last frame is a
    problem. Needs `read:{topic}`.

    Args:
        topic (str): The name of a topic. Example: orders.
        from_ (str | Unset): The start position: an offset (single partition only), `0@17,1@12`
            (partition@offset; other partitions start at their earliest record), `earliest`, `latest`,
            `-N` (the last N records of each partition), `time:RFC3339` (the first record appended at
            or after that time), or `cursor:…` (where an earlier read ended). Example: earliest.
        partition (int | Unset): Read only this partition.
        consistency (SubscribeTopicConsistency | Unset): How fresh the read must be. `local`: this
            broker serves its committed records, including every write that it has acknowledged, and
            asks the leader if it lags by more than `maxLagMs`. `leader`: the partition leader serves
            the read. `linearizable`: the leader first confirms its leadership with a majority, so the
            read includes every earlier acknowledged write. For streams and subscriptions, this
            applies only to the start position. Default: SubscribeTopicConsistency.LOCAL.
        redirect (SubscribeTopicRedirect | Unset): `true` returns 307 if one other broker leads
            all partitions of the request. Default: SubscribeTopicRedirect.FALSE.
        ticket (str | Unset): From POST /v1/tickets, for clients that cannot send `Authorization`.
            Such a request is never redirected.
        batch (int | Unset): Send arrays of up to this many records per frame.
        max_bytes (int | Unset): The maximum frame size. A larger record is replaced by a
            reference: its position, `omitted: true`, the `size` of its value, and the `href` to fetch
            it from.
        values (SubscribeTopicValues | Unset): `only` sends the values without metadata.
        group (str | Unset): The name of a consumer group. Example: mailer.
        mode (GroupMode | Unset): `ordered`: each partition has one owner at a time. `queue`: each
            record is leased to one worker at a time.
        member (str | Unset): The name of a worker. In an ordered group it identifies the member,
            and in a queue it is only shown. Example: worker-1.
        read_after (str | Unset): A comma-separated list of partition@offset from receipts. The
            read waits for these records, so you can read your own writes on any broker. Example:
            0@17.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Response[Any | Problem]
    """

    kwargs = _get_kwargs(
        topic=topic,
        from_=from_,
        partition=partition,
        consistency=consistency,
        redirect=redirect,
        ticket=ticket,
        batch=batch,
        max_bytes=max_bytes,
        values=values,
        group=group,
        mode=mode,
        member=member,
        read_after=read_after,
    )

    response = await client.get_async_httpx_client().request(**kwargs)

    return _build_response(client=client, response=response)


async def asyncio(
    topic: str,
    *,
    client: AuthenticatedClient | Client,
    from_: str | Unset = UNSET,
    partition: int | Unset = UNSET,
    consistency: SubscribeTopicConsistency | Unset = SubscribeTopicConsistency.LOCAL,
    redirect: SubscribeTopicRedirect | Unset = SubscribeTopicRedirect.FALSE,
    ticket: str | Unset = UNSET,
    batch: int | Unset = UNSET,
    max_bytes: int | Unset = UNSET,
    values: SubscribeTopicValues | Unset = UNSET,
    group: str | Unset = UNSET,
    mode: GroupMode | Unset = UNSET,
    member: str | Unset = UNSET,
    read_after: str | Unset = UNSET,
) -> Any | Problem | None:
    """Subscribe over WebSocket: each text frame is one record as JSON

     A plain GET returns 426. The broker sends only as fast as the subscriber reads, and disconnects a
    subscriber that reads nothing for two minutes. If the subscription fails, its last frame is a
    problem. Needs `read:{topic}`.

    Args:
        topic (str): The name of a topic. Example: orders.
        from_ (str | Unset): The start position: an offset (single partition only), `0@17,1@12`
            (partition@offset; other partitions start at their earliest record), `earliest`, `latest`,
            `-N` (the last N records of each partition), `time:RFC3339` (the first record appended at
            or after that time), or `cursor:…` (where an earlier read ended). Example: earliest.
        partition (int | Unset): Read only this partition.
        consistency (SubscribeTopicConsistency | Unset): How fresh the read must be. `local`: this
            broker serves its committed records, including every write that it has acknowledged, and
            asks the leader if it lags by more than `maxLagMs`. `leader`: the partition leader serves
            the read. `linearizable`: the leader first confirms its leadership with a majority, so the
            read includes every earlier acknowledged write. For streams and subscriptions, this
            applies only to the start position. Default: SubscribeTopicConsistency.LOCAL.
        redirect (SubscribeTopicRedirect | Unset): `true` returns 307 if one other broker leads
            all partitions of the request. Default: SubscribeTopicRedirect.FALSE.
        ticket (str | Unset): From POST /v1/tickets, for clients that cannot send `Authorization`.
            Such a request is never redirected.
        batch (int | Unset): Send arrays of up to this many records per frame.
        max_bytes (int | Unset): The maximum frame size. A larger record is replaced by a
            reference: its position, `omitted: true`, the `size` of its value, and the `href` to fetch
            it from.
        values (SubscribeTopicValues | Unset): `only` sends the values without metadata.
        group (str | Unset): The name of a consumer group. Example: mailer.
        mode (GroupMode | Unset): `ordered`: each partition has one owner at a time. `queue`: each
            record is leased to one worker at a time.
        member (str | Unset): The name of a worker. In an ordered group it identifies the member,
            and in a queue it is only shown. Example: worker-1.
        read_after (str | Unset): A comma-separated list of partition@offset from receipts. The
            read waits for these records, so you can read your own writes on any broker. Example:
            0@17.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Any | Problem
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
            batch=batch,
            max_bytes=max_bytes,
            values=values,
            group=group,
            mode=mode,
            member=member,
            read_after=read_after,
        )
    ).parsed
