from http import HTTPStatus
from typing import Any
from urllib.parse import quote

import httpx

from ...client import AuthenticatedClient, Client
from ...models.problem import Problem
from ...models.stop_check import StopCheck
from ...types import Response


def _get_kwargs(
    broker: str,
) -> dict[str, Any]:

    _kwargs: dict[str, Any] = {
        "method": "get",
        "url": "/v1/brokers/{broker}/stop-check".format(
            broker=quote(str(broker), safe=""),
        ),
    }

    return _kwargs


def _parse_response(
    *, client: AuthenticatedClient | Client, response: httpx.Response
) -> Problem | StopCheck:
    if response.status_code == 200:
        response_200 = StopCheck.from_dict(response.json())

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

    if response.status_code == 429:
        response_429 = Problem.from_dict(response.json())

        return response_429

    response_default = Problem.from_dict(response.json())

    return response_default


def _build_response(
    *, client: AuthenticatedClient | Client, response: httpx.Response
) -> Response[Problem | StopCheck]:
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
) -> Response[Problem | StopCheck]:
    """Check whether writes would continue without a broker

     Asks all leaders which replicas are in sync. Without the broker, the metadata and each partition
    need a majority in sync, and at least `minInSync`. `internalTopics` is the worst impact on the
    topics that store consumer groups and the audit log. The result reserves nothing: check and stop one
    broker at a time. Needs `observe`.

    Args:
        broker (str): The id of a broker. Example: 1.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Response[Problem | StopCheck]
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
) -> Problem | StopCheck | None:
    """Check whether writes would continue without a broker

     Asks all leaders which replicas are in sync. Without the broker, the metadata and each partition
    need a majority in sync, and at least `minInSync`. `internalTopics` is the worst impact on the
    topics that store consumer groups and the audit log. The result reserves nothing: check and stop one
    broker at a time. Needs `observe`.

    Args:
        broker (str): The id of a broker. Example: 1.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Problem | StopCheck
    """

    return sync_detailed(
        broker=broker,
        client=client,
    ).parsed


async def asyncio_detailed(
    broker: str,
    *,
    client: AuthenticatedClient | Client,
) -> Response[Problem | StopCheck]:
    """Check whether writes would continue without a broker

     Asks all leaders which replicas are in sync. Without the broker, the metadata and each partition
    need a majority in sync, and at least `minInSync`. `internalTopics` is the worst impact on the
    topics that store consumer groups and the audit log. The result reserves nothing: check and stop one
    broker at a time. Needs `observe`.

    Args:
        broker (str): The id of a broker. Example: 1.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Response[Problem | StopCheck]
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
) -> Problem | StopCheck | None:
    """Check whether writes would continue without a broker

     Asks all leaders which replicas are in sync. Without the broker, the metadata and each partition
    need a majority in sync, and at least `minInSync`. `internalTopics` is the worst impact on the
    topics that store consumer groups and the audit log. The result reserves nothing: check and stop one
    broker at a time. Needs `observe`.

    Args:
        broker (str): The id of a broker. Example: 1.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Problem | StopCheck
    """

    return (
        await asyncio_detailed(
            broker=broker,
            client=client,
        )
    ).parsed
