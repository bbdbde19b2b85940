from http import HTTPStatus
from typing import Any
from urllib.parse import quote

import httpx

from ...client import AuthenticatedClient, Client
from ...models.group_list import GroupList
from ...models.list_topic_groups_sort import ListTopicGroupsSort
from ...models.problem import Problem
from ...types import UNSET, Response, Unset


def _get_kwargs(
    topic: str,
    *,
    prefix: str | Unset = UNSET,
    limit: int | Unset = 100,
    page_token: str | Unset = UNSET,
    sort: ListTopicGroupsSort | Unset = UNSET,
) -> dict[str, Any]:

    params: dict[str, Any] = {}

    params["prefix"] = prefix

    params["limit"] = limit

    params["pageToken"] = page_token

    json_sort: str | Unset = UNSET
    if not isinstance(sort, Unset):
        json_sort = sort.value

    params["sort"] = json_sort

    params = {k: v for k, v in params.items() if v is not UNSET and v is not None}

    _kwargs: dict[str, Any] = {
        "method": "get",
        "url": "/v1/topics/{topic}/groups".format(
            topic=quote(str(topic), safe=""),
        ),
        "params": params,
    }

    return _kwargs


def _parse_response(
    *, client: AuthenticatedClient | Client, response: httpx.Response
) -> GroupList | Problem:
    if response.status_code == 200:
        response_200 = GroupList.from_dict(response.json())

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
) -> Response[GroupList | Problem]:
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
    prefix: str | Unset = UNSET,
    limit: int | Unset = 100,
    page_token: str | Unset = UNSET,
    sort: ListTopicGroupsSort | Unset = UNSET,
) -> Response[GroupList | Problem]:
    """List the consumer groups of a topic

     Lists the groups that the caller may see, sorted by name. Needs `read:{topic}`, or
    `produce:{topic}`, or `manage:{topic}`, or `observe`.

    Args:
        topic (str): The name of a topic. Example: orders.
        prefix (str | Unset): List only names with this prefix.
        limit (int | Unset): The maximum number of items. Default: 100.
        page_token (str | Unset): The `nextPageToken` of the previous page.
        sort (ListTopicGroupsSort | Unset): `state` puts the worst groups first, and adds
            `totals`. A group whose state changes can move to another page.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Response[GroupList | Problem]
    """

    kwargs = _get_kwargs(
        topic=topic,
        prefix=prefix,
        limit=limit,
        page_token=page_token,
        sort=sort,
    )

    response = client.get_httpx_client().request(
        **kwargs,
    )

    return _build_response(client=client, response=response)


def sync(
    topic: str,
    *,
    client: AuthenticatedClient | Client,
    prefix: str | Unset = UNSET,
    limit: int | Unset = 100,
    page_token: str | Unset = UNSET,
    sort: ListTopicGroupsSort | Unset = UNSET,
) -> GroupList | Problem | None:
    """List the consumer groups of a topic

     Lists the groups that the caller may see, sorted by name. Needs `read:{topic}`, or
    `produce:{topic}`, or `manage:{topic}`, or `observe`.

    Args:
        topic (str): The name of a topic. Example: orders.
        prefix (str | Unset): List only names with this prefix.
        limit (int | Unset): The maximum number of items. Default: 100.
        page_token (str | Unset): The `nextPageToken` of the previous page.
        sort (ListTopicGroupsSort | Unset): `state` puts the worst groups first, and adds
            `totals`. A group whose state changes can move to another page.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        GroupList | Problem
    """

    return sync_detailed(
        topic=topic,
        client=client,
        prefix=prefix,
        limit=limit,
        page_token=page_token,
        sort=sort,
    ).parsed


async def asyncio_detailed(
    topic: str,
    *,
    client: AuthenticatedClient | Client,
    prefix: str | Unset = UNSET,
    limit: int | Unset = 100,
    page_token: str | Unset = UNSET,
    sort: ListTopicGroupsSort | Unset = UNSET,
) -> Response[GroupList | Problem]:
    """List the consumer groups of a topic

     Lists the groups that the caller may see, sorted by name. Needs `read:{topic}`, or
    `produce:{topic}`, or `manage:{topic}`, or `observe`.

    Args:
        topic (str): The name of a topic. Example: orders.
        prefix (str | Unset): List only names with this prefix.
        limit (int | Unset): The maximum number of items. Default: 100.
        page_token (str | Unset): The `nextPageToken` of the previous page.
        sort (ListTopicGroupsSort | Unset): `state` puts the worst groups first, and adds
            `totals`. A group whose state changes can move to another page.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Response[GroupList | Problem]
    """

    kwargs = _get_kwargs(
        topic=topic,
        prefix=prefix,
        limit=limit,
        page_token=page_token,
        sort=sort,
    )

    response = await client.get_async_httpx_client().request(**kwargs)

    return _build_response(client=client, response=response)


async def asyncio(
    topic: str,
    *,
    client: AuthenticatedClient | Client,
    prefix: str | Unset = UNSET,
    limit: int | Unset = 100,
    page_token: str | Unset = UNSET,
    sort: ListTopicGroupsSort | Unset = UNSET,
) -> GroupList | Problem | None:
    """List the consumer groups of a topic

     Lists the groups that the caller may see, sorted by name. Needs `read:{topic}`, or
    `produce:{topic}`, or `manage:{topic}`, or `observe`.

    Args:
        topic (str): The name of a topic. Example: orders.
        prefix (str | Unset): List only names with this prefix.
        limit (int | Unset): The maximum number of items. Default: 100.
        page_token (str | Unset): The `nextPageToken` of the previous page.
        sort (ListTopicGroupsSort | Unset): `state` puts the worst groups first, and adds
            `totals`. A group whose state changes can move to another page.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        GroupList | Problem
    """

    return (
        await asyncio_detailed(
            topic=topic,
            client=client,
            prefix=prefix,
            limit=limit,
            page_token=page_token,
            sort=sort,
        )
    ).parsed
