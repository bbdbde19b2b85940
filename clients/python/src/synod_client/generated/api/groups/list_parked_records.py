from http import HTTPStatus
from typing import Any
from urllib.parse import quote

import httpx

from ...client import AuthenticatedClient, Client
from ...models.problem import Problem
from ...models.unfinished_record_list import UnfinishedRecordList
from ...types import UNSET, Response, Unset


def _get_kwargs(
    topic: str,
    group: str,
    *,
    limit: int | Unset = 100,
    page_token: str | Unset = UNSET,
) -> dict[str, Any]:

    params: dict[str, Any] = {}

    params["limit"] = limit

    params["pageToken"] = page_token

    params = {k: v for k, v in params.items() if v is not UNSET and v is not None}

    _kwargs: dict[str, Any] = {
        "method": "get",
        "url": "/v1/topics/{topic}/groups/{group}/parked".format(
            topic=quote(str(topic), safe=""),
            group=quote(str(group), safe=""),
        ),
        "params": params,
    }

    return _kwargs


def _parse_response(
    *, client: AuthenticatedClient | Client, response: httpx.Response
) -> Problem | UnfinishedRecordList:
    if response.status_code == 200:
        response_200 = UnfinishedRecordList.from_dict(response.json())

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
) -> Response[Problem | UnfinishedRecordList]:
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
    limit: int | Unset = 100,
    page_token: str | Unset = UNSET,
) -> Response[Problem | UnfinishedRecordList]:
    """List the parked records

     Short for `records?state=parked`. Needs `read:{topic}` and `join:{group}`, or `read:{topic}` and
    `manage:{topic}`.

    Args:
        topic (str): The name of a topic. Example: orders.
        group (str): The name of a consumer group. Example: mailer.
        limit (int | Unset): The maximum number of items. Default: 100.
        page_token (str | Unset): The `nextPageToken` of the previous page.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Response[Problem | UnfinishedRecordList]
    """

    kwargs = _get_kwargs(
        topic=topic,
        group=group,
        limit=limit,
        page_token=page_token,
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
    limit: int | Unset = 100,
    page_token: str | Unset = UNSET,
) -> Problem | UnfinishedRecordList | None:
    """List the parked records

     Short for `records?state=parked`. Needs `read:{topic}` and `join:{group}`, or `read:{topic}` and
    `manage:{topic}`.

    Args:
        topic (str): The name of a topic. Example: orders.
        group (str): The name of a consumer group. Example: mailer.
        limit (int | Unset): The maximum number of items. Default: 100.
        page_token (str | Unset): The `nextPageToken` of the previous page.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Problem | UnfinishedRecordList
    """

    return sync_detailed(
        topic=topic,
        group=group,
        client=client,
        limit=limit,
        page_token=page_token,
    ).parsed


async def asyncio_detailed(
    topic: str,
    group: str,
    *,
    client: AuthenticatedClient | Client,
    limit: int | Unset = 100,
    page_token: str | Unset = UNSET,
) -> Response[Problem | UnfinishedRecordList]:
    """List the parked records

     Short for `records?state=parked`. Needs `read:{topic}` and `join:{group}`, or `read:{topic}` and
    `manage:{topic}`.

    Args:
        topic (str): The name of a topic. Example: orders.
        group (str): The name of a consumer group. Example: mailer.
        limit (int | Unset): The maximum number of items. Default: 100.
        page_token (str | Unset): The `nextPageToken` of the previous page.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Response[Problem | UnfinishedRecordList]
    """

    kwargs = _get_kwargs(
        topic=topic,
        group=group,
        limit=limit,
        page_token=page_token,
    )

    response = await client.get_async_httpx_client().request(**kwargs)

    return _build_response(client=client, response=response)


async def asyncio(
    topic: str,
    group: str,
    *,
    client: AuthenticatedClient | Client,
    limit: int | Unset = 100,
    page_token: str | Unset = UNSET,
) -> Problem | UnfinishedRecordList | None:
    """List the parked records

     Short for `records?state=parked`. Needs `read:{topic}` and `join:{group}`, or `read:{topic}` and
    `manage:{topic}`.

    Args:
        topic (str): The name of a topic. Example: orders.
        group (str): The name of a consumer group. Example: mailer.
        limit (int | Unset): The maximum number of items. Default: 100.
        page_token (str | Unset): The `nextPageToken` of the previous page.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Problem | UnfinishedRecordList
    """

    return (
        await asyncio_detailed(
            topic=topic,
            group=group,
            client=client,
            limit=limit,
            page_token=page_token,
        )
    ).parsed
