from http import HTTPStatus
from typing import Any

import httpx

from ...client import AuthenticatedClient, Client
from ...models.get_rates_by import GetRatesBy
from ...models.problem import Problem
from ...models.rates import Rates
from ...types import UNSET, Response, Unset


def _get_kwargs(
    *,
    by: GetRatesBy | Unset = GetRatesBy.BROKER,
    topics: str | Unset = UNSET,
    minutes: int | Unset = 15,
) -> dict[str, Any]:

    params: dict[str, Any] = {}

    json_by: str | Unset = UNSET
    if not isinstance(by, Unset):
        json_by = by.value

    params["by"] = json_by

    params["topics"] = topics

    params["minutes"] = minutes

    params = {k: v for k, v in params.items() if v is not UNSET and v is not None}

    _kwargs: dict[str, Any] = {
        "method": "get",
        "url": "/v1/rates",
        "params": params,
    }

    return _kwargs


def _parse_response(
    *, client: AuthenticatedClient | Client, response: httpx.Response
) -> Problem | Rates:
    if response.status_code == 200:
        response_200 = Rates.from_dict(response.json())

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
) -> Response[Problem | Rates]:
    return Response(
        status_code=HTTPStatus(response.status_code),
        content=response.content,
        headers=response.headers,
        parsed=_parse_response(client=client, response=response),
    )


def sync_detailed(
    *,
    client: AuthenticatedClient | Client,
    by: GetRatesBy | Unset = GetRatesBy.BROKER,
    topics: str | Unset = UNSET,
    minutes: int | Unset = 15,
) -> Response[Problem | Rates]:
    """Show the records stored per second in the last minutes

     Counts only the topics that the caller may see. Every replica keeps the history of its partition in
    memory, so the history survives as long as one replica keeps running. Needs credentials, but no
    particular grant.

    Args:
        by (GetRatesBy | Unset): `broker`: one series per broker, with the records that it stored
            as the leader. `topic`: one series per topic in `topics`, or else for the 100 most active
            topics. Default: GetRatesBy.BROKER.
        topics (str | Unset): Count only these topics: up to 100 names, separated by commas.
            Unknown names are ignored. Example: orders,payments.
        minutes (int | Unset): How far back the series reach. Default: 15.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Response[Problem | Rates]
    """

    kwargs = _get_kwargs(
        by=by,
        topics=topics,
        minutes=minutes,
    )

    response = client.get_httpx_client().request(
        **kwargs,
    )

    return _build_response(client=client, response=response)


def sync(
    *,
    client: AuthenticatedClient | Client,
    by: GetRatesBy | Unset = GetRatesBy.BROKER,
    topics: str | Unset = UNSET,
    minutes: int | Unset = 15,
) -> Problem | Rates | None:
    """Show the records stored per second in the last minutes

     Counts only the topics that the caller may see. Every replica keeps the history of its partition in
    memory, so the history survives as long as one replica keeps running. Needs credentials, but no
    particular grant.

    Args:
        by (GetRatesBy | Unset): `broker`: one series per broker, with the records that it stored
            as the leader. `topic`: one series per topic in `topics`, or else for the 100 most active
            topics. Default: GetRatesBy.BROKER.
        topics (str | Unset): Count only these topics: up to 100 names, separated by commas.
            Unknown names are ignored. Example: orders,payments.
        minutes (int | Unset): How far back the series reach. Default: 15.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Problem | Rates
    """

    return sync_detailed(
        client=client,
        by=by,
        topics=topics,
        minutes=minutes,
    ).parsed


async def asyncio_detailed(
    *,
    client: AuthenticatedClient | Client,
    by: GetRatesBy | Unset = GetRatesBy.BROKER,
    topics: str | Unset = UNSET,
    minutes: int | Unset = 15,
) -> Response[Problem | Rates]:
    """Show the records stored per second in the last minutes

     Counts only the topics that the caller may see. Every replica keeps the history of its partition in
    memory, so the history survives as long as one replica keeps running. Needs credentials, but no
    particular grant.

    Args:
        by (GetRatesBy | Unset): `broker`: one series per broker, with the records that it stored
            as the leader. `topic`: one series per topic in `topics`, or else for the 100 most active
            topics. Default: GetRatesBy.BROKER.
        topics (str | Unset): Count only these topics: up to 100 names, separated by commas.
            Unknown names are ignored. Example: orders,payments.
        minutes (int | Unset): How far back the series reach. Default: 15.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Response[Problem | Rates]
    """

    kwargs = _get_kwargs(
        by=by,
        topics=topics,
        minutes=minutes,
    )

    response = await client.get_async_httpx_client().request(**kwargs)

    return _build_response(client=client, response=response)


async def asyncio(
    *,
    client: AuthenticatedClient | Client,
    by: GetRatesBy | Unset = GetRatesBy.BROKER,
    topics: str | Unset = UNSET,
    minutes: int | Unset = 15,
) -> Problem | Rates | None:
    """Show the records stored per second in the last minutes

     Counts only the topics that the caller may see. Every replica keeps the history of its partition in
    memory, so the history survives as long as one replica keeps running. Needs credentials, but no
    particular grant.

    Args:
        by (GetRatesBy | Unset): `broker`: one series per broker, with the records that it stored
            as the leader. `topic`: one series per topic in `topics`, or else for the 100 most active
            topics. Default: GetRatesBy.BROKER.
        topics (str | Unset): Count only these topics: up to 100 names, separated by commas.
            Unknown names are ignored. Example: orders,payments.
        minutes (int | Unset): How far back the series reach. Default: 15.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Problem | Rates
    """

    return (
        await asyncio_detailed(
            client=client,
            by=by,
            topics=topics,
            minutes=minutes,
        )
    ).parsed
