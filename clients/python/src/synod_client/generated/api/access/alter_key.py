from http import HTTPStatus
from typing import Any
from urllib.parse import quote

import httpx

from ...client import AuthenticatedClient, Client
from ...models.changed_key import ChangedKey
from ...models.key_change import KeyChange
from ...models.problem import Problem
from ...types import UNSET, Response, Unset


def _get_kwargs(
    key: str,
    *,
    body: KeyChange,
    if_match: str | Unset = UNSET,
) -> dict[str, Any]:
    headers: dict[str, Any] = {}
    if not isinstance(if_match, Unset):
        headers["if-match"] = if_match

    _kwargs: dict[str, Any] = {
        "method": "patch",
        "url": "/v1/keys/{key}".format(
            key=quote(str(key), safe=""),
        ),
    }

    _kwargs["json"] = body.to_dict()

    headers["Content-Type"] = "application/merge-patch+json"

    _kwargs["headers"] = headers
    return _kwargs


def _parse_response(
    *, client: AuthenticatedClient | Client, response: httpx.Response
) -> ChangedKey | Problem:
    if response.status_code == 200:
        response_200 = ChangedKey.from_dict(response.json())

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
) -> Response[ChangedKey | Problem]:
    return Response(
        status_code=HTTPStatus(response.status_code),
        content=response.content,
        headers=response.headers,
        parsed=_parse_response(client=client, response=response),
    )


def sync_detailed(
    key: str,
    *,
    client: AuthenticatedClient | Client,
    body: KeyChange,
    if_match: str | Unset = UNSET,
) -> Response[ChangedKey | Problem]:
    """Change the grants, limits, name or expiry of a key

     A JSON merge patch: omitted fields are unchanged. The change also applies to the key’s tokens and
    open connections. Give `anonymous` read or produce grants to make topics public. Needs `admin`.

    Args:
        key (str): The 12 characters after `synod_key_`, or `anonymous` for callers without
            credentials. Example: KijqdREQEUr1.
        if_match (str | Unset): Apply the request only if the key still has this ETag.
        body (KeyChange):

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Response[ChangedKey | Problem]
    """

    kwargs = _get_kwargs(
        key=key,
        body=body,
        if_match=if_match,
    )

    response = client.get_httpx_client().request(
        **kwargs,
    )

    return _build_response(client=client, response=response)


def sync(
    key: str,
    *,
    client: AuthenticatedClient | Client,
    body: KeyChange,
    if_match: str | Unset = UNSET,
) -> ChangedKey | Problem | None:
    """Change the grants, limits, name or expiry of a key

     A JSON merge patch: omitted fields are unchanged. The change also applies to the key’s tokens and
    open connections. Give `anonymous` read or produce grants to make topics public. Needs `admin`.

    Args:
        key (str): The 12 characters after `synod_key_`, or `anonymous` for callers without
            credentials. Example: KijqdREQEUr1.
        if_match (str | Unset): Apply the request only if the key still has this ETag.
        body (KeyChange):

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        ChangedKey | Problem
    """

    return sync_detailed(
        key=key,
        client=client,
        body=body,
        if_match=if_match,
    ).parsed


async def asyncio_detailed(
    key: str,
    *,
    client: AuthenticatedClient | Client,
    body: KeyChange,
    if_match: str | Unset = UNSET,
) -> Response[ChangedKey | Problem]:
    """Change the grants, limits, name or expiry of a key

     A JSON merge patch: omitted fields are unchanged. The change also applies to the key’s tokens and
    open connections. Give `anonymous` read or produce grants to make topics public. Needs `admin`.

    Args:
        key (str): The 12 characters after `synod_key_`, or `anonymous` for callers without
            credentials. Example: KijqdREQEUr1.
        if_match (str | Unset): Apply the request only if the key still has this ETag.
        body (KeyChange):

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Response[ChangedKey | Problem]
    """

    kwargs = _get_kwargs(
        key=key,
        body=body,
        if_match=if_match,
    )

    response = await client.get_async_httpx_client().request(**kwargs)

    return _build_response(client=client, response=response)


async def asyncio(
    key: str,
    *,
    client: AuthenticatedClient | Client,
    body: KeyChange,
    if_match: str | Unset = UNSET,
) -> ChangedKey | Problem | None:
    """Change the grants, limits, name or expiry of a key

     A JSON merge patch: omitted fields are unchanged. The change also applies to the key’s tokens and
    open connections. Give `anonymous` read or produce grants to make topics public. Needs `admin`.

    Args:
        key (str): The 12 characters after `synod_key_`, or `anonymous` for callers without
            credentials. Example: KijqdREQEUr1.
        if_match (str | Unset): Apply the request only if the key still has this ETag.
        body (KeyChange):

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        ChangedKey | Problem
    """

    return (
        await asyncio_detailed(
            key=key,
            client=client,
            body=body,
            if_match=if_match,
        )
    ).parsed
