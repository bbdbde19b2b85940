from http import HTTPStatus
from typing import Any
from urllib.parse import quote

import httpx

from ...client import AuthenticatedClient, Client
from ...models.issuer import Issuer
from ...models.problem import Problem
from ...types import Response


def _get_kwargs(
    issuer: str,
) -> dict[str, Any]:

    _kwargs: dict[str, Any] = {
        "method": "get",
        "url": "/v1/issuers/{issuer}".format(
            issuer=quote(str(issuer), safe=""),
        ),
    }

    return _kwargs


def _parse_response(
    *, client: AuthenticatedClient | Client, response: httpx.Response
) -> Issuer | Problem:
    if response.status_code == 200:
        response_200 = Issuer.from_dict(response.json())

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

    if response.status_code == 429:
        response_429 = Problem.from_dict(response.json())

        return response_429

    response_default = Problem.from_dict(response.json())

    return response_default


def _build_response(
    *, client: AuthenticatedClient | Client, response: httpx.Response
) -> Response[Issuer | Problem]:
    return Response(
        status_code=HTTPStatus(response.status_code),
        content=response.content,
        headers=response.headers,
        parsed=_parse_response(client=client, response=response),
    )


def sync_detailed(
    issuer: str,
    *,
    client: AuthenticatedClient | Client,
) -> Response[Issuer | Problem]:
    """Show an issuer and the state of its keys

     Returns the view of the responding broker. Needs `admin`.

    Args:
        issuer (str): Your name for the issuer. Example: backend.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Response[Issuer | Problem]
    """

    kwargs = _get_kwargs(
        issuer=issuer,
    )

    response = client.get_httpx_client().request(
        **kwargs,
    )

    return _build_response(client=client, response=response)


def sync(
    issuer: str,
    *,
    client: AuthenticatedClient | Client,
) -> Issuer | Problem | None:
    """Show an issuer and the state of its keys

     Returns the view of the responding broker. Needs `admin`.

    Args:
        issuer (str): Your name for the issuer. Example: backend.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Issuer | Problem
    """

    return sync_detailed(
        issuer=issuer,
        client=client,
    ).parsed


async def asyncio_detailed(
    issuer: str,
    *,
    client: AuthenticatedClient | Client,
) -> Response[Issuer | Problem]:
    """Show an issuer and the state of its keys

     Returns the view of the responding broker. Needs `admin`.

    Args:
        issuer (str): Your name for the issuer. Example: backend.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Response[Issuer | Problem]
    """

    kwargs = _get_kwargs(
        issuer=issuer,
    )

    response = await client.get_async_httpx_client().request(**kwargs)

    return _build_response(client=client, response=response)


async def asyncio(
    issuer: str,
    *,
    client: AuthenticatedClient | Client,
) -> Issuer | Problem | None:
    """Show an issuer and the state of its keys

     Returns the view of the responding broker. Needs `admin`.

    Args:
        issuer (str): Your name for the issuer. Example: backend.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Issuer | Problem
    """

    return (
        await asyncio_detailed(
            issuer=issuer,
            client=client,
        )
    ).parsed
