from http import HTTPStatus
from typing import Any, cast
from urllib.parse import quote

import httpx

from ...client import AuthenticatedClient, Client
from ...models.problem import Problem
from ...models.produce_record_acks import ProduceRecordAcks
from ...models.produce_record_redirect import ProduceRecordRedirect
from ...models.receipt import Receipt
from ...types import UNSET, File, Response, Unset


def _get_kwargs(
    topic: str,
    *,
    body: File,
    key: str | Unset = UNSET,
    key_base_64: str | Unset = UNSET,
    partition: int | Unset = UNSET,
    acks: ProduceRecordAcks | Unset = ProduceRecordAcks.MAJORITY,
    redirect: ProduceRecordRedirect | Unset = ProduceRecordRedirect.FALSE,
    idempotency_key: str | Unset = UNSET,
    producer_id: str | Unset = UNSET,
    producer_epoch: int | Unset = UNSET,
    producer_seq: int | Unset = UNSET,
    producer_gaps: bool | Unset = UNSET,
    expected_offset: int | Unset = UNSET,
    record_headers_base64: str | Unset = UNSET,
    record_timestamp: str | Unset = UNSET,
) -> dict[str, Any]:
    headers: dict[str, Any] = {}
    if not isinstance(idempotency_key, Unset):
        headers["idempotency-key"] = idempotency_key

    if not isinstance(producer_id, Unset):
        headers["producer-id"] = producer_id

    if not isinstance(producer_epoch, Unset):
        headers["producer-epoch"] = str(producer_epoch)

    if not isinstance(producer_seq, Unset):
        headers["producer-seq"] = str(producer_seq)

    if not isinstance(producer_gaps, Unset):
        headers["producer-gaps"] = "true" if producer_gaps else "false"

    if not isinstance(expected_offset, Unset):
        headers["expected-offset"] = str(expected_offset)

    if not isinstance(record_headers_base64, Unset):
        headers["record-headers-base64"] = record_headers_base64

    if not isinstance(record_timestamp, Unset):
        headers["record-timestamp"] = record_timestamp

    params: dict[str, Any] = {}

    params["key"] = key

    params["keyBase64"] = key_base_64

    params["partition"] = partition

    json_acks: str | Unset = UNSET
    if not isinstance(acks, Unset):
        json_acks = acks.value

    params["acks"] = json_acks

    json_redirect: str | Unset = UNSET
    if not isinstance(redirect, Unset):
        json_redirect = redirect.value

    params["redirect"] = json_redirect

    params = {k: v for k, v in params.items() if v is not UNSET and v is not None}

    _kwargs: dict[str, Any] = {
        "method": "post",
        "url": "/v1/topics/{topic}/records".format(
            topic=quote(str(topic), safe=""),
        ),
        "params": params,
    }

    _kwargs["content"] = body.payload
    headers["Content-Type"] = "application/octet-stream"

    _kwargs["headers"] = headers
    return _kwargs


def _parse_response(
    *, client: AuthenticatedClient | Client, response: httpx.Response
) -> Any | Problem | Receipt:
    if response.status_code == 200:
        response_200 = Receipt.from_dict(response.json())

        return response_200

    if response.status_code == 201:
        response_201 = Receipt.from_dict(response.json())

        return response_201

    if response.status_code == 307:
        response_307 = cast(Any, None)
        return response_307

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

    if response.status_code == 410:
        response_410 = Problem.from_dict(response.json())

        return response_410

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

    if response.status_code == 507:
        response_507 = Problem.from_dict(response.json())

        return response_507

    response_default = Problem.from_dict(response.json())

    return response_default


def _build_response(
    *, client: AuthenticatedClient | Client, response: httpx.Response
) -> Response[Any | Problem | Receipt]:
    return Response(
        status_code=HTTPStatus(response.status_code),
        content=response.content,
        headers=response.headers,
        parsed=_parse_response(client=client, response=response),
    )


