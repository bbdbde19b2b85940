from http import HTTPStatus
from typing import Any

import httpx

from ...client import AuthenticatedClient, Client
from ...models.problem import Problem
from ...models.recovery import Recovery
from ...models.recovery_request import RecoveryRequest
from ...types import Response


def _get_kwargs(
    *,
    body: RecoveryRequest,
) -> dict[str, Any]:
    headers: dict[str, Any] = {}

    _kwargs: dict[str, Any] = {
        "method": "post",
        "url": "/v1/cluster/recovery",
    }

    _kwargs["json"] = body.to_dict()

    headers["Content-Type"] = "application/json"

    _kwargs["headers"] = headers
    return _kwargs


def _parse_response(
    *, client: AuthenticatedClient | Client, response: httpx.Response
) -> Problem | Recovery:
    if response.status_code == 200:
        response_200 = Recovery.from_dict(response.json())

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

    if response.status_code == 409:
        response_409 = Problem.from_dict(response.json())

        return response_409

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
) -> Response[Problem | Recovery]:
    return Response(
        status_code=HTTPStatus(response.status_code),
        content=response.content,
        headers=response.headers,
        parsed=_parse_response(client=client, response=response),
    )


def sync_detailed(
    *,
    client: AuthenticatedClient | Client,
    body: RecoveryRequest,
) -> Response[Problem | Recovery]:
    """Recover from a permanently lost majority

     Each partition without a majority, and the metadata if it has none, continues with its best
    surviving copy. **Data that only the lost brokers held is lost, even if it was acknowledged.** The
    lost brokers are removed, and their stores can never rejoin. It needs no controller, and responds
    when the partitions work. Needs `admin`.

    Args:
        body (RecoveryRequest):

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Response[Problem | Recovery]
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
    body: RecoveryRequest,
) -> Problem | Recovery | None:
    """Recover from a permanently lost majority

     Each partition without a majority, and the metadata if it has none, continues with its best
    surviving copy. **Data that only the lost brokers held is lost, even if it was acknowledged.** The
    lost brokers are removed, and their stores can never rejoin. It needs no controller, and responds
    when the partitions work. Needs `admin`.

    Args:
        body (RecoveryRequest):

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Problem | Recovery
    """

    return sync_detailed(
        client=client,
        body=body,
    ).parsed


async def asyncio_detailed(
    *,
    client: AuthenticatedClient | Client,
    body: RecoveryRequest,
) -> Response[Problem | Recovery]:
    """Recover from a permanently lost majority

     Each partition without a majority, and the metadata if it has none, continues with its best
    surviving copy. **Data that only the lost brokers held is lost, even if it was acknowledged.** The
    lost brokers are removed, and their stores can never rejoin. It needs no controller, and responds
    when the partitions work. Needs `admin`.

    Args:
        body (RecoveryRequest):

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Response[Problem | Recovery]
    """

    kwargs = _get_kwargs(
        body=body,
    )

    response = await client.get_async_httpx_client().request(**kwargs)

    return _build_response(client=client, response=response)


async def asyncio(
    *,
    client: AuthenticatedClient | Client,
    body: RecoveryRequest,
) -> Problem | Recovery | None:
    """Recover from a permanently lost majority

     Each partition without a majority, and the metadata if it has none, continues with its best
    surviving copy. **Data that only the lost brokers held is lost, even if it was acknowledged.** The
    lost brokers are removed, and their stores can never rejoin. It needs no controller, and responds
    when the partitions work. Needs `admin`.

    Args:
        body (RecoveryRequest):

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Problem | Recovery
    """

    return (
        await asyncio_detailed(
            client=client,
            body=body,
        )
    ).parsed
