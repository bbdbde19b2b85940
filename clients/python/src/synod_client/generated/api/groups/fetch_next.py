from http import HTTPStatus
from io import BytesIO
from typing import Any, cast
from urllib.parse import quote

import httpx

from ...client import AuthenticatedClient, Client
from ...models.fetch_next_mode import FetchNextMode
from ...models.problem import Problem
from ...types import UNSET, File, Response, Unset


def _get_kwargs(
    topic: str,
    group: str,
    *,
    done: str | Unset = UNSET,
    failed: str | Unset = UNSET,
    released: str | Unset = UNSET,
    delay: str | Unset = UNSET,
    reason: str | Unset = UNSET,
    park: bool | Unset = UNSET,
    wait: str | Unset = UNSET,
    mode: FetchNextMode | Unset = UNSET,
    from_: str | Unset = UNSET,
    create: bool | Unset = UNSET,
    member: str | Unset = UNSET,
    idempotency_key: str | Unset = UNSET,
) -> dict[str, Any]:
    headers: dict[str, Any] = {}
    if not isinstance(idempotency_key, Unset):
        headers["idempotency-key"] = idempotency_key

    params: dict[str, Any] = {}

    params["done"] = done

    params["failed"] = failed

    params["released"] = released

    params["delay"] = delay

    params["reason"] = reason

    params["park"] = park

    params["wait"] = wait

    json_mode: str | Unset = UNSET
    if not isinstance(mode, Unset):
        json_mode = mode.value

    params["mode"] = json_mode

    params["from"] = from_

    params["create"] = create

    params["member"] = member

    params = {k: v for k, v in params.items() if v is not UNSET and v is not None}

    _kwargs: dict[str, Any] = {
        "method": "post",
        "url": "/v1/topics/{topic}/groups/{group}/next".format(
            topic=quote(str(topic), safe=""),
            group=quote(str(group), safe=""),
        ),
        "params": params,
    }

    _kwargs["headers"] = headers
    return _kwargs


def _parse_response(
    *, client: AuthenticatedClient | Client, response: httpx.Response
) -> Any | File | Problem:
    if response.status_code == 200:
        response_200 = File(payload=BytesIO(response.content))

        return response_200

    if response.status_code == 204:
        response_204 = cast(Any, None)
        return response_204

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
) -> Response[Any | File | Problem]:
    return Response(
        status_code=HTTPStatus(response.status_code),
        content=response.content,
        headers=response.headers,
        parsed=_parse_response(client=client, response=response),
    )


def sync_detailed(
    topic: str,
    group: str,
    *,
    client: AuthenticatedClient | Client,
    done: str | Unset = UNSET,
    failed: str | Unset = UNSET,
    released: str | Unset = UNSET,
    delay: str | Unset = UNSET,
    reason: str | Unset = UNSET,
    park: bool | Unset = UNSET,
    wait: str | Unset = UNSET,
    mode: FetchNextMode | Unset = UNSET,
    from_: str | Unset = UNSET,
    create: bool | Unset = UNSET,
    member: str | Unset = UNSET,
    idempotency_key: str | Unset = UNSET,
) -> Response[Any | File | Problem]:
    """Settle the previous record and lease the next one

     A worker needs only this call: process the body, then call again with `Synod-Delivery` as `done` or
    `failed`. A record that is not settled within its lease is delivered again. The first call creates
    the group, unless `autoCreateGroups` is off. Needs `read:{topic}` and `join:{group}`.

    Args:
        topic (str): The name of a topic. Example: orders.
        group (str): The name of a consumer group. Example: mailer.
        done (str | Unset): An earlier delivery whose remaining records were processed. May be
            empty.
        failed (str | Unset): An earlier delivery whose remaining records failed. May be empty.
        released (str | Unset): An earlier delivery whose remaining records are given back without
            counting an attempt. May be empty.
        delay (str | Unset): The time until the next attempt, at most 12 hours. Default: the
            group’s backoff for `failed`, and `1s` for `released`. Example: 10s.
        reason (str | Unset): Shown to operators. The broker keeps the first 200 bytes.
        park (bool | Unset): Another attempt cannot help: park the record at once.
        wait (str | Unset): How long to wait for a record. Default: `20s`. At most `60s`. Example:
            20s.
        mode (FetchNextMode | Unset): The mode of a new group (`ordered` if omitted). An existing
            group with another mode is an error. Example: queue.
        from_ (str | Unset): Where a new group starts: `earliest` (the default), `latest`, or any
            other start position of a read. An existing group ignores it.
        create (bool | Unset): With `false`, a missing group is an error, and is not created.
        member (str | Unset): The name of a worker. In an ordered group it identifies the member,
            and in a queue it is only shown. Example: worker-1.
        idempotency_key (str | Unset): A retry with the same key gets the same records while they
            are leased. Without a key, the records of a lost response return when their lease expires.
            Use a new key for each fetch.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Response[Any | File | Problem]
    """

    kwargs = _get_kwargs(
        topic=topic,
        group=group,
        done=done,
        failed=failed,
        released=released,
        delay=delay,
        reason=reason,
        park=park,
        wait=wait,
        mode=mode,
        from_=from_,
        create=create,
        member=member,
        idempotency_key=idempotency_key,
    )

    response = client.get_httpx_client().request(
        **kwargs,
    )

    return _build_response(client=client, response=response)


