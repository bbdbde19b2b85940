from http import HTTPStatus
from typing import Any

import httpx

from ...client import AuthenticatedClient, Client
from ...models.group_list import GroupList
from ...models.list_groups_sort import ListGroupsSort
from ...models.problem import Problem
from ...types import UNSET, Response, Unset


def _get_kwargs(
    *,
    prefix: str | Unset = UNSET,
    limit: int | Unset = 100,
    page_token: str | Unset = UNSET,
    sort: ListGroupsSort | Unset = UNSET,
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
        "url": "/v1/groups",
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
    *,
    client: AuthenticatedClient | Client,
    prefix: str | Unset = UNSET,
    limit: int | Unset = 100,
    page_token: str | Unset = UNSET,
    sort: ListGroupsSort | Unset = UNSET,
) -> Response[GroupList | Problem]:
    """List the consumer groups of all topics

     Lists the groups that the caller may see, sorted by topic, then by name. `prefix` applies to the
    name of the group. Needs credentials, but no particular grant.

    Args:
        prefix (str | Unset): List only names with this prefix.
        limit (int | Unset): The maximum number of items. Default: 100.
        page_token (str | Unset): The `nextPageToken` of the previous page.
        sort (ListGroupsSort | Unset): `state` puts the worst groups first, and adds `totals`. A
            group whose state changes can move to another page.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Response[GroupList | Problem]
    """

    kwargs = _get_kwargs(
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
    *,
    client: AuthenticatedClient | Client,
    prefix: str | Unset = UNSET,
    limit: int | Unset = 100,
    page_token: str | Unset = UNSET,
    sort: ListGroupsSort | Unset = UNSET,
) -> GroupList | Problem | None:
    """List the consumer groups of all topics

     Lists the groups that the caller may see, sorted by topic, then by name. `prefix` applies to the
    name of the group. Needs credentials, but no particular grant.

    Args:
        prefix (str | Unset): List only names with this prefix.
        limit (int | Unset): The maximum number of items. Default: 100.
        page_token (str | Unset): The `nextPageToken` of the previous page.
        sort (ListGroupsSort | Unset): `state` puts the worst groups first, and adds `totals`. A
            group whose state changes can move to another page.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        GroupList | Problem
    """

    return sync_detailed(
        client=client,
        prefix=prefix,
        limit=limit,
        page_token=page_token,
        sort=sort,
    ).parsed


async def asyncio_detailed(
    *,
    client: AuthenticatedClient | Client,
    prefix: str | Unset = UNSET,
    limit: int | Unset = 100,
    page_token: str | Unset = UNSET,
    sort: ListGroupsSort | Unset = UNSET,
) -> Response[GroupList | Problem]:
    """List the consumer groups of all topics

     Lists the groups that the caller may see, sorted by topic, then by name. `prefix` applies to the
    name of the group. Needs credentials, but no particular grant.

    Args:
        prefix (str | Unset): List only names with this prefix.
        limit (int | Unset): The maximum number of items. Default: 100.
        page_token (str | Unset): The `nextPageToken` of the previous page.
        sort (ListGroupsSort | Unset): `state` puts the worst groups first, and adds `totals`. A
            group whose state changes can move to another page.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Response[GroupList | Problem]
    """

    kwargs = _get_kwargs(
        prefix=prefix,
        limit=limit,
        page_token=page_token,
        sort=sort,
    )

    response = await client.get_async_httpx_client().request(**kwargs)

    return _build_response(client=client, response=response)


async def asyncio(
    *,
    client: AuthenticatedClient | Client,
    prefix: str | Unset = UNSET,
    limit: int | Unset = 100,
    page_token: str | Unset = UNSET,
    sort: ListGroupsSort | Unset = UNSET,
) -> GroupList | Problem | None:
    """List the consumer groups of all topics

     Lists the groups that the caller may see, sorted by topic, then by name. `prefix` applies to the
    name of the group. Needs credentials, but no particular grant.

    Args:
        prefix (str | Unset): List only names with this prefix.
        limit (int | Unset): The maximum number of items. Default: 100.
        page_token (str | Unset): The `nextPageToken` of the previous page.
        sort (ListGroupsSort | Unset): `state` puts the worst groups first, and adds `totals`. A
            group whose state changes can move to another page.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        GroupList | Problem
    """

    return (
        await asyncio_detailed(
            client=client,
            prefix=prefix,
            limit=limit,
            page_token=page_token,
            sort=sort,
        )
    ).parsed
