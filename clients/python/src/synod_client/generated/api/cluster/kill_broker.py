from http import HTTPStatus
from typing import Any, cast
from urllib.parse import quote

import httpx

from ...client import AuthenticatedClient, Client
from ...models.problem import Problem
from ...types import Response


def _get_kwargs(
    broker: str,
) -> dict[str, Any]:

    _kwargs: dict[str, Any] = {
        "method": "post",
        "url": "/v1/brokers/{broker}/kill".format(
            broker=quote(str(broker), safe=""),
        ),
    }

    return _kwargs


def _parse_response(
    *, client: AuthenticatedClient | Client, response: httpx.Response
) -> Any | Problem:
    if response.status_code == 202:
        response_202 = cast(Any, None)
        return response_202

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

    if response.status_code == 429:
        response_429 = Problem.from_dict(response.json())

        return response_429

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
    broker: str,
    *,
    client: AuthenticatedClient | Client,
) -> Response[Any | Problem]:
    """Kill a broker of a development cluster

     Sends SIGKILL to the broker’s process, so that you can watch a failover. This exists only under
    `synod dev`, which starts the broker again after 5 seconds. `GET /v1/cluster` then has the field
    `dev`. Needs `operate`.

    Args:
        broker (str): The id of a broker. Example: 1.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Response[Any | Problem]
    """

    kwargs = _get_kwargs(
        broker=broker,
    )

    response = client.get_httpx_client().request(
        **kwargs,
    )

    return _build_response(client=client, response=response)


def sync(
    broker: str,
    *,
    client: AuthenticatedClient | Client,
) -> Any | Problem | None:
    """Kill a broker of a development cluster

     Sends SIGKILL to the broker’s process, so that you can watch a failover. This exists only under
    `synod dev`, which starts the broker again after 5 seconds. `GET /v1/cluster` then has the field
    `dev`. Needs `operate`.

    Args:
        broker (str): The id of a broker. Example: 1.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Any | Problem
    """

    return sync_detailed(
        broker=broker,
        client=client,
    ).parsed


async def asyncio_detailed(
    broker: str,
    *,
    client: AuthenticatedClient | Client,
) -> Response[Any | Problem]:
    """Kill a broker of a development cluster

     Sends SIGKILL to the broker’s process, so that you can watch a failover. This exists only under
    `synod dev`, which starts the broker again after 5 seconds. `GET /v1/cluster` then has the field
    `dev`. Needs `operate`.

    Args:
        broker (str): The id of a broker. Example: 1.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Response[Any | Problem]
    """

    kwargs = _get_kwargs(
        broker=broker,
    )

    response = await client.get_async_httpx_client().request(**kwargs)

    return _build_response(client=client, response=response)


async def asyncio(
    broker: str,
    *,
    client: AuthenticatedClient | Client,
) -> Any | Problem | None:
    """Kill a broker of a development cluster

     Sends SIGKILL to the broker’s process, so that you can watch a failover. This exists only under
    `synod dev`, which starts the broker again after 5 seconds. `GET /v1/cluster` then has the field
    `dev`. Needs `operate`.

    Args:
        broker (str): The id of a broker. Example: 1.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Any | Problem
    """

    return (
        await asyncio_detailed(
            broker=broker,
            client=client,
        )
    ).parsed
