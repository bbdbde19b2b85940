from http import HTTPStatus
from typing import Any, cast
from urllib.parse import quote

import httpx

from ...client import AuthenticatedClient, Client
from ...models.ingest_records_acks import IngestRecordsAcks
from ...models.ingest_records_receipts import IngestRecordsReceipts
from ...models.ingest_records_redirect import IngestRecordsRedirect
from ...models.problem import Problem
from ...types import UNSET, Response, Unset


def _get_kwargs(
    topic: str,
    *,
    body: str,
    acks: IngestRecordsAcks | Unset = IngestRecordsAcks.MAJORITY,
    redirect: IngestRecordsRedirect | Unset = IngestRecordsRedirect.FALSE,
    receipts: IngestRecordsReceipts | Unset = IngestRecordsReceipts.TRUE,
    idempotency_key: str | Unset = UNSET,
    producer_id: str | Unset = UNSET,
    producer_epoch: int | Unset = UNSET,
    producer_seq: int | Unset = UNSET,
    expected_offset: int | Unset = UNSET,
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

    if not isinstance(expected_offset, Unset):
        headers["expected-offset"] = str(expected_offset)

    params: dict[str, Any] = {}

    json_acks: str | Unset = UNSET
    if not isinstance(acks, Unset):
        json_acks = acks.value

    params["acks"] = json_acks

    json_redirect: str | Unset = UNSET
    if not isinstance(redirect, Unset):
        json_redirect = redirect.value

    params["redirect"] = json_redirect

    json_receipts: str | Unset = UNSET
    if not isinstance(receipts, Unset):
        json_receipts = receipts.value

    params["receipts"] = json_receipts

    params = {k: v for k, v in params.items() if v is not UNSET and v is not None}

    _kwargs: dict[str, Any] = {
        "method": "post",
        "url": "/v1/topics/{topic}/ingest".format(
            topic=quote(str(topic), safe=""),
        ),
        "params": params,
    }

    _kwargs["content"] = body.payload
    headers["Content-Type"] = "application/x-ndjson"

    _kwargs["headers"] = headers
    return _kwargs


def _parse_response(
    *, client: AuthenticatedClient | Client, response: httpx.Response
) -> Any | Problem | str:
    if response.status_code == 200:
        response_200 = cast(str, response.content)
        return response_200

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
) -> Response[Any | Problem | str]:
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
    body: str,
    acks: IngestRecordsAcks | Unset = IngestRecordsAcks.MAJORITY,
    redirect: IngestRecordsRedirect | Unset = IngestRecordsRedirect.FALSE,
    receipts: IngestRecordsReceipts | Unset = IngestRecordsReceipts.TRUE,
    idempotency_key: str | Unset = UNSET,
    producer_id: str | Unset = UNSET,
    producer_epoch: int | Unset = UNSET,
    producer_seq: int | Unset = UNSET,
    expected_offset: int | Unset = UNSET,
) -> Response[Any | Problem | str]:
    """Append a stream of records, one per line

     Each request line is a record, as in a batch. Blank lines are skipped. The response has one receipt
    per record, in order, sent once a majority has the record on disk. The last line is
    `{"end":true,"accepted":n}` or `{"problem":{…}}`. A problem includes `accepted` (the number of
    receipts) and `line` (the first line without a receipt), and the broker then aborts the connection.
    A problem before the first receipt is a normal error response. Read the receipts while you send, or
    the broker stops reading. Producer-Seq and Expected-Offset increase with each line and require all
    lines to go to one partition. With an Idempotency-Key you can retry from the first line: stored
    lines return their receipts, new lines are stored, and a changed line ends the ingest with
    `idempotency-key-reused`. Needs `produce:{topic}`.

    Args:
        topic (str): The name of a topic. Example: orders.
        acks (IngestRecordsAcks | Unset): `all` waits for every in-sync replica, in addition to a
            majority. Default: IngestRecordsAcks.MAJORITY.
        redirect (IngestRecordsRedirect | Unset): `true` returns 307 if one other broker leads all
            partitions of the request. Default: IngestRecordsRedirect.FALSE.
        receipts (IngestRecordsReceipts | Unset): `false` responds only at the end, with the last
            line or an error response. Use it with clients and proxies that cannot read while they
            send. Default: IngestRecordsReceipts.TRUE.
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
        expected_offset (int | Unset): Append only if the first record gets this offset.
        body (str):  Example: {"key":"ada","value":{"amount":12}}
            {"text":"hello"}
            .

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Response[Any | Problem | str]
    """

    kwargs = _get_kwargs(
        topic=topic,
        body=body,
        acks=acks,
        redirect=redirect,
        receipts=receipts,
        idempotency_key=idempotency_key,
        producer_id=producer_id,
        producer_epoch=producer_epoch,
        producer_seq=producer_seq,
        expected_offset=expected_offset,
    )

    response = client.get_httpx_client().request(
        **kwargs,
    )

    return _build_response(client=client, response=response)


