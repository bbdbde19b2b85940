from http import HTTPStatus
from typing import Any

import httpx

from ...client import AuthenticatedClient, Client
from ...models.problem import Problem
from ...types import UNSET, Response, Unset


def _get_kwargs(
    *,
    after: str | Unset = UNSET,
    ticket: str | Unset = UNSET,
    last_event_id: str | Unset = UNSET,
) -> dict[str, Any]:
    headers: dict[str, Any] = {}
    if not isinstance(last_event_id, Unset):
        headers["last-event-id"] = last_event_id

    params: dict[str, Any] = {}

    params["after"] = after

    params["ticket"] = ticket

    params = {k: v for k, v in params.items() if v is not UNSET and v is not None}

    _kwargs: dict[str, Any] = {
        "method": "get",
        "url": "/v1/cluster/events",
        "params": params,
    }

    _kwargs["headers"] = headers
    return _kwargs


def _parse_response(
    *, client: AuthenticatedClient | Client, response: httpx.Response
) -> Problem | str:
    if response.status_code == 200:
        response_200 = response.text
        return response_200

    if response.status_code == 400:
        response_400 = Problem.from_dict(response.json())

        return response_400

    if response.status_code == 401:
        response_401 = Problem.from_dict(response.json())

        return response_401

    if response.status_code == 403:
        response_403 = Problem.from_dict(response.json())

        return response_403

    if response.status_code == 429:
        response_429 = Problem.from_dict(response.json())

        return response_429

    if response.status_code == 503:
        response_503 = Problem.from_dict(response.json())

        return response_503

    response_default = Problem.from_dict(response.json())

    return response_default


def _build_response(
    *, client: AuthenticatedClient | Client, response: httpx.Response
) -> Response[Problem | str]:
    return Response(
        status_code=HTTPStatus(response.status_code),
        content=response.content,
        headers=response.headers,
        parsed=_parse_response(client=client, response=response),
    )


def sync_detailed(
    *,
    client: AuthenticatedClient | Client,
    after: str | Unset = UNSET,
    ticket: str | Unset = UNSET,
    last_event_id: str | Unset = UNSET,
) -> Response[Problem | str]:
    """Follow what happens in the cluster, as server-sent events

     Starts with a `SnapshotEvent` and the recent history. Then come `BrokerEvent`, `LeaderEvent`,
    `ControllerEvent`, `ReplicaEvent`, `TopicEvent` and `OperationEvent`, and a new snapshot whenever
    the state changes. It covers only the topics that the caller may see, and also works without a
    majority. Each event is one JSON object with a `type` and a `time`. The broker sends a comment every
    15 seconds. A failure ends the stream with a `problem` event. Sessions get the same events with a
    `watch` frame. Needs credentials, but no particular grant.

    Args:
        after (str | Unset): The last id received, to continue after it.
        ticket (str | Unset): From POST /v1/tickets, for clients that cannot send `Authorization`.
            Such a request is never redirected.
        last_event_id (str | Unset): The last id received. Overrides `after`.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Response[Problem | str]
    """

    kwargs = _get_kwargs(
        after=after,
        ticket=ticket,
        last_event_id=last_event_id,
    )

    response = client.get_httpx_client().request(
        **kwargs,
    )

    return _build_response(client=client, response=response)


def sync(
    *,
    client: AuthenticatedClient | Client,
    after: str | Unset = UNSET,
    ticket: str | Unset = UNSET,
    last_event_id: str | Unset = UNSET,
) -> Problem | str | None:
    """Follow what happens in the cluster, as server-sent events

     Starts with a `SnapshotEvent` and the recent history. Then come `BrokerEvent`, `LeaderEvent`,
    `ControllerEvent`, `ReplicaEvent`, `TopicEvent` and `OperationEvent`, and a new snapshot whenever
    the state changes. It covers only the topics that the caller may see, and also works without a
    majority. Each event is one JSON object with a `type` and a `time`. The broker sends a comment every
    15 seconds. A failure ends the stream with a `problem` event. Sessions get the same events with a
    `watch` frame. Needs credentials, but no particular grant.

    Args:
        after (str | Unset): The last id received, to continue after it.
        ticket (str | Unset): From POST /v1/tickets, for clients that cannot send `Authorization`.
            Such a request is never redirected.
        last_event_id (str | Unset): The last id received. Overrides `after`.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Problem | str
    """

    return sync_detailed(
        client=client,
        after=after,
        ticket=ticket,
        last_event_id=last_event_id,
    ).parsed


async def asyncio_detailed(
    *,
    client: AuthenticatedClient | Client,
    after: str | Unset = UNSET,
    ticket: str | Unset = UNSET,
    last_event_id: str | Unset = UNSET,
) -> Response[Problem | str]:
    """Follow what happens in the cluster, as server-sent events

     Starts with a `SnapshotEvent` and the recent history. Then come `BrokerEvent`, `LeaderEvent`,
    `ControllerEvent`, `ReplicaEvent`, `TopicEvent` and `OperationEvent`, and a new snapshot whenever
    the state changes. It covers only the topics that the caller may see, and also works without a
    majority. Each event is one JSON object with a `type` and a `time`. The broker sends a comment every
    15 seconds. A failure ends the stream with a `problem` event. Sessions get the same events with a
    `watch` frame. Needs credentials, but no particular grant.

    Args:
        after (str | Unset): The last id received, to continue after it.
        ticket (str | Unset): From POST /v1/tickets, for clients that cannot send `Authorization`.
            Such a request is never redirected.
        last_event_id (str | Unset): The last id received. Overrides `after`.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Response[Problem | str]
    """

    kwargs = _get_kwargs(
        after=after,
        ticket=ticket,
        last_event_id=last_event_id,
    )

    response = await client.get_async_httpx_client().request(**kwargs)

    return _build_response(client=client, response=response)


async def asyncio(
    *,
    client: AuthenticatedClient | Client,
    after: str | Unset = UNSET,
    ticket: str | Unset = UNSET,
    last_event_id: str | Unset = UNSET,
) -> Problem | str | None:
    """Follow what happens in the cluster, as server-sent events

     Starts with a `SnapshotEvent` and the recent history. Then come `BrokerEvent`, `LeaderEvent`,
    `ControllerEvent`, `ReplicaEvent`, `TopicEvent` and `OperationEvent`, and a new snapshot whenever
    the state changes. It covers only the topics that the caller may see, and also works without a
    majority. Each event is one JSON object with a `type` and a `time`. The broker sends a comment every
    15 seconds. A failure ends the stream with a `problem` event. Sessions get the same events with a
    `watch` frame. Needs credentials, but no particular grant.

    Args:
        after (str | Unset): The last id received, to continue after it.
        ticket (str | Unset): From POST /v1/tickets, for clients that cannot send `Authorization`.
            Such a request is never redirected.
        last_event_id (str | Unset): The last id received. Overrides `after`.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Problem | str
    """

    return (
        await asyncio_detailed(
            client=client,
            after=after,
            ticket=ticket,
            last_event_id=last_event_id,
        )
    ).parsed