def sync_detailed(
    topic: str,
    *,
    client: AuthenticatedClient | Client,
    body: File,
    key: str | Unset = UNSET,
    key_base_64: str | Unset = UNSET,
    partition: int | Unset = UNSET,
    acks: ProduceRecordAcks | Unset = ProduceRecordAcks.MAJORITY,
    redirect: ProduceRecordRedirect | Unset = ProduceRecordRedirect.FALSE,
    idempotency_key: str | Unset = UNSET,
    producer_id: str | Unset = UNSET,
    producer_epoch: int | Unset = UNSET,
    producer_seq: int | Unset = UNSET,
    producer_gaps: bool | Unset = UNSET,
    expected_offset: int | Unset = UNSET,
    record_headers_base64: str | Unset = UNSET,
    record_timestamp: str | Unset = UNSET,
) -> Response[Any | Problem | Receipt]:
    """Append one record: the body is the value

     Accepts any bytes and stores the content type with the record. A body with a JSON content type must
    be valid JSON. A JSON object or array without a content type is also stored as JSON. Request headers
    named `Record-Header-<name>` become record headers. The broker responds once a majority has the
    record on disk. Needs `produce:{topic}`.

    Args:
        topic (str): The name of a topic. Example: orders.
        key (str | Unset): Records with the same key stay in one partition, in order, until
            partitions are added.
        key_base_64 (str | Unset): Instead of `key`: any bytes, in base64.
        partition (int | Unset): The target partition. By default it is chosen by key, or round-
            robin.
        acks (ProduceRecordAcks | Unset): `all` waits for every in-sync replica, in addition to a
            majority. Default: ProduceRecordAcks.MAJORITY.
        redirect (ProduceRecordRedirect | Unset): `true` returns 307 if one other broker leads all
            partitions of the request. Default: ProduceRecordRedirect.FALSE.
        idempotency_key (str | Unset): Makes retries of this request safe for 10 minutes (the
            topic’s `dedupWindowMs`), unless partitions are added in between. The key of an ingest
            does not expire by time: each partition remembers its last 10,000 producers and ingest
            keys.
        producer_id (str | Unset): Identifies a producer. With Producer-Epoch and Producer-Seq, it
            makes retries safe.
        producer_epoch (int | Unset): A higher epoch fences producers with the same id and a lower
            epoch.
        producer_seq (int | Unset): The sequence number of the first record. It starts at 0 in
            each partition.
        producer_gaps (bool | Unset): Stores the output of a consumed record once. Producer-Seq
            then numbers the whole request, may skip numbers, and continues across epochs.
        expected_offset (int | Unset): Append only if the first record gets this offset.
        record_headers_base64 (str | Unset): Record headers with values of any bytes, as
            `name=base64, name=base64`. Proxies cannot change the case of these names.
        record_timestamp (str | Unset):
        body (File):

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Response[Any | Problem | Receipt]
    """

    kwargs = _get_kwargs(
        topic=topic,
        body=body,
        key=key,
        key_base_64=key_base_64,
        partition=partition,
        acks=acks,
        redirect=redirect,
        idempotency_key=idempotency_key,
        producer_id=producer_id,
        producer_epoch=producer_epoch,
        producer_seq=producer_seq,
        producer_gaps=producer_gaps,
        expected_offset=expected_offset,
        record_headers_base64=record_headers_base64,
        record_timestamp=record_timestamp,
    )

    response = client.get_httpx_client().request(
        **kwargs,
    )

    return _build_response(client=client, response=response)


