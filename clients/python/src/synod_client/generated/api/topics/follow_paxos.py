from http import HTTPStatus
from typing import Any
from urllib.parse import quote

import httpx

from ...client import AuthenticatedClient, Client
from ...models.problem import Problem
from ...types import UNSET, Response, Unset


def _get_kwargs(
    topic: str,
    partition: int,
    *,
    slot: int | Unset = UNSET,
    ticket: str | Unset = UNSET,
) -> dict[str, Any]:

    params: dict[str, Any] = {}

    params["slot"] = slot

    params["ticket"] = ticket

    params = {k: v for k, v in params.items() if v is not UNSET and v is not None}

    _kwargs: dict[str, Any] = {
        "method": "get",
        "url": "/v1/topics/{topic}/partitions/{partition}/paxos/events".format(
            topic=quote(str(topic), safe=""),
            partition=quote(str(partition), safe=""),
        ),
        "params": params,
    }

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

    if response.status_code == 404:
        response_404 = Problem.from_dict(response.json())

        return response_404

    if response.status_code == 410:
        response_410 = Problem.from_dict(response.json())

        return response_410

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
    topic: str,
    partition: int,
    *,
    client: AuthenticatedClient | Client,
    slot: int | Unset = UNSET,
    ticket: str | Unset = UNSET,
) -> Response[Problem | str]:
    """Follow the Paxos messages of a partition, as server-sent events

     Each `PaxosEvent` has the messages and disk writes of all replicas for one election, one catch-up or
    one slot, on one clock. The stream starts with what the brokers have kept. Then it adds each
    election and catch-up, and about one slot per second. It never contains the contents of records.
    Each event is one JSON object with a `type` and a `time`. The broker sends a comment every 15
    seconds. A failure ends the stream with a `problem` event. Sessions get the same events with a
    `watch` frame. Needs `observe`.

    Args:
        topic (str): The name of a topic. Example: orders.
        partition (int): The partition number, starting at 0. Example: 0.
        slot (int | Unset): Asks the `paxos` feed for the path of this slot, such as the `Record-
            Slot` of a receipt.
        ticket (str | Unset): From POST /v1/tickets, for clients that cannot send `Authorization`.
            Such a request is never redirected.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Response[Problem | str]
    """

    kwargs = _get_kwargs(
        topic=topic,
        partition=partition,
        slot=slot,
        ticket=ticket,
    )

    response = client.get_httpx_client().request(
        **kwargs,
    )

    return _build_response(client=client, response=response)


def sync(
    topic: str,
    partition: int,
    *,
    client: AuthenticatedClient | Client,
    slot: int | Unset = UNSET,
    ticket: str | Unset = UNSET,
) -> Problem | str | None:
    """Follow the Paxos messages of a partition, as server-sent events

     Each `PaxosEvent` has the messages and disk writes of all replicas for one election, one catch-up or
    one slot, on one clock. The stream starts with what the brokers have kept. Then it adds each
    election and catch-up, and about one slot per second. It never contains the contents of records.
    Each event is one JSON object with a `type` and a `time`. The broker sends a comment every 15
    seconds. A failure ends the stream with a `problem` event. Sessions get the same events with a
    `watch` frame. Needs `observe`.

    Args:
        topic (str): The name of a topic. Example: orders.
        partition (int): The partition number, starting at 0. Example: 0.
        slot (int | Unset): Asks the `paxos` feed for the path of this slot, such as the `Record-
            Slot` of a receipt.
        ticket (str | Unset): From POST /v1/tickets, for clients that cannot send `Authorization`.
            Such a request is never redirected.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Problem | str
    """

    return sync_detailed(
        topic=topic,
        partition=partition,
        client=client,
        slot=slot,
        ticket=ticket,
    ).parsed


async def asyncio_detailed(
    topic: str,
    partition: int,
    *,
    client: AuthenticatedClient | Client,
    slot: int | Unset = UNSET,
    ticket: str | Unset = UNSET,
) -> Response[Problem | str]:
    """Follow the Paxos messages of a partition, as server-sent events

     Each `PaxosEvent` has the messages and disk writes of all replicas for one election, one catch-up or
    one slot, on one clock. The stream starts with what the brokers have kept. Then it adds each
    election and catch-up, and about one slot per second. It never contains the contents of records.
    Each event is one JSON object with a `type` and a `time`. The broker sends a comment every 15
    seconds. A failure ends the stream with a `problem` event. Sessions get the same events with a
    `watch` frame. Needs `observe`.

    Args:
        topic (str): The name of a topic. Example: orders.
        partition (int): The partition number, starting at 0. Example: 0.
        slot (int | Unset): Asks the `paxos` feed for the path of this slot, such as the `Record-
            Slot` of a receipt.
        ticket (str | Unset): From POST /v1/tickets, for clients that cannot send `Authorization`.
            Such a request is never redirected.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Response[Problem | str]
    """

    kwargs = _get_kwargs(
        topic=topic,
        partition=partition,
        slot=slot,
        ticket=ticket,
    )

    response = await client.get_async_httpx_client().request(**kwargs)

    return _build_response(client=client, response=response)


async def asyncio(
    topic: str,
    partition: int,
    *,
    client: AuthenticatedClient | Client,
    slot: int | Unset = UNSET,
    ticket: str | Unset = UNSET,
) -> Problem | str | None:
    """Follow the Paxos messages of a partition, as server-sent events

     Each `PaxosEvent` has the messages and disk writes of all replicas for one election, one catch-up or
    one slot, on one clock. The stream starts with what the brokers have kept. Then it adds each
    election and catch-up, and about one slot per second. It never contains the contents of records.
    Each event is one JSON object with a `type` and a `time`. The broker sends a comment every 15
    seconds. A failure ends the stream with a `problem` event. Sessions get the same events with a
    `watch` frame. Needs `observe`.

    Args:
        topic (str): The name of a topic. Example: orders.
        partition (int): The partition number, starting at 0. Example: 0.
        slot (int | Unset): Asks the `paxos` feed for the path of this slot, such as the `Record-
            Slot` of a receipt.
        ticket (str | Unset): From POST /v1/tickets, for clients that cannot send `Authorization`.
            Such a request is never redirected.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Problem | str
    """

    return (
        await asyncio_detailed(
            topic=topic,
            partition=partition,
            client=client,
            slot=slot,
            ticket=ticket,
        )
    ).parsed
