from http import HTTPStatus
from typing import Any
from urllib.parse import quote

import httpx

from ...client import AuthenticatedClient, Client
from ...models.changed_issuer import ChangedIssuer
from ...models.problem import Problem
from ...types import UNSET, Response, Unset


def _get_kwargs(
    issuer: str,
    *,
    if_match: str | Unset = UNSET,
) -> dict[str, Any]:
    headers: dict[str, Any] = {}
    if not isinstance(if_match, Unset):
        headers["if-match"] = if_match

    _kwargs: dict[str, Any] = {
        "method": "delete",
        "url": "/v1/issuers/{issuer}".format(
            issuer=quote(str(issuer), safe=""),
        ),
    }

    _kwargs["headers"] = headers
    return _kwargs


def _parse_response(
    *, client: AuthenticatedClient | Client, response: httpx.Response
) -> ChangedIssuer | Problem:
    if response.status_code == 200:
        response_200 = ChangedIssuer.from_dict(response.json())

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

    if response.status_code == 412:
        response_412 = Problem.from_dict(response.json())

        return response_412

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
) -> Response[ChangedIssuer | Problem]:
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
    if_match: str | Unset = UNSET,
) -> Response[ChangedIssuer | Problem]:
    """Stop accepting the credentials of an issuer

     Responds when all live brokers reject its callers, also on open connections. Needs `admin`.

    Args:
        issuer (str): Your name for the issuer. Example: backend.
        if_match (str | Unset): Apply the request only if the issuer still has this ETag.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Response[ChangedIssuer | Problem]
    """

    kwargs = _get_kwargs(
        issuer=issuer,
        if_match=if_match,
    )

    response = client.get_httpx_client().request(
        **kwargs,
    )

    return _build_response(client=client, response=response)


def sync(
    issuer: str,
    *,
    client: AuthenticatedClient | Client,
    if_match: str | Unset = UNSET,
) -> ChangedIssuer | Problem | None:
    """Stop accepting the credentials of an issuer

     Responds when all live brokers reject its callers, also on open connections. Needs `admin`.

    Args:
        issuer (str): Your name for the issuer. Example: backend.
        if_match (str | Unset): Apply the request only if the issuer still has this ETag.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        ChangedIssuer | Problem
    """

    return sync_detailed(
        issuer=issuer,
        client=client,
        if_match=if_match,
    ).parsed


async def asyncio_detailed(
    issuer: str,
    *,
    client: AuthenticatedClient | Client,
    if_match: str | Unset = UNSET,
) -> Response[ChangedIssuer | Problem]:
    """Stop accepting the credentials of an issuer

     Responds when all live brokers reject its callers, also on open connections. Needs `admin`.

    Args:
        issuer (str): Your name for the issuer. Example: backend.
        if_match (str | Unset): Apply the request only if the issuer still has this ETag.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Response[ChangedIssuer | Problem]
    """

    kwargs = _get_kwargs(
        issuer=issuer,
        if_match=if_match,
    )

    response = await client.get_async_httpx_client().request(**kwargs)

    return _build_response(client=client, response=response)


async def asyncio(
    issuer: str,
    *,
    client: AuthenticatedClient | Client,
    if_match: str | Unset = UNSET,
) -> ChangedIssuer | Problem | None:
    """Stop accepting the credentials of an issuer

     Responds when all live brokers reject its callers, also on open connections. Needs `admin`.

    Args:
        issuer (str): Your name for the issuer. Example: backend.
        if_match (str | Unset): Apply the request only if the issuer still has this ETag.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        ChangedIssuer | Problem
    """

    return (
        await asyncio_detailed(
            issuer=issuer,
            client=client,
            if_match=if_match,
        )
    ).parsed