def sync(
    topic: str,
    *,
    client: AuthenticatedClient | Client,
    body: File,
    key: str | Unset = UNSET,
    key_base_64: str | Unset = UNSET,
    partition: int | Unset = UNSET,
    acks: ProduceRecordAcks | Unset = ProduceRecordAcks.MAJORITY,
    redirect: ProduceRecordRedirect | Unset = ProduceRecordRedirect.FALSE,
    idempotency_key: str | Unset = UNSET,
    producer_id: str | Unset = UNSET,
    producer_epoch: int | Unset = UNSET,
    producer_seq: int | Unset = UNSET,
    producer_gaps: bool | Unset = UNSET,
    expected_offset: int | Unset = UNSET,
    record_headers_base64: str | Unset = UNSET,
    record_timestamp: str | Unset = UNSET,
) -> Any | Problem | Receipt | None:
    """Append one record: the body is the value

     Accepts any bytes and stores the content type with the record. A body with a JSON content type must
    be valid JSON. A JSON object or array without a content type is also stored as JSON. Request headers
    named `Record-Header-<name>` become record headers. The broker responds once a majority has the
    record on disk. Needs `produce:{topic}`.

    Args:
        topic (str): The name of a topic. Example: orders.
        key (str | Unset): Records with the same key stay in one partition, in order, until
            partitions are added.
        key_base_64 (str | Unset): Instead of `key`: any bytes, in base64.
        partition (int | Unset): The target partition. By default it is chosen by key, or round-
            robin.
        acks (ProduceRecordAcks | Unset): `all` waits for every in-sync replica, in addition to a
            majority. Default: ProduceRecordAcks.MAJORITY.
        redirect (ProduceRecordRedirect | Unset): `true` returns 307 if one other broker leads all
            partitions of the request. Default: ProduceRecordRedirect.FALSE.
        idempotency_key (str | Unset): Makes retries of this request safe for 10 minutes (the
            topic’s `dedupWindowMs`), unless partitions are added in between. The key of an ingest
            does not expire by time: each partition remembers its last 10,000 producers and ingest
            keys.
        producer_id (str | Unset): Identifies a producer. With Producer-Epoch and Producer-Seq, it
            makes retries safe.
        producer_epoch (int | Unset): A higher epoch fences producers with the same id and a lower
            epoch.
        producer_seq (int | Unset): The sequence number of the first record. It starts at 0 in
            each partition.
        producer_gaps (bool | Unset): Stores the output of a consumed record once. Producer-Seq
            then numbers the whole request, may skip numbers, and continues across epochs.
        expected_offset (int | Unset): Append only if the first record gets this offset.
        record_headers_base64 (str | Unset): Record headers with values of any bytes, as
            `name=base64, name=base64`. Proxies cannot change the case of these names.
        record_timestamp (str | Unset):
        body (File):

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Any | Problem | Receipt
    """

    return sync_detailed(
        topic=topic,
        client=client,
        body=body,
        key=key,
        key_base_64=key_base_64,
        partition=partition,
        acks=acks,
        redirect=redirect,
        idempotency_key=idempotency_key,
        producer_id=producer_id,
        producer_epoch=producer_epoch,
        producer_seq=producer_seq,
        producer_gaps=producer_gaps,
        expected_offset=expected_offset,
        record_headers_base64=record_headers_base64,
        record_timestamp=record_timestamp,
    ).parsed


async def asyncio_detailed(
    topic: str,
    *,
    client: AuthenticatedClient | Client,
    body: File,
    key: str | Unset = UNSET,
    key_base_64: str | Unset = UNSET,
    partition: int | Unset = UNSET,
    acks: ProduceRecordAcks | Unset = ProduceRecordAcks.MAJORITY,
    redirect: ProduceRecordRedirect | Unset = ProduceRecordRedirect.FALSE,
    idempotency_key: str | Unset = UNSET,
    producer_id: str | Unset = UNSET,
    producer_epoch: int | Unset = UNSET,
    producer_seq: int | Unset = UNSET,
    producer_gaps: bool | Unset = UNSET,
    expected_offset: int | Unset = UNSET,
    record_headers_base64: str | Unset = UNSET,
    record_timestamp: str | Unset = UNSET,
) -> Response[Any | Problem | Receipt]:
    """Append one record: the body is the value

     Accepts any bytes and stores the content type with the record. A body with a JSON content type must
    be valid JSON. A JSON object or array without a content type is also stored as JSON. Request headers
    named `Record-Header-<name>` become record headers. The broker responds once a majority has the
    record on disk. Needs `produce:{topic}`.

    Args:
        topic (str): The name of a topic. Example: orders.
        key (str | Unset): Records with the same key stay in one partition, in order, until
            partitions are added.
        key_base_64 (str | Unset): Instead of `key`: any bytes, in base64.
        partition (int | Unset): The target partition. By default it is chosen by key, or round-
            robin.
        acks (ProduceRecordAcks | Unset): `all` waits for every in-sync replica, in addition to a
            majority. Default: ProduceRecordAcks.MAJORITY.
        redirect (ProduceRecordRedirect | Unset): `true` returns 307 if one other broker leads all
            partitions of the request. Default: ProduceRecordRedirect.FALSE.
        idempotency_key (str | Unset): Makes retries of this request safe for 10 minutes (the
            topic’s `dedupWindowMs`), unless partitions are added in between. The key of an ingest
            does not expire by time: each partition remembers its last 10,000 producers and ingest
            keys.
        producer_id (str | Unset): Identifies a producer. With Producer-Epoch and Producer-Seq, it
            makes retries safe.
        producer_epoch (int | Unset): A higher epoch fences producers with the same id and a lower
            epoch.
        producer_seq (int | Unset): The sequence number of the first record. It starts at 0 in
            each partition.
        producer_gaps (bool | Unset): Stores the output of a consumed record once. Producer-Seq
            then numbers the whole request, may skip numbers, and continues across epochs.
        expected_offset (int | Unset): Append only if the first record gets this offset.
        record_headers_base64 (str | Unset): Record headers with values of any bytes, as
            `name=base64, name=base64`. Proxies cannot change the case of these names.
        record_timestamp (str | Unset):
        body (File):

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Response[Any | Problem | Receipt]
    """

    kwargs = _get_kwargs(
        topic=topic,
        body=body,
        key=key,
        key_base_64=key_base_64,
        partition=partition,
        acks=acks,
        redirect=redirect,
        idempotency_key=idempotency_key,
        producer_id=producer_id,
        producer_epoch=producer_epoch,
        producer_seq=producer_seq,
        producer_gaps=producer_gaps,
        expected_offset=expected_offset,
        record_headers_base64=record_headers_base64,
        record_timestamp=record_timestamp,
    )

    response = await client.get_async_httpx_client().request(**kwargs)

    return _build_response(client=client, response=response)