def sync(
    topic: str,
    group: str,
    *,
    client: AuthenticatedClient | Client,
    done: str | Unset = UNSET,
    failed: str | Unset = UNSET,
    released: str | Unset = UNSET,
    delay: str | Unset = UNSET,
    reason: str | Unset = UNSET,
    park: bool | Unset = UNSET,
    wait: str | Unset = UNSET,
    mode: FetchNextMode | Unset = UNSET,
    from_: str | Unset = UNSET,
    create: bool | Unset = UNSET,
    member: str | Unset = UNSET,
    idempotency_key: str | Unset = UNSET,
) -> Any | File | Problem | None:
    """Settle the previous record and lease the next one

     A worker needs only this call: process the body, then call again with `Synod-Delivery` as `done` or
    `failed`. A record that is not settled within its lease is delivered again. The first call creates
    the group, unless `autoCreateGroups` is off. Needs `read:{topic}` and `join:{group}`.

    Args:
        topic (str): The name of a topic. Example: orders.
        group (str): The name of a consumer group. Example: mailer.
        done (str | Unset): An earlier delivery whose remaining records were processed. May be
            empty.
        failed (str | Unset): An earlier delivery whose remaining records failed. May be empty.
        released (str | Unset): An earlier delivery whose remaining records are given back without
            counting an attempt. May be empty.
        delay (str | Unset): The time until the next attempt, at most 12 hours. Default: the
            group’s backoff for `failed`, and `1s` for `released`. Example: 10s.
        reason (str | Unset): Shown to operators. The broker keeps the first 200 bytes.
        park (bool | Unset): Another attempt cannot help: park the record at once.
        wait (str | Unset): How long to wait for a record. Default: `20s`. At most `60s`. Example:
            20s.
        mode (FetchNextMode | Unset): The mode of a new group (`ordered` if omitted). An existing
            group with another mode is an error. Example: queue.
        from_ (str | Unset): Where a new group starts: `earliest` (the default), `latest`, or any
            other start position of a read. An existing group ignores it.
        create (bool | Unset): With `false`, a missing group is an error, and is not created.
        member (str | Unset): The name of a worker. In an ordered group it identifies the member,
            and in a queue it is only shown. Example: worker-1.
        idempotency_key (str | Unset): A retry with the same key gets the same records while they
            are leased. Without a key, the records of a lost response return when their lease expires.
            Use a new key for each fetch.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Any | File | Problem
    """

    return sync_detailed(
        topic=topic,
        group=group,
        client=client,
        done=done,
        failed=failed,
        released=released,
        delay=delay,
        reason=reason,
        park=park,
        wait=wait,
        mode=mode,
        from_=from_,
        create=create,
        member=member,
        idempotency_key=idempotency_key,
    ).parsed


