from http import HTTPStatus
from typing import Any

import httpx

from ...client import AuthenticatedClient, Client
from ...models.problem import Problem
from ...models.ticket import Ticket
from ...models.ticket_spec import TicketSpec
from ...types import UNSET, Response, Unset


def _get_kwargs(
    *,
    body: TicketSpec | Unset = UNSET,
) -> dict[str, Any]:
    headers: dict[str, Any] = {}

    _kwargs: dict[str, Any] = {
        "method": "post",
        "url": "/v1/tickets",
    }

    if not isinstance(body, Unset):
        _kwargs["json"] = body.to_dict()

    headers["Content-Type"] = "application/json"

    _kwargs["headers"] = headers
    return _kwargs


def _parse_response(
    *, client: AuthenticatedClient | Client, response: httpx.Response
) -> Problem | Ticket:
    if response.status_code == 201:
        response_201 = Ticket.from_dict(response.json())

        return response_201

    if response.status_code == 400:
        response_400 = Problem.from_dict(response.json())

        return response_400

    if response.status_code == 401:
        response_401 = Problem.from_dict(response.json())

        return response_401

    if response.status_code == 403:
        response_403 = Problem.from_dict(response.json())

        return response_403

    if response.status_code == 413:
        response_413 = Problem.from_dict(response.json())

        return response_413

    if response.status_code == 415:
        response_415 = Problem.from_dict(response.json())

        return response_415

    if response.status_code == 429:
        response_429 = Problem.from_dict(response.json())

        return response_429

    response_default = Problem.from_dict(response.json())

    return response_default


def _build_response(
    *, client: AuthenticatedClient | Client, response: httpx.Response
) -> Response[Problem | Ticket]:
    return Response(
        status_code=HTTPStatus(response.status_code),
        content=response.content,
        headers=response.headers,
        parsed=_parse_response(client=client, response=response),
    )


def sync_detailed(
    *,
    client: AuthenticatedClient | Client,
    body: TicketSpec | Unset = UNSET,
) -> Response[Problem | Ticket]:
    """Create a ticket for an EventSource or a WebSocket, which cannot send headers

     A ticket works once, at any broker, within 30 s. The connection that it opens has all grants of the
    caller, and ends when the caller’s credentials do. So request it with a token, not with a key, if it
    is for an end user. Needs credentials, but no particular grant.

    Args:
        body (TicketSpec | Unset):

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Response[Problem | Ticket]
    """

    kwargs = _get_kwargs(
        body=body,
    )

    response = client.get_httpx_client().request(
        **kwargs,
    )

    return _build_response(client=client, response=response)


def sync(
    *,
    client: AuthenticatedClient | Client,
    body: TicketSpec | Unset = UNSET,
) -> Problem | Ticket | None:
    """Create a ticket for an EventSource or a WebSocket, which cannot send headers

     A ticket works once, at any broker, within 30 s. The connection that it opens has all grants of the
    caller, and ends when the caller’s credentials do. So request it with a token, not with a key, if it
    is for an end user. Needs credentials, but no particular grant.

    Args:
        body (TicketSpec | Unset):

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Problem | Ticket
    """

    return sync_detailed(
        client=client,
        body=body,
    ).parsed


async def asyncio_detailed(
    *,
    client: AuthenticatedClient | Client,
    body: TicketSpec | Unset = UNSET,
) -> Response[Problem | Ticket]:
    """Create a ticket for an EventSource or a WebSocket, which cannot send headers

     A ticket works once, at any broker, within 30 s. The connection that it opens has all grants of the
    caller, and ends when the caller’s credentials do. So request it with a token, not with a key, if it
    is for an end user. Needs credentials, but no particular grant.

    Args:
        body (TicketSpec | Unset):

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Response[Problem | Ticket]
    """

    kwargs = _get_kwargs(
        body=body,
    )

    response = await client.get_async_httpx_client().request(**kwargs)

    return _build_response(client=client, response=response)


async def asyncio(
    *,
    client: AuthenticatedClient | Client,
    body: TicketSpec | Unset = UNSET,
) -> Problem | Ticket | None:
    """Create a ticket for an EventSource or a WebSocket, which cannot send headers

     A ticket works once, at any broker, within 30 s. The connection that it opens has all grants of the
    caller, and ends when the caller’s credentials do. So request it with a token, not with a key, if it
    is for an end user. Needs credentials, but no particular grant.

    Args:
        body (TicketSpec | Unset):

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Problem | Ticket
    """

    return (
        await asyncio_detailed(
            client=client,
            body=body,
        )
    ).parsed
