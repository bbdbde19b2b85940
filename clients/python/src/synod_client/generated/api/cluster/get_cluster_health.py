from http import HTTPStatus
from typing import Any

import httpx

from ...client import AuthenticatedClient, Client
from ...models.cluster_health import ClusterHealth
from ...models.problem import Problem
from ...types import Response


def _get_kwargs() -> dict[str, Any]:

    _kwargs: dict[str, Any] = {
        "method": "get",
        "url": "/v1/cluster/health",
    }

    return _kwargs


def _parse_response(
    *, client: AuthenticatedClient | Client, response: httpx.Response
) -> ClusterHealth | Problem:
    if response.status_code == 200:
        response_200 = ClusterHealth.from_dict(response.json())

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

    if response.status_code == 429:
        response_429 = Problem.from_dict(response.json())

        return response_429

    response_default = Problem.from_dict(response.json())

    return response_default


def _build_response(
    *, client: AuthenticatedClient | Client, response: httpx.Response
) -> Response[ClusterHealth | Problem]:
    return Response(
        status_code=HTTPStatus(response.status_code),
        content=response.content,
        headers=response.headers,
        parsed=_parse_response(client=client, response=response),
    )


def sync_detailed(
    *,
    client: AuthenticatedClient | Client,
) -> Response[ClusterHealth | Problem]:
    """Show what each broker knows about its health

     Asks every member for its own view, over the internal port, and has it probe its links. `report` is
    omitted if a broker does not respond, so its health is unknown. With broken links, the call can take
    25 seconds. `synod doctor` compares and explains the views. Needs `observe`.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Response[ClusterHealth | Problem]
    """

    kwargs = _get_kwargs()

    response = client.get_httpx_client().request(
        **kwargs,
    )

    return _build_response(client=client, response=response)


def sync(
    *,
    client: AuthenticatedClient | Client,
) -> ClusterHealth | Problem | None:
    """Show what each broker knows about its health

     Asks every member for its own view, over the internal port, and has it probe its links. `report` is
    omitted if a broker does not respond, so its health is unknown. With broken links, the call can take
    25 seconds. `synod doctor` compares and explains the views. Needs `observe`.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        ClusterHealth | Problem
    """

    return sync_detailed(
        client=client,
    ).parsed


async def asyncio_detailed(
    *,
    client: AuthenticatedClient | Client,
) -> Response[ClusterHealth | Problem]:
    """Show what each broker knows about its health

     Asks every member for its own view, over the internal port, and has it probe its links. `report` is
    omitted if a broker does not respond, so its health is unknown. With broken links, the call can take
    25 seconds. `synod doctor` compares and explains the views. Needs `observe`.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Response[ClusterHealth | Problem]
    """

    kwargs = _get_kwargs()

    response = await client.get_async_httpx_client().request(**kwargs)

    return _build_response(client=client, response=response)


async def asyncio(
    *,
    client: AuthenticatedClient | Client,
) -> ClusterHealth | Problem | None:
    """Show what each broker knows about its health

     Asks every member for its own view, over the internal port, and has it probe its links. `report` is
    omitted if a broker does not respond, so its health is unknown. With broken links, the call can take
    25 seconds. `synod doctor` compares and explains the views. Needs `observe`.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        ClusterHealth | Problem
    """

    return (
        await asyncio_detailed(
            client=client,
        )
    ).parsed
