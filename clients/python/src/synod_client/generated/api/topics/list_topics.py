from http import HTTPStatus
from typing import Any

import httpx

from ...client import AuthenticatedClient, Client
from ...models.problem import Problem
from ...models.topic_list import TopicList
from ...types import UNSET, Response, Unset


def _get_kwargs(
    *,
    prefix: str | Unset = UNSET,
    limit: int | Unset = 100,
    page_token: str | Unset = UNSET,
) -> dict[str, Any]:

    params: dict[str, Any] = {}

    params["prefix"] = prefix

    params["limit"] = limit

    params["pageToken"] = page_token

    params = {k: v for k, v in params.items() if v is not UNSET and v is not None}

    _kwargs: dict[str, Any] = {
        "method": "get",
        "url": "/v1/topics",
        "params": params,
    }

    return _kwargs


def _parse_response(
    *, client: AuthenticatedClient | Client, response: httpx.Response
) -> Problem | TopicList:
    if response.status_code == 200:
        response_200 = TopicList.from_dict(response.json())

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

    response_default = Problem.from_dict(response.json())

    return response_default


def _build_response(
    *, client: AuthenticatedClient | Client, response: httpx.Response
) -> Response[Problem | TopicList]:
    return Response(
        status_code=HTTPStatus(response.status_code),
        content=response.content,
        headers=response.headers,
        parsed=_parse_response(client=client, response=response),
    )


def sync_detailed(
    *,
    client: AuthenticatedClient | Client,
    prefix: str | Unset = UNSET,
    limit: int | Unset = 100,
    page_token: str | Unset = UNSET,
) -> Response[Problem | TopicList]:
    """List topics, sorted by name

     Lists only the topics that the caller may see, without the live state of their partitions. Needs
    credentials, but no particular grant.

    Args:
        prefix (str | Unset): List only names with this prefix.
        limit (int | Unset): The maximum number of items. Default: 100.
        page_token (str | Unset): The `nextPageToken` of the previous page.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Response[Problem | TopicList]
    """

    kwargs = _get_kwargs(
        prefix=prefix,
        limit=limit,
        page_token=page_token,
    )

    response = client.get_httpx_client().request(
        **kwargs,
    )

    return _build_response(client=client, response=response)


def sync(
    *,
    client: AuthenticatedClient | Client,
    prefix: str | Unset = UNSET,
    limit: int | Unset = 100,
    page_token: str | Unset = UNSET,
) -> Problem | TopicList | None:
    """List topics, sorted by name

     Lists only the topics that the caller may see, without the live state of their partitions. Needs
    credentials, but no particular grant.

    Args:
        prefix (str | Unset): List only names with this prefix.
        limit (int | Unset): The maximum number of items. Default: 100.
        page_token (str | Unset): The `nextPageToken` of the previous page.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Problem | TopicList
    """

    return sync_detailed(
        client=client,
        prefix=prefix,
        limit=limit,
        page_token=page_token,
    ).parsed


async def asyncio_detailed(
    *,
    client: AuthenticatedClient | Client,
    prefix: str | Unset = UNSET,
    limit: int | Unset = 100,
    page_token: str | Unset = UNSET,
) -> Response[Problem | TopicList]:
    """List topics, sorted by name

     Lists only the topics that the caller may see, without the live state of their partitions. Needs
    credentials, but no particular grant.

    Args:
        prefix (str | Unset): List only names with this prefix.
        limit (int | Unset): The maximum number of items. Default: 100.
        page_token (str | Unset): The `nextPageToken` of the previous page.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Response[Problem | TopicList]
    """

    kwargs = _get_kwargs(
        prefix=prefix,
        limit=limit,
        page_token=page_token,
    )

    response = await client.get_async_httpx_client().request(**kwargs)

    return _build_response(client=client, response=response)


async def asyncio(
    *,
    client: AuthenticatedClient | Client,
    prefix: str | Unset = UNSET,
    limit: int | Unset = 100,
    page_token: str | Unset = UNSET,
) -> Problem | TopicList | None:
    """List topics, sorted by name

     Lists only the topics that the caller may see, without the live state of their partitions. Needs
    credentials, but no particular grant.

    Args:
        prefix (str | Unset): List only names with this prefix.
        limit (int | Unset): The maximum number of items. Default: 100.
        page_token (str | Unset): The `nextPageToken` of the previous page.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Problem | TopicList
    """

    return (
        await asyncio_detailed(
            client=client,
            prefix=prefix,
            limit=limit,
            page_token=page_token,
        )
    ).parsed
