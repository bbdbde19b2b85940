"""Connections that fail, break or carry a lot."""

import asyncio
from unittest import TestCase

from talk import same

from synod_client import NewRecord, NoResponse, SynodClient, SynodProblem

CLOSED_PORT = "http://localhost:2"
expect = TestCase()


async def wrong_port(urls: list[str]) -> None:
    with expect.assertNoLogs("synod_client"):
        async with SynodClient([CLOSED_PORT, *urls]) as client, client.subscribe("odd") as records:
            await client.read_page("odd")
            await anext(records)
    with expect.assertLogs("synod_client", "WARNING") as log:
        async with SynodClient(CLOSED_PORT) as client:
            with expect.assertRaisesRegex(NoResponse, "connection refused"):
                await client.produce("t", [NewRecord.text("x")], max_tries=4)
        same(len(log.output), 1)
        async with SynodClient(CLOSED_PORT) as client, client.subscribe("t") as records:
            while len(log.output) == 1:
                with expect.assertRaises(TimeoutError):
                    await asyncio.wait_for(anext(records), 0.1)
    for warning in log.output:
        expect.assertRegex(warning, "localhost:2.*connection refused")


async def broken_stream(stub_url: str) -> None:
    async with SynodClient(stub_url) as stub:
        for topic in ("cut", "half-line", "no-end", "problem"):
            error = SynodProblem if topic == "problem" else NoResponse
            with expect.assertRaises(error):
                async for record in stub.stream(topic):
                    same(record.offset, 0)


async def large_frame(stub_url: str) -> None:
    async with SynodClient(stub_url) as stub, stub.subscribe("stub") as records:
        record = await anext(records)
        same((record.key, len(record.value)), ("no origin", 32 << 20))
