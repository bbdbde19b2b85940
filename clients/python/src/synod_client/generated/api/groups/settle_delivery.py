from http import HTTPStatus
from typing import Any
from urllib.parse import quote

import httpx

from ...client import AuthenticatedClient, Client
from ...models.problem import Problem
from ...models.settled import Settled
from ...models.settlement import Settlement
from ...types import Response


def _get_kwargs(
    topic: str,
    group: str,
    *,
    body: Settlement,
) -> dict[str, Any]:
    headers: dict[str, Any] = {}

    _kwargs: dict[str, Any] = {
        "method": "post",
        "url": "/v1/topics/{topic}/groups/{group}/settle".format(
            topic=quote(str(topic), safe=""),
            group=quote(str(group), safe=""),
        ),
    }

    _kwargs["json"] = body.to_dict()

    headers["Content-Type"] = "application/json"

    _kwargs["headers"] = headers
    return _kwargs


def _parse_response(
    *, client: AuthenticatedClient | Client, response: httpx.Response
) -> Problem | Settled:
    if response.status_code == 200:
        response_200 = Settled.from_dict(response.json())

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

    if response.status_code == 413:
        response_413 = Problem.from_dict(response.json())

        return response_413

    if response.status_code == 415:
        response_415 = Problem.from_dict(response.json())

        return response_415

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
) -> Response[Problem | Settled]:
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
    body: Settlement,
) -> Response[Problem | Settled]:
    """Report the outcome of leased records, or extend their lease

     `done`, and in a queue `extend`, still count after the lease has expired, unless another worker has
    received the record. In an ordered group, `done` counts only up to the first record that is not
    done. The body is limited to 64 KiB. Needs `read:{topic}` and `join:{group}`.

    Args:
        topic (str): The name of a topic. Example: orders.
        group (str): The name of a consumer group. Example: mailer.
        body (Settlement):

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Response[Problem | Settled]
    """

    kwargs = _get_kwargs(
        topic=topic,
        group=group,
        body=body,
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
    body: Settlement,
) -> Problem | Settled | None:
    """Report the outcome of leased records, or extend their lease

     `done`, and in a queue `extend`, still count after the lease has expired, unless another worker has
    received the record. In an ordered group, `done` counts only up to the first record that is not
    done. The body is limited to 64 KiB. Needs `read:{topic}` and `join:{group}`.

    Args:
        topic (str): The name of a topic. Example: orders.
        group (str): The name of a consumer group. Example: mailer.
        body (Settlement):

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Problem | Settled
    """

    return sync_detailed(
        topic=topic,
        group=group,
        client=client,
        body=body,
    ).parsed


async def asyncio_detailed(
    topic: str,
    group: str,
    *,
    client: AuthenticatedClient | Client,
    body: Settlement,
) -> Response[Problem | Settled]:
    """Report the outcome of leased records, or extend their lease

     `done`, and in a queue `extend`, still count after the lease has expired, unless another worker has
    received the record. In an ordered group, `done` counts only up to the first record that is not
    done. The body is limited to 64 KiB. Needs `read:{topic}` and `join:{group}`.

    Args:
        topic (str): The name of a topic. Example: orders.
        group (str): The name of a consumer group. Example: mailer.
        body (Settlement):

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Response[Problem | Settled]
    """

    kwargs = _get_kwargs(
        topic=topic,
        group=group,
        body=body,
    )

    response = await client.get_async_httpx_client().request(**kwargs)

    return _build_response(client=client, response=response)


async def asyncio(
    topic: str,
    group: str,
    *,
    client: AuthenticatedClient | Client,
    body: Settlement,
) -> Problem | Settled | None:
    """Report the outcome of leased records, or extend their lease

     `done`, and in a queue `extend`, still count after the lease has expired, unless another worker has
    received the record. In an ordered group, `done` counts only up to the first record that is not
    done. The body is limited to 64 KiB. Needs `read:{topic}` and `join:{group}`.

    Args:
        topic (str): The name of a topic. Example: orders.
        group (str): The name of a consumer group. Example: mailer.
        body (Settlement):

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Problem | Settled
    """

    return (
        await asyncio_detailed(
            topic=topic,
            group=group,
            client=client,
            body=body,
        )
    ).parsed
