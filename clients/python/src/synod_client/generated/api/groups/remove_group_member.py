from http import HTTPStatus
from typing import Any, cast
from urllib.parse import quote

import httpx

from ...client import AuthenticatedClient, Client
from ...models.problem import Problem
from ...types import Response


def _get_kwargs(
    topic: str,
    group: str,
    member: str,
) -> dict[str, Any]:

    _kwargs: dict[str, Any] = {
        "method": "delete",
        "url": "/v1/topics/{topic}/groups/{group}/members/{member}".format(
            topic=quote(str(topic), safe=""),
            group=quote(str(group), safe=""),
            member=quote(str(member), safe=""),
        ),
    }

    return _kwargs


def _parse_response(
    *, client: AuthenticatedClient | Client, response: httpx.Response
) -> Any | Problem:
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
) -> Response[Any | Problem]:
    return Response(
        status_code=HTTPStatus(response.status_code),
        content=response.content,
        headers=response.headers,
        parsed=_parse_response(client=client, response=response),
    )


def sync_detailed(
    topic: str,
    group: str,
    member: str,
    *,
    client: AuthenticatedClient | Client,
) -> Response[Any | Problem]:
    """Remove a member from an ordered group

     Its partitions go to the other members. A member that is still running can join again. Needs
    `manage:{topic}`.

    Args:
        topic (str): The name of a topic. Example: orders.
        group (str): The name of a consumer group. Example: mailer.
        member (str): The name of a worker. In an ordered group it identifies the member, and in a
            queue it is only shown. Example: worker-1.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Response[Any | Problem]
    """

    kwargs = _get_kwargs(
        topic=topic,
        group=group,
        member=member,
    )

    response = client.get_httpx_client().request(
        **kwargs,
    )

    return _build_response(client=client, response=response)


def sync(
    topic: str,
    group: str,
    member: str,
    *,
    client: AuthenticatedClient | Client,
) -> Any | Problem | None:
    """Remove a member from an ordered group

     Its partitions go to the other members. A member that is still running can join again. Needs
    `manage:{topic}`.

    Args:
        topic (str): The name of a topic. Example: orders.
        group (str): The name of a consumer group. Example: mailer.
        member (str): The name of a worker. In an ordered group it identifies the member, and in a
            queue it is only shown. Example: worker-1.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Any | Problem
    """

    return sync_detailed(
        topic=topic,
        group=group,
        member=member,
        client=client,
    ).parsed


async def asyncio_detailed(
    topic: str,
    group: str,
    member: str,
    *,
    client: AuthenticatedClient | Client,
) -> Response[Any | Problem]:
    """Remove a member from an ordered group

     Its partitions go to the other members. A member that is still running can join again. Needs
    `manage:{topic}`.

    Args:
        topic (str): The name of a topic. Example: orders.
        group (str): The name of a consumer group. Example: mailer.
        member (str): The name of a worker. In an ordered group it identifies the member, and in a
            queue it is only shown. Example: worker-1.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Response[Any | Problem]
    """

    kwargs = _get_kwargs(
        topic=topic,
        group=group,
        member=member,
    )

    response = await client.get_async_httpx_client().request(**kwargs)

    return _build_response(client=client, response=response)


async def asyncio(
    topic: str,
    group: str,
    member: str,
    *,
    client: AuthenticatedClient | Client,
) -> Any | Problem | None:
    """Remove a member from an ordered group

     Its partitions go to the other members. A member that is still running can join again. Needs
    `manage:{topic}`.

    Args:
        topic (str): The name of a topic. Example: orders.
        group (str): The name of a consumer group. Example: mailer.
        member (str): The name of a worker. In an ordered group it identifies the member, and in a
            queue it is only shown. Example: worker-1.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Any | Problem
    """

    return (
        await asyncio_detailed(
            topic=topic,
            group=group,
            member=member,
            client=client,
        )
    ).parsed
