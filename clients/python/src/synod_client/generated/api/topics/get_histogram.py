import datetime
from http import HTTPStatus
from typing import Any
from urllib.parse import quote

import httpx

from ...client import AuthenticatedClient, Client
from ...models.histogram import Histogram
from ...models.problem import Problem
from ...types import UNSET, Response, Unset


def _get_kwargs(
    topic: str,
    *,
    from_: datetime.datetime | Unset = UNSET,
    to: datetime.datetime | Unset = UNSET,
    buckets: int | Unset = 100,
    partition: int | Unset = UNSET,
) -> dict[str, Any]:

    params: dict[str, Any] = {}

    json_from_: str | Unset = UNSET
    if not isinstance(from_, Unset):
        json_from_ = from_.isoformat()
    params["from"] = json_from_

    json_to: str | Unset = UNSET
    if not isinstance(to, Unset):
        json_to = to.isoformat()
    params["to"] = json_to

    params["buckets"] = buckets

    params["partition"] = partition

    params = {k: v for k, v in params.items() if v is not UNSET and v is not None}

    _kwargs: dict[str, Any] = {
        "method": "get",
        "url": "/v1/topics/{topic}/histogram".format(
            topic=quote(str(topic), safe=""),
        ),
        "params": params,
    }

    return _kwargs


def _parse_response(
    *, client: AuthenticatedClient | Client, response: httpx.Response
) -> Histogram | Problem:
    if response.status_code == 200:
        response_200 = Histogram.from_dict(response.json())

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
) -> Response[Histogram | Problem]:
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
    from_: datetime.datetime | Unset = UNSET,
    to: datetime.datetime | Unset = UNSET,
    buckets: int | Unset = 100,
    partition: int | Unset = UNSET,
) -> Response[Histogram | Problem]:
    """Count the records of a topic over time

     Counts the retained records by the time at which they were appended. The counts are exact, and come
    from the index without reading any record. An empty range has no buckets. Needs `read:{topic}`, or
    `produce:{topic}`, or `manage:{topic}`, or `observe`.

    Args:
        topic (str): The name of a topic. Example: orders.
        from_ (datetime.datetime | Unset): The start of the range. Default: the time of the first
            record, rounded down to a round bucket length. Example: 2026-01-31 12:00:00+00:00.
        to (datetime.datetime | Unset): The exclusive end of the range. Default: just after the
            last record. Example: 2026-01-31 13:00:00+00:00.
        buckets (int | Unset): The maximum number of buckets. It is lowered if buckets times
            partitions would exceed 10,000. Default: 100.
        partition (int | Unset): Count only this partition.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Response[Histogram | Problem]
    """

    kwargs = _get_kwargs(
        topic=topic,
        from_=from_,
        to=to,
        buckets=buckets,
        partition=partition,
    )

    response = client.get_httpx_client().request(
        **kwargs,
    )

    return _build_response(client=client, response=response)


def sync(
    topic: str,
    *,
    client: AuthenticatedClient | Client,
    from_: datetime.datetime | Unset = UNSET,
    to: datetime.datetime | Unset = UNSET,
    buckets: int | Unset = 100,
    partition: int | Unset = UNSET,
) -> Histogram | Problem | None:
    """Count the records of a topic over time

     Counts the retained records by the time at which they were appended. The counts are exact, and come
    from the index without reading any record. An empty range has no buckets. Needs `read:{topic}`, or
    `produce:{topic}`, or `manage:{topic}`, or `observe`.

    Args:
        topic (str): The name of a topic. Example: orders.
        from_ (datetime.datetime | Unset): The start of the range. Default: the time of the first
            record, rounded down to a round bucket length. Example: 2026-01-31 12:00:00+00:00.
        to (datetime.datetime | Unset): The exclusive end of the range. Default: just after the
            last record. Example: 2026-01-31 13:00:00+00:00.
        buckets (int | Unset): The maximum number of buckets. It is lowered if buckets times
            partitions would exceed 10,000. Default: 100.
        partition (int | Unset): Count only this partition.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Histogram | Problem
    """

    return sync_detailed(
        topic=topic,
        client=client,
        from_=from_,
        to=to,
        buckets=buckets,
        partition=partition,
    ).parsed


async def asyncio_detailed(
    topic: str,
    *,
    client: AuthenticatedClient | Client,
    from_: datetime.datetime | Unset = UNSET,
    to: datetime.datetime | Unset = UNSET,
    buckets: int | Unset = 100,
    partition: int | Unset = UNSET,
) -> Response[Histogram | Problem]:
    """Count the records of a topic over time

     Counts the retained records by the time at which they were appended. The counts are exact, and come
    from the index without reading any record. An empty range has no buckets. Needs `read:{topic}`, or
    `produce:{topic}`, or `manage:{topic}`, or `observe`.

    Args:
        topic (str): The name of a topic. Example: orders.
        from_ (datetime.datetime | Unset): The start of the range. Default: the time of the first
            record, rounded down to a round bucket length. Example: 2026-01-31 12:00:00+00:00.
        to (datetime.datetime | Unset): The exclusive end of the range. Default: just after the
            last record. Example: 2026-01-31 13:00:00+00:00.
        buckets (int | Unset): The maximum number of buckets. It is lowered if buckets times
            partitions would exceed 10,000. Default: 100.
        partition (int | Unset): Count only this partition.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Response[Histogram | Problem]
    """

    kwargs = _get_kwargs(
        topic=topic,
        from_=from_,
        to=to,
        buckets=buckets,
        partition=partition,
    )

    response = await client.get_async_httpx_client().request(**kwargs)

    return _build_response(client=client, response=response)


async def asyncio(
    topic: str,
    *,
    client: AuthenticatedClient | Client,
    from_: datetime.datetime | Unset = UNSET,
    to: datetime.datetime | Unset = UNSET,
    buckets: int | Unset = 100,
    partition: int | Unset = UNSET,
) -> Histogram | Problem | None:
    """Count the records of a topic over time

     Counts the retained records by the time at which they were appended. The counts are exact, and come
    from the index without reading any record. An empty range has no buckets. Needs `read:{topic}`, or
    `produce:{topic}`, or `manage:{topic}`, or `observe`.

    Args:
        topic (str): The name of a topic. Example: orders.
        from_ (datetime.datetime | Unset): The start of the range. Default: the time of the first
            record, rounded down to a round bucket length. Example: 2026-01-31 12:00:00+00:00.
        to (datetime.datetime | Unset): The exclusive end of the range. Default: just after the
            last record. Example: 2026-01-31 13:00:00+00:00.
        buckets (int | Unset): The maximum number of buckets. It is lowered if buckets times
            partitions would exceed 10,000. Default: 100.
        partition (int | Unset): Count only this partition.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Histogram | Problem
    """

    return (
        await asyncio_detailed(
            topic=topic,
            client=client,
            from_=from_,
            to=to,
            buckets=buckets,
            partition=partition,
        )
    ).parsed
