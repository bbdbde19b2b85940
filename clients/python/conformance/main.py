"""The cases of clients/CONFORMANCE.md, for the Python client. Arguments: the brokers' URLs, with commas, and the stub's."""

import asyncio
import sys

from binary_keys import binary_keys
from breaks import resume
from connections import broken_stream, large_frame, wrong_port
from ends import ends
from errors import conflict, not_found, too_large, unavailable
from generated_api import generated
from hard_json import hard_json
from keys import keys, table
from pipeline import batches, ingest, odd_text, page_wait
from record_cases import RecordCases
from schedules import lost_response, schedules
from shared_requests import shared_requests
from talk import ask, report
from traces import traces

from synod_client import SynodClient


async def main(urls: list[str], stub_url: str) -> None:
    async with SynodClient(urls) as client:
        cases = RecordCases(client)
        await report("create", lambda: cases.create(urls[0]))
        await report("raw-bytes", cases.raw_bytes)
        await report("batch", cases.batch)
        await report("shared-requests", lambda: shared_requests(client))
        await report("page", cases.page)
        await report("stream", cases.stream)
        await report("subscribe", cases.subscribe)
        await report("hard-json", lambda: hard_json(client))
        await report("binary-keys", lambda: binary_keys(client))
        await report("keys", lambda: keys(client))
        await report("traces", lambda: traces(client))
        await report("schedules", lambda: schedules(client))
        await report("generated", lambda: generated(client, urls[0], stub_url))
        await report("table", lambda: table(urls))
        await report("ends", lambda: ends(client))
        await report("resume", lambda: resume(client))
        await ask("start-all")
        await report("not-found", lambda: not_found(client))
        await report("conflict", lambda: conflict(client))
        await report("too-large", lambda: too_large(client))
        await report("unavailable", lambda: unavailable(urls))
        await report("odd-text", lambda: odd_text(client))
        await report("page-wait", lambda: page_wait(client))
        await report("batches", lambda: batches(client))
        await report("ingest", lambda: ingest(urls))
        await report("wrong-port", lambda: wrong_port(urls))
        await report("broken-stream", lambda: broken_stream(stub_url))
        await report("large-frame", lambda: large_frame(stub_url))
        await report("lost-response", lambda: lost_response(stub_url))


asyncio.run(main(sys.argv[1].split(","), sys.argv[2]))
