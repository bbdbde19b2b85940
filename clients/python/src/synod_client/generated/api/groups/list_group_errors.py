from http import HTTPStatus
from typing import Any
from urllib.parse import quote

import httpx

from ...client import AuthenticatedClient, Client
from ...models.group_error_list import GroupErrorList
from ...models.list_group_errors_state import ListGroupErrorsState
from ...models.problem import Problem
from ...types import UNSET, Response


def _get_kwargs(
    topic: str,
    group: str,
    *,
    state: ListGroupErrorsState,
) -> dict[str, Any]:

    params: dict[str, Any] = {}

    json_state = state.value
    params["state"] = json_state

    params = {k: v for k, v in params.items() if v is not UNSET and v is not None}

    _kwargs: dict[str, Any] = {
        "method": "get",
        "url": "/v1/topics/{topic}/groups/{group}/errors".format(
            topic=quote(str(topic), safe=""),
            group=quote(str(group), safe=""),
        ),
        "params": params,
    }

    return _kwargs


def _parse_response(
    *, client: AuthenticatedClient | Client, response: httpx.Response
) -> GroupErrorList | Problem:
    if response.status_code == 200:
        response_200 = GroupErrorList.from_dict(response.json())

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
) -> Response[GroupErrorList | Problem]:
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
    state: ListGroupErrorsState,
) -> Response[GroupErrorList | Problem]:
    """Count the running, waiting or parked records by their last error

     Counts all records in the state, and lists the 50 most frequent errors. Reasons that differ only in
    ids or numbers are one error. Needs `read:{topic}` and `join:{group}`, or `manage:{topic}`, or
    `observe`.

    Args:
        topic (str): The name of a topic. Example: orders.
        group (str): The name of a consumer group. Example: mailer.
        state (ListGroupErrorsState): `leased`: a worker has it. `waiting`: for its next attempt.
            `parked`: for an operator. Example: waiting.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Response[GroupErrorList | Problem]
    """

    kwargs = _get_kwargs(
        topic=topic,
        group=group,
        state=state,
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
    state: ListGroupErrorsState,
) -> GroupErrorList | Problem | None:
    """Count the running, waiting or parked records by their last error

     Counts all records in the state, and lists the 50 most frequent errors. Reasons that differ only in
    ids or numbers are one error. Needs `read:{topic}` and `join:{group}`, or `manage:{topic}`, or
    `observe`.

    Args:
        topic (str): The name of a topic. Example: orders.
        group (str): The name of a consumer group. Example: mailer.
        state (ListGroupErrorsState): `leased`: a worker has it. `waiting`: for its next attempt.
            `parked`: for an operator. Example: waiting.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        GroupErrorList | Problem
    """

    return sync_detailed(
        topic=topic,
        group=group,
        client=client,
        state=state,
    ).parsed


async def asyncio_detailed(
    topic: str,
    group: str,
    *,
    client: AuthenticatedClient | Client,
    state: ListGroupErrorsState,
) -> Response[GroupErrorList | Problem]:
    """Count the running, waiting or parked records by their last error

     Counts all records in the state, and lists the 50 most frequent errors. Reasons that differ only in
    ids or numbers are one error. Needs `read:{topic}` and `join:{group}`, or `manage:{topic}`, or
    `observe`.

    Args:
        topic (str): The name of a topic. Example: orders.
        group (str): The name of a consumer group. Example: mailer.
        state (ListGroupErrorsState): `leased`: a worker has it. `waiting`: for its next attempt.
            `parked`: for an operator. Example: waiting.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Response[GroupErrorList | Problem]
    """

    kwargs = _get_kwargs(
        topic=topic,
        group=group,
        state=state,
    )

    response = await client.get_async_httpx_client().request(**kwargs)

    return _build_response(client=client, response=response)


async def asyncio(
    topic: str,
    group: str,
    *,
    client: AuthenticatedClient | Client,
    state: ListGroupErrorsState,
) -> GroupErrorList | Problem | None:
    """Count the running, waiting or parked records by their last error

     Counts all records in the state, and lists the 50 most frequent errors. Reasons that differ only in
    ids or numbers are one error. Needs `read:{topic}` and `join:{group}`, or `manage:{topic}`, or
    `observe`.

    Args:
        topic (str): The name of a topic. Example: orders.
        group (str): The name of a consumer group. Example: mailer.
        state (ListGroupErrorsState): `leased`: a worker has it. `waiting`: for its next attempt.
            `parked`: for an operator. Example: waiting.

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        GroupErrorList | Problem
    """

    return (
        await asyncio_detailed(
            topic=topic,
            group=group,
            client=client,
            state=state,
        )
    ).parsed
