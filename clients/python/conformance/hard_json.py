"""Tests JSON that brokers accept but some parsers reject."""

from collections.abc import AsyncIterator
from contextlib import suppress

from talk import same

from synod_client import Record, SynodClient, SynodError

VALUES = {"deep": b"[" * 32 + b"]" * 32, "digits": b"1" * 5_000}


async def hard_json(client: SynodClient) -> None:
    for topic, value in VALUES.items():
        await client.create_topic(topic, partitions=1)
        await client.produce_bytes(topic, b"{}", content_type="application/json")
        receipt = await client.produce_bytes(topic, value, content_type="application/json")
        async with client.subscribe(topic) as records:
            await _read_both(records)
        await _read_both(client.stream(topic, read_after=[receipt]))
        with suppress(SynodError):
            same(len((await client.read_page(topic, read_after=[receipt])).records), 2)


async def _read_both(records: AsyncIterator[Record]) -> None:
    same((await anext(records)).offset, 0)
    try:
        same((await anext(records)).offset, 1)
    except SynodError as error:
        assert "Record 1 of partition 0" in str(error), str(error)
