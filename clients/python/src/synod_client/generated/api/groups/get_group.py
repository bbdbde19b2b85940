from http import HTTPStatus
from typing import Any
from urllib.parse import quote

import httpx

from ...client import AuthenticatedClient, Client
from ...models.group_status import GroupStatus
from ...models.problem import Problem
from ...types import Response


def _get_kwargs(
    topic: str,
    group: str,
) -> dict[str, Any]:

    _kwargs: dict[str, Any] = {
        "method": "get",
        "url": "/v1/topics/{topic}/groups/{group}".format(
            topic=quote(str(topic), safe=""),
            group=quote(str(group), safe=""),
        ),
    }

    return _kwargs


def _parse_response(
    *, client: AuthenticatedClient | Client, response: httpx.Response
) -> GroupStatus | Problem:
    if response.status_code == 200:
        response_200 = GroupStatus.from_dict(response.json())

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

    if response.status_code == 504:
        response_504 = Problem.from_dict(response.json())

        return response_504

    response_default = Problem.from_dict(response.json())

    return response_default


def _build_response(
    *, client: AuthenticatedClient | Client, response: httpx.Response
) -> Response[GroupStatus | Problem]:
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
) -> Response[GroupStatus | Problem]:
    """Show a consumer group with its lag, members and partitions

     `verdict` says whether the group needs attention, and why. Needs `read:{topic}` and `join:{group}`,
    or `manage:{topic}`, or `observe`.

    Args:
        topic (str): The name of a topic. Example: orders.
        group (str): The name of a consumer group. Example: mailer.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Response[GroupStatus | Problem]
    """

    kwargs = _get_kwargs(
        topic=topic,
        group=group,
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
) -> GroupStatus | Problem | None:
    """Show a consumer group with its lag, members and partitions

     `verdict` says whether the group needs attention, and why. Needs `read:{topic}` and `join:{group}`,
    or `manage:{topic}`, or `observe`.

    Args:
        topic (str): The name of a topic. Example: orders.
        group (str): The name of a consumer group. Example: mailer.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        GroupStatus | Problem
    """

    return sync_detailed(
        topic=topic,
        group=group,
        client=client,
    ).parsed


async def asyncio_detailed(
    topic: str,
    group: str,
    *,
    client: AuthenticatedClient | Client,
) -> Response[GroupStatus | Problem]:
    """Show a consumer group with its lag, members and partitions

     `verdict` says whether the group needs attention, and why. Needs `read:{topic}` and `join:{group}`,
    or `manage:{topic}`, or `observe`.

    Args:
        topic (str): The name of a topic. Example: orders.
        group (str): The name of a consumer group. Example: mailer.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Response[GroupStatus | Problem]
    """

    kwargs = _get_kwargs(
        topic=topic,
        group=group,
    )

    response = await client.get_async_httpx_client().request(**kwargs)

    return _build_response(client=client, response=response)


async def asyncio(
    topic: str,
    group: str,
    *,
    client: AuthenticatedClient | Client,
) -> GroupStatus | Problem | None:
    """Show a consumer group with its lag, members and partitions

     `verdict` says whether the group needs attention, and why. Needs `read:{topic}` and `join:{group}`,
    or `manage:{topic}`, or `observe`.

    Args:
        topic (str): The name of a topic. Example: orders.
        group (str): The name of a consumer group. Example: mailer.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        GroupStatus | Problem
    """

    return (
        await asyncio_detailed(
            topic=topic,
            group=group,
            client=client,
        )
    ).parsed
