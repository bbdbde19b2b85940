from http import HTTPStatus
from typing import Any, cast

import httpx

from ...client import AuthenticatedClient, Client
from ...models.problem import Problem
from ...types import UNSET, Response, Unset


def _get_kwargs(
    *,
    ticket: str | Unset = UNSET,
) -> dict[str, Any]:

    params: dict[str, Any] = {}

    params["ticket"] = ticket

    params = {k: v for k, v in params.items() if v is not UNSET and v is not None}

    _kwargs: dict[str, Any] = {
        "method": "get",
        "url": "/v1/ws",
        "params": params,
    }

    return _kwargs


def _parse_response(
    *, client: AuthenticatedClient | Client, response: httpx.Response
) -> Any | Problem:
    if response.status_code == 101:
        response_101 = cast(Any, None)
        return response_101

    if response.status_code == 400:
        response_400 = Problem.from_dict(response.json())

        return response_400

    if response.status_code == 401:
        response_401 = Problem.from_dict(response.json())

        return response_401

    if response.status_code == 403:
        response_403 = Problem.from_dict(response.json())

        return response_403

    if response.status_code == 426:
        response_426 = Problem.from_dict(response.json())

        return response_426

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
) -> Response[Any | Problem]:
    return Response(
        status_code=HTTPStatus(response.status_code),
        content=response.content,
        headers=response.headers,
        parsed=_parse_response(client=client, response=response),
    )


def sync_detailed(
    *,
    client: AuthenticatedClient | Client,
    ticket: str | Unset = UNSET,
) -> Response[Any | Problem]:
    """Open a WebSocket session: many subscriptions and produces on one socket

     A plain GET returns 426. `GET /asyncapi.json` describes the frames. The subprotocol is
    `synod.v1.json` (the default) or `synod.v1.bin`. A session that opens without credentials can send
    them in an `auth` frame.

    Args:
        ticket (str | Unset): From POST /v1/tickets, for clients that cannot send `Authorization`.
            Such a request is never redirected.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Response[Any | Problem]
    """

    kwargs = _get_kwargs(
        ticket=ticket,
    )

    response = client.get_httpx_client().request(
        **kwargs,
    )

    return _build_response(client=client, response=response)


def sync(
    *,
    client: AuthenticatedClient | Client,
    ticket: str | Unset = UNSET,
) -> Any | Problem | None:
    """Open a WebSocket session: many subscriptions and produces on one socket

     A plain GET returns 426. `GET /asyncapi.json` describes the frames. The subprotocol is
    `synod.v1.json` (the default) or `synod.v1.bin`. A session that opens without credentials can send
    them in an `auth` frame.

    Args:
        ticket (str | Unset): From POST /v1/tickets, for clients that cannot send `Authorization`.
            Such a request is never redirected.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Any | Problem
    """

    return sync_detailed(
        client=client,
        ticket=ticket,
    ).parsed


async def asyncio_detailed(
    *,
    client: AuthenticatedClient | Client,
    ticket: str | Unset = UNSET,
) -> Response[Any | Problem]:
    """Open a WebSocket session: many subscriptions and produces on one socket

     A plain GET returns 426. `GET /asyncapi.json` describes the frames. The subprotocol is
    `synod.v1.json` (the default) or `synod.v1.bin`. A session that opens without credentials can send
    them in an `auth` frame.

    Args:
        ticket (str | Unset): From POST /v1/tickets, for clients that cannot send `Authorization`.
            Such a request is never redirected.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Response[Any | Problem]
    """

    kwargs = _get_kwargs(
        ticket=ticket,
    )

    response = await client.get_async_httpx_client().request(**kwargs)

    return _build_response(client=client, response=response)


async def asyncio(
    *,
    client: AuthenticatedClient | Client,
    ticket: str | Unset = UNSET,
) -> Any | Problem | None:
    """Open a WebSocket session: many subscriptions and produces on one socket

     A plain GET returns 426. `GET /asyncapi.json` describes the frames. The subprotocol is
    `synod.v1.json` (the default) or `synod.v1.bin`. A session that opens without credentials can send
    them in an `auth` frame.

    Args:
        ticket (str | Unset): From POST /v1/tickets, for clients that cannot send `Authorization`.
            Such a request is never redirected.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Any | Problem
    """

    return (
        await asyncio_detailed(
            client=client,
            ticket=ticket,
        )
    ).parsed