async def asyncio(
    topic: str,
    *,
    client: AuthenticatedClient | Client,
    body: File,
    key: str | Unset = UNSET,
    key_base_64: str | Unset = UNSET,
    partition: int | Unset = UNSET,
    acks: ProduceRecordAcks | Unset = ProduceRecordAcks.MAJORITY,
    redirect: ProduceRecordRedirect | Unset = ProduceRecordRedirect.FALSE,
    idempotency_key: str | Unset = UNSET,
    producer_id: str | Unset = UNSET,
    producer_epoch: int | Unset = UNSET,
    producer_seq: int | Unset = UNSET,
    producer_gaps: bool | Unset = UNSET,
    expected_offset: int | Unset = UNSET,
    record_headers_base64: str | Unset = UNSET,
    record_timestamp: str | Unset = UNSET,
) -> Any | Problem | Receipt | None:
    """Append one record: the body is the value

     Accepts any bytes and stores the content type with the record. A body with a JSON content type must
    be valid JSON. A JSON object or array without a content type is also stored as JSON. Request headers
    named `Record-Header-<name>` become record headers. The broker responds once a majority has the
    record on disk. Needs `produce:{topic}`.

    Args:
        topic (str): The name of a topic. Example: orders.
        key (str | Unset): Records with the same key stay in one partition, in order, until
            partitions are added.
        key_base_64 (str | Unset): Instead of `key`: any bytes, in base64.
        partition (int | Unset): The target partition. By default it is chosen by key, or round-
            robin.
        acks (ProduceRecordAcks | Unset): `all` waits for every in-sync replica, in addition to a
            majority. Default: ProduceRecordAcks.MAJORITY.
        redirect (ProduceRecordRedirect | Unset): `true` returns 307 if one other broker leads all
            partitions of the request. Default: ProduceRecordRedirect.FALSE.
        idempotency_key (str | Unset): Makes retries of this request safe for 10 minutes (the
            topic’s `dedupWindowMs`), unless partitions are added in between. The key of an ingest
            does not expire by time: each partition remembers its last 10,000 producers and ingest
            keys.
        producer_id (str | Unset): Identifies a producer. With Producer-Epoch and Producer-Seq, it
            makes retries safe.
        producer_epoch (int | Unset): A higher epoch fences producers with the same id and a lower
            epoch.
        producer_seq (int | Unset): The sequence number of the first record. It starts at 0 in
            each partition.
        producer_gaps (bool | Unset): Stores the output of a consumed record once. Producer-Seq
            then numbers the whole request, may skip numbers, and continues across epochs.
        expected_offset (int | Unset): Append only if the first record gets this offset.
        record_headers_base64 (str | Unset): Record headers with values of any bytes, as
            `name=base64, name=base64`. Proxies cannot change the case of these names.
        record_timestamp (str | Unset):
        body (File):

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Any | Problem | Receipt
    """

    return (
        await asyncio_detailed(
            topic=topic,
            client=client,
            body=body,
            key=key,
            key_base_64=key_base_64,
            partition=partition,
            acks=acks,
            redirect=redirect,
            idempotency_key=idempotency_key,
            producer_id=producer_id,
            producer_epoch=producer_epoch,
            producer_seq=producer_seq,
            producer_gaps=producer_gaps,
            expected_offset=expected_offset,
            record_headers_base64=record_headers_base64,
            record_timestamp=record_timestamp,
        )
    ).parsed
