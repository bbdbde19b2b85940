from http import HTTPStatus
from typing import Any
from urllib.parse import quote

import httpx

from ...client import AuthenticatedClient, Client
from ...models.problem import Problem
from ...models.topic import Topic
from ...models.topic_change import TopicChange
from ...types import UNSET, Response, Unset


def _get_kwargs(
    topic: str,
    *,
    body: TopicChange,
    if_match: str | Unset = UNSET,
) -> dict[str, Any]:
    headers: dict[str, Any] = {}
    if not isinstance(if_match, Unset):
        headers["if-match"] = if_match

    _kwargs: dict[str, Any] = {
        "method": "patch",
        "url": "/v1/topics/{topic}".format(
            topic=quote(str(topic), safe=""),
        ),
    }

    _kwargs["json"] = body.to_dict()

    headers["Content-Type"] = "application/merge-patch+json"

    _kwargs["headers"] = headers
    return _kwargs


def _parse_response(
    *, client: AuthenticatedClient | Client, response: httpx.Response
) -> Problem | Topic:
    if response.status_code == 200:
        response_200 = Topic.from_dict(response.json())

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

    if response.status_code == 409:
        response_409 = Problem.from_dict(response.json())

        return response_409

    if response.status_code == 410:
        response_410 = Problem.from_dict(response.json())

        return response_410

    if response.status_code == 412:
        response_412 = Problem.from_dict(response.json())

        return response_412

    if response.status_code == 413:
        response_413 = Problem.from_dict(response.json())

        return response_413

    if response.status_code == 415:
        response_415 = Problem.from_dict(response.json())

        return response_415

    if response.status_code == 422:
        response_422 = Problem.from_dict(response.json())

        return response_422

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
) -> Response[Problem | Topic]:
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
    body: TopicChange,
    if_match: str | Unset = UNSET,
) -> Response[Problem | Topic]:
    """Change a topic’s settings or add partitions

     A JSON merge patch: omitted fields are unchanged. `null` is a value for settings that allow it.
    Needs `manage:{topic}`.

    Args:
        topic (str): The name of a topic. Example: orders.
        if_match (str | Unset): Apply the request only if the topic still has this ETag.
        body (TopicChange):

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Response[Problem | Topic]
    """

    kwargs = _get_kwargs(
        topic=topic,
        body=body,
        if_match=if_match,
    )

    response = client.get_httpx_client().request(
        **kwargs,
    )

    return _build_response(client=client, response=response)


def sync(
    topic: str,
    *,
    client: AuthenticatedClient | Client,
    body: TopicChange,
    if_match: str | Unset = UNSET,
) -> Problem | Topic | None:
    """Change a topic’s settings or add partitions

     A JSON merge patch: omitted fields are unchanged. `null` is a value for settings that allow it.
    Needs `manage:{topic}`.

    Args:
        topic (str): The name of a topic. Example: orders.
        if_match (str | Unset): Apply the request only if the topic still has this ETag.
        body (TopicChange):

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Problem | Topic
    """

    return sync_detailed(
        topic=topic,
        client=client,
        body=body,
        if_match=if_match,
    ).parsed


async def asyncio_detailed(
    topic: str,
    *,
    client: AuthenticatedClient | Client,
    body: TopicChange,
    if_match: str | Unset = UNSET,
) -> Response[Problem | Topic]:
    """Change a topic’s settings or add partitions

     A JSON merge patch: omitted fields are unchanged. `null` is a value for settings that allow it.
    Needs `manage:{topic}`.

    Args:
        topic (str): The name of a topic. Example: orders.
        if_match (str | Unset): Apply the request only if the topic still has this ETag.
        body (TopicChange):

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Response[Problem | Topic]
    """

    kwargs = _get_kwargs(
        topic=topic,
        body=body,
        if_match=if_match,
    )

    response = await client.get_async_httpx_client().request(**kwargs)

    return _build_response(client=client, response=response)


async def asyncio(
    topic: str,
    *,
    client: AuthenticatedClient | Client,
    body: TopicChange,
    if_match: str | Unset = UNSET,
) -> Problem | Topic | None:
    """Change a topic’s settings or add partitions

     A JSON merge patch: omitted fields are unchanged. `null` is a value for settings that allow it.
    Needs `manage:{topic}`.

    Args:
        topic (str): The name of a topic. Example: orders.
        if_match (str | Unset): Apply the request only if the topic still has this ETag.
        body (TopicChange):

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Problem | Topic
    """

    return (
        await asyncio_detailed(
            topic=topic,
            client=client,
            body=body,
            if_match=if_match,
        )
    ).parsed