async def asyncio_detailed(
    topic: str,
    group: str,
    *,
    client: AuthenticatedClient | Client,
    done: str | Unset = UNSET,
    failed: str | Unset = UNSET,
    released: str | Unset = UNSET,
    delay: str | Unset = UNSET,
    reason: str | Unset = UNSET,
    park: bool | Unset = UNSET,
    wait: str | Unset = UNSET,
    mode: FetchNextMode | Unset = UNSET,
    from_: str | Unset = UNSET,
    create: bool | Unset = UNSET,
    member: str | Unset = UNSET,
    idempotency_key: str | Unset = UNSET,
) -> Response[Any | File | Problem]:
    """Settle the previous record and lease the next one

     A worker needs only this call: process the body, then call again with `Synod-Delivery` as `done` or
    `failed`. A record that is not settled within its lease is delivered again. The first call creates
    the group, unless `autoCreateGroups` is off. Needs `read:{topic}` and `join:{group}`.

    Args:
        topic (str): The name of a topic. Example: orders.
        group (str): The name of a consumer group. Example: mailer.
        done (str | Unset): An earlier delivery whose remaining records were processed. May be
            empty.
        failed (str | Unset): An earlier delivery whose remaining records failed. May be empty.
        released (str | Unset): An earlier delivery whose remaining records are given back without
            counting an attempt. May be empty.
        delay (str | Unset): The time until the next attempt, at most 12 hours. Default: the
            group’s backoff for `failed`, and `1s` for `released`. Example: 10s.
        reason (str | Unset): Shown to operators. The broker keeps the first 200 bytes.
        park (bool | Unset): Another attempt cannot help: park the record at once.
        wait (str | Unset): How long to wait for a record. Default: `20s`. At most `60s`. Example:
            20s.
        mode (FetchNextMode | Unset): The mode of a new group (`ordered` if omitted). An existing
            group with another mode is an error. Example: queue.
        from_ (str | Unset): Where a new group starts: `earliest` (the default), `latest`, or any
            other start position of a read. An existing group ignores it.
        create (bool | Unset): With `false`, a missing group is an error, and is not created.
        member (str | Unset): The name of a worker. In an ordered group it identifies the member,
            and in a queue it is only shown. Example: worker-1.
        idempotency_key (str | Unset): A retry with the same key gets the same records while they
            are leased. Without a key, the records of a lost response return when their lease expires.
            Use a new key for each fetch.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Response[Any | File | Problem]
    """

    kwargs = _get_kwargs(
        topic=topic,
        group=group,
        done=done,
        failed=failed,
        released=released,
        delay=delay,
        reason=reason,
        park=park,
        wait=wait,
        mode=mode,
        from_=from_,
        create=create,
        member=member,
        idempotency_key=idempotency_key,
    )

    response = await client.get_async_httpx_client().request(**kwargs)

    return _build_response(client=client, response=response)


async def asyncio(
    topic: str,
    group: str,
    *,
    client: AuthenticatedClient | Client,
    done: str | Unset = UNSET,
    failed: str | Unset = UNSET,
    released: str | Unset = UNSET,
    delay: str | Unset = UNSET,
    reason: str | Unset = UNSET,
    park: bool | Unset = UNSET,
    wait: str | Unset = UNSET,
    mode: FetchNextMode | Unset = UNSET,
    from_: str | Unset = UNSET,
    create: bool | Unset = UNSET,
    member: str | Unset = UNSET,
    idempotency_key: str | Unset = UNSET,
) -> Any | File | Problem | None:
    """Settle the previous record and lease the next one

     A worker needs only this call: process the body, then call again with `Synod-Delivery` as `done` or
    `failed`. A record that is not settled within its lease is delivered again. The first call creates
    the group, unless `autoCreateGroups` is off. Needs `read:{topic}` and `join:{group}`.

    Args:
        topic (str): The name of a topic. Example: orders.
        group (str): The name of a consumer group. Example: mailer.
        done (str | Unset): An earlier delivery whose remaining records were processed. May be
            empty.
        failed (str | Unset): An earlier delivery whose remaining records failed. May be empty.
        released (str | Unset): An earlier delivery whose remaining records are given back without
            counting an attempt. May be empty.
        delay (str | Unset): The time until the next attempt, at most 12 hours. Default: the
            group’s backoff for `failed`, and `1s` for `released`. Example: 10s.
        reason (str | Unset): Shown to operators. The broker keeps the first 200 bytes.
        park (bool | Unset): Another attempt cannot help: park the record at once.
        wait (str | Unset): How long to wait for a record. Default: `20s`. At most `60s`. Example:
            20s.
        mode (FetchNextMode | Unset): The mode of a new group (`ordered` if omitted). An existing
            group with another mode is an error. Example: queue.
        from_ (str | Unset): Where a new group starts: `earliest` (the default), `latest`, or any
            other start position of a read. An existing group ignores it.
        create (bool | Unset): With `false`, a missing group is an error, and is not created.
        member (str | Unset): The name of a worker. In an ordered group it identifies the member,
            and in a queue it is only shown. Example: worker-1.
        idempotency_key (str | Unset): A retry with the same key gets the same records while they
            are leased. Without a key, the records of a lost response return when their lease expires.
            Use a new key for each fetch.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Any | File | Problem
    """

    return (
        await asyncio_detailed(
            topic=topic,
            group=group,
            client=client,
            done=done,
            failed=failed,
            released=released,
            delay=delay,
            reason=reason,
            park=park,
            wait=wait,
            mode=mode,
            from_=from_,
            create=create,
            member=member,
            idempotency_key=idempotency_key,
        )
    ).parsed
