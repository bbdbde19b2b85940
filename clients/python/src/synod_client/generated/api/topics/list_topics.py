from http import HTTPStatus
from typing import Any

import httpx

from ...client import AuthenticatedClient, Client
from ...models.list_topics_sort import ListTopicsSort
from ...models.list_topics_stats import ListTopicsStats
from ...models.problem import Problem
from ...models.topic_list import TopicList
from ...types import UNSET, Response, Unset


def _get_kwargs(
    *,
    prefix: str | Unset = UNSET,
    limit: int | Unset = 100,
    page_token: str | Unset = UNSET,
    search: str | Unset = UNSET,
    sort: ListTopicsSort | Unset = ListTopicsSort.NAME,
    stats: ListTopicsStats | Unset = ListTopicsStats.FALSE,
) -> dict[str, Any]:

    params: dict[str, Any] = {}

    params["prefix"] = prefix

    params["limit"] = limit

    params["pageToken"] = page_token

    params["search"] = search

    json_sort: str | Unset = UNSET
    if not isinstance(sort, Unset):
        json_sort = sort.value

    params["sort"] = json_sort

    json_stats: str | Unset = UNSET
    if not isinstance(stats, Unset):
        json_stats = stats.value

    params["stats"] = json_stats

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
    search: str | Unset = UNSET,
    sort: ListTopicsSort | Unset = ListTopicsSort.NAME,
    stats: ListTopicsStats | Unset = ListTopicsStats.FALSE,
) -> Response[Problem | TopicList]:
    """List topics

     Lists only the topics that the caller may see. Statistics cost one request to each broker, and can
    be up to 5 seconds old in a cluster with thousands of partitions. Needs credentials, but no
    particular grant.

    Args:
        prefix (str | Unset): List only names with this prefix.
        limit (int | Unset): The maximum number of items. Default: 100.
        page_token (str | Unset): The `nextPageToken` of the previous page.
        search (str | Unset): List only names that contain this text, in any case.
        sort (ListTopicsSort | Unset): `activity` (the records of the last 15 minutes), `records`
            and `size` put the largest first. These values change, so a topic can appear on two pages
            or on none. Default: ListTopicsSort.NAME.
        stats (ListTopicsStats | Unset): `true` adds `stats` to each topic, and `totals` to the
            page. Default: ListTopicsStats.FALSE.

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
        search=search,
        sort=sort,
        stats=stats,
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
    search: str | Unset = UNSET,
    sort: ListTopicsSort | Unset = ListTopicsSort.NAME,
    stats: ListTopicsStats | Unset = ListTopicsStats.FALSE,
) -> Problem | TopicList | None:
    """List topics

     Lists only the topics that the caller may see. Statistics cost one request to each broker, and can
    be up to 5 seconds old in a cluster with thousands of partitions. Needs credentials, but no
    particular grant.

    Args:
        prefix (str | Unset): List only names with this prefix.
        limit (int | Unset): The maximum number of items. Default: 100.
        page_token (str | Unset): The `nextPageToken` of the previous page.
        search (str | Unset): List only names that contain this text, in any case.
        sort (ListTopicsSort | Unset): `activity` (the records of the last 15 minutes), `records`
            and `size` put the largest first. These values change, so a topic can appear on two pages
            or on none. Default: ListTopicsSort.NAME.
        stats (ListTopicsStats | Unset): `true` adds `stats` to each topic, and `totals` to the
            page. Default: ListTopicsStats.FALSE.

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
        search=search,
        sort=sort,
        stats=stats,
    ).parsed


async def asyncio_detailed(
    *,
    client: AuthenticatedClient | Client,
    prefix: str | Unset = UNSET,
    limit: int | Unset = 100,
    page_token: str | Unset = UNSET,
    search: str | Unset = UNSET,
    sort: ListTopicsSort | Unset = ListTopicsSort.NAME,
    stats: ListTopicsStats | Unset = ListTopicsStats.FALSE,
) -> Response[Problem | TopicList]:
    """List topics

     Lists only the topics that the caller may see. Statistics cost one request to each broker, and can
    be up to 5 seconds old in a cluster with thousands of partitions. Needs credentials, but no
    particular grant.

    Args:
        prefix (str | Unset): List only names with this prefix.
        limit (int | Unset): The maximum number of items. Default: 100.
        page_token (str | Unset): The `nextPageToken` of the previous page.
        search (str | Unset): List only names that contain this text, in any case.
        sort (ListTopicsSort | Unset): `activity` (the records of the last 15 minutes), `records`
            and `size` put the largest first. These values change, so a topic can appear on two pages
            or on none. Default: ListTopicsSort.NAME.
        stats (ListTopicsStats | Unset): `true` adds `stats` to each topic, and `totals` to the
            page. Default: ListTopicsStats.FALSE.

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
        search=search,
        sort=sort,
        stats=stats,
    )

    response = await client.get_async_httpx_client().request(**kwargs)

    return _build_response(client=client, response=response)


async def asyncio(
    *,
    client: AuthenticatedClient | Client,
    prefix: str | Unset = UNSET,
    limit: int | Unset = 100,
    page_token: str | Unset = UNSET,
    search: str | Unset = UNSET,
    sort: ListTopicsSort | Unset = ListTopicsSort.NAME,
    stats: ListTopicsStats | Unset = ListTopicsStats.FALSE,
) -> Problem | TopicList | None:
    """List topics

     Lists only the topics that the caller may see. Statistics cost one request to each broker, and can
    be up to 5 seconds old in a cluster with thousands of partitions. Needs credentials, but no
    particular grant.

    Args:
        prefix (str | Unset): List only names with this prefix.
        limit (int | Unset): The maximum number of items. Default: 100.
        page_token (str | Unset): The `nextPageToken` of the previous page.
        search (str | Unset): List only names that contain this text, in any case.
        sort (ListTopicsSort | Unset): `activity` (the records of the last 15 minutes), `records`
            and `size` put the largest first. These values change, so a topic can appear on two pages
            or on none. Default: ListTopicsSort.NAME.
        stats (ListTopicsStats | Unset): `true` adds `stats` to each topic, and `totals` to the
            page. Default: ListTopicsStats.FALSE.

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
            search=search,
            sort=sort,
            stats=stats,
        )
    ).parsed