def sync(
    topic: str,
    *,
    client: AuthenticatedClient | Client,
    body: str,
    acks: IngestRecordsAcks | Unset = IngestRecordsAcks.MAJORITY,
    redirect: IngestRecordsRedirect | Unset = IngestRecordsRedirect.FALSE,
    receipts: IngestRecordsReceipts | Unset = IngestRecordsReceipts.TRUE,
    idempotency_key: str | Unset = UNSET,
    producer_id: str | Unset = UNSET,
    producer_epoch: int | Unset = UNSET,
    producer_seq: int | Unset = UNSET,
    expected_offset: int | Unset = UNSET,
) -> Any | Problem | str | None:
    """Append a stream of records, one per line

     Each request line is a record, as in a batch. Blank lines are skipped. The response has one receipt
    per record, in order, sent once a majority has the record on disk. The last line is
    `{"end":true,"accepted":n}` or `{"problem":{…}}`. A problem includes `accepted` (the number of
    receipts) and `line` (the first line without a receipt), and the broker then aborts the connection.
    A problem before the first receipt is a normal error response. Read the receipts while you send, or
    the broker stops reading. Producer-Seq and Expected-Offset increase with each line and require all
    lines to go to one partition. With an Idempotency-Key you can retry from the first line: stored
    lines return their receipts, new lines are stored, and a changed line ends the ingest with
    `idempotency-key-reused`. Needs `produce:{topic}`.

    Args:
        topic (str): The name of a topic. Example: orders.
        acks (IngestRecordsAcks | Unset): `all` waits for every in-sync replica, in addition to a
            majority. Default: IngestRecordsAcks.MAJORITY.
        redirect (IngestRecordsRedirect | Unset): `true` returns 307 if one other broker leads all
            partitions of the request. Default: IngestRecordsRedirect.FALSE.
        receipts (IngestRecordsReceipts | Unset): `false` responds only at the end, with the last
            line or an error response. Use it with clients and proxies that cannot read while they
            send. Default: IngestRecordsReceipts.TRUE.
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
        expected_offset (int | Unset): Append only if the first record gets this offset.
        body (str):  Example: {"key":"ada","value":{"amount":12}}
            {"text":"hello"}
            .

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Any | Problem | str
    """

    return sync_detailed(
        topic=topic,
        client=client,
        body=body,
        acks=acks,
        redirect=redirect,
        receipts=receipts,
        idempotency_key=idempotency_key,
        producer_id=producer_id,
        producer_epoch=producer_epoch,
        producer_seq=producer_seq,
        expected_offset=expected_offset,
    ).parsed


async def asyncio_detailed(
    topic: str,
    *,
    client: AuthenticatedClient | Client,
    body: str,
    acks: IngestRecordsAcks | Unset = IngestRecordsAcks.MAJORITY,
    redirect: IngestRecordsRedirect | Unset = IngestRecordsRedirect.FALSE,
    receipts: IngestRecordsReceipts | Unset = IngestRecordsReceipts.TRUE,
    idempotency_key: str | Unset = UNSET,
    producer_id: str | Unset = UNSET,
    producer_epoch: int | Unset = UNSET,
    producer_seq: int | Unset = UNSET,
    expected_offset: int | Unset = UNSET,
) -> Response[Any | Problem | str]:
    """Append a stream of records, one per line

     Each request line is a record, as in a batch. Blank lines are skipped. The response has one receipt
    per record, in order, sent once a majority has the record on disk. The last line is
    `{"end":true,"accepted":n}` or `{"problem":{…}}`. A problem includes `accepted` (the number of
    receipts) and `line` (the first line without a receipt), and the broker then aborts the connection.
    A problem before the first receipt is a normal error response. Read the receipts while you send, or
    the broker stops reading. Producer-Seq and Expected-Offset increase with each line and require all
    lines to go to one partition. With an Idempotency-Key you can retry from the first line: stored
    lines return their receipts, new lines are stored, and a changed line ends the ingest with
    `idempotency-key-reused`. Needs `produce:{topic}`.

    Args:
        topic (str): The name of a topic. Example: orders.
        acks (IngestRecordsAcks | Unset): `all` waits for every in-sync replica, in addition to a
            majority. Default: IngestRecordsAcks.MAJORITY.
        redirect (IngestRecordsRedirect | Unset): `true` returns 307 if one other broker leads all
            partitions of the request. Default: IngestRecordsRedirect.FALSE.
        receipts (IngestRecordsReceipts | Unset): `false` responds only at the end, with the last
            line or an error response. Use it with clients and proxies that cannot read while they
            send. Default: IngestRecordsReceipts.TRUE.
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
        expected_offset (int | Unset): Append only if the first record gets this offset.
        body (str):  Example: {"key":"ada","value":{"amount":12}}
            {"text":"hello"}
            .

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Response[Any | Problem | str]
    """

    kwargs = _get_kwargs(
        topic=topic,
        body=body,
        acks=acks,
        redirect=redirect,
        receipts=receipts,
        idempotency_key=idempotency_key,
        producer_id=producer_id,
        producer_epoch=producer_epoch,
        producer_seq=producer_seq,
        expected_offset=expected_offset,
    )

    response = await client.get_async_httpx_client().request(**kwargs)

    return _build_response(client=client, response=response)


async def asyncio(
    topic: str,
    *,
    client: AuthenticatedClient | Client,
    body: str,
    acks: IngestRecordsAcks | Unset = IngestRecordsAcks.MAJORITY,
    redirect: IngestRecordsRedirect | Unset = IngestRecordsRedirect.FALSE,
    receipts: IngestRecordsReceipts | Unset = IngestRecordsReceipts.TRUE,
    idempotency_key: str | Unset = UNSET,
    producer_id: str | Unset = UNSET,
    producer_epoch: int | Unset = UNSET,
    producer_seq: int | Unset = UNSET,
    expected_offset: int | Unset = UNSET,
) -> Any | Problem | str | None:
    """Append a stream of records, one per line

     Each request line is a record, as in a batch. Blank lines are skipped. The response has one receipt
    per record, in order, sent once a majority has the record on disk. The last line is
    `{"end":true,"accepted":n}` or `{"problem":{…}}`. A problem includes `accepted` (the number of
    receipts) and `line` (the first line without a receipt), and the broker then aborts the connection.
    A problem before the first receipt is a normal error response. Read the receipts while you send, or
    the broker stops reading. Producer-Seq and Expected-Offset increase with each line and require all
    lines to go to one partition. With an Idempotency-Key you can retry from the first line: stored
    lines return their receipts, new lines are stored, and a changed line ends the ingest with
    `idempotency-key-reused`. Needs `produce:{topic}`.

    Args:
        topic (str): The name of a topic. Example: orders.
        acks (IngestRecordsAcks | Unset): `all` waits for every in-sync replica, in addition to a
            majority. Default: IngestRecordsAcks.MAJORITY.
        redirect (IngestRecordsRedirect | Unset): `true` returns 307 if one other broker leads all
            partitions of the request. Default: IngestRecordsRedirect.FALSE.
        receipts (IngestRecordsReceipts | Unset): `false` responds only at the end, with the last
            line or an error response. Use it with clients and proxies that cannot read while they
            send. Default: IngestRecordsReceipts.TRUE.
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
        expected_offset (int | Unset): Append only if the first record gets this offset.
        body (str):  Example: {"key":"ada","value":{"amount":12}}
            {"text":"hello"}
            .

    Raises:
        errors.UnexpectedStatus: If the server returns an undocumented status code and Client.raise_on_unexpected_status is True.
        httpx.TimeoutException: If the request takes longer than Client.timeout.

    Returns:
        Any | Problem | str
    """

    return (
        await asyncio_detailed(
            topic=topic,
            client=client,
            body=body,
            acks=acks,
            redirect=redirect,
            receipts=receipts,
            idempotency_key=idempotency_key,
            producer_id=producer_id,
            producer_epoch=producer_epoch,
            producer_seq=producer_seq,
            expected_offset=expected_offset,
        )
    ).parsed
