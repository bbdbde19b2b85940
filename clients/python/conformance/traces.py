"""A trace goes from a producer through a worker to its output."""

import asyncio

from opentelemetry import trace
from opentelemetry.sdk.trace import TracerProvider
from talk import same

from synod_client import GroupRecord, NewRecord, Receipt, SynodClient, in_trace_of

OWN_ID = 0x4BF92F3577B34DA6A3CE929D0E0E4736
OWN = {"Traceparent": f"00-{OWN_ID:x}-00f067aa0ba902b7-01", "tracestate": "shop=1", "ce-type": "sold"}


def active_id() -> int:
    return trace.get_current_span().get_span_context().trace_id


async def traces(client: SynodClient) -> None:
    tracer = TracerProvider().get_tracer("conformance")
    for topic in ("traced", "traced-out"):
        await client.create_topic(topic, partitions=1)
    records = [NewRecord.text("inherits"), NewRecord.text("own", headers=OWN)]
    with tracer.start_as_current_span("checkout"):
        checkout_id = active_id()
        await client.produce("traced", records, idempotency_key="once")
    with tracer.start_as_current_span("checkout"):
        same((await client.produce("traced", records, idempotency_key="once"))[0].duplicate, True)
    await client.produce("traced", [NewRecord.text("plain")])

    seen: list[object] = []
    span_ids: list[int] = []
    receipts: list[Receipt] = []
    stop = asyncio.Event()

    async def bill(record: GroupRecord) -> None:
        seen.append((active_id(), record.headers.get("ce-type")))
        with tracer.start_as_current_span("bill") as span:
            span_ids.append(span.get_span_context().span_id)
            receipts.extend(await client.produce("traced-out", [NewRecord.text("bill")], from_record=record))
        if len(seen) == 3:
            stop.set()

    await client.work("traced", bill, group="g", stop=stop)
    same(seen, [(checkout_id, None), (OWN_ID, "sold"), (0, None)])

    bills = (await client.read_page("traced-out", read_after=receipts)).records
    same(bills[1].headers, {"traceparent": f"00-{OWN_ID:x}-{span_ids[1]:016x}-01", "tracestate": "shop=1"})
    with in_trace_of(bills[0]):
        same(active_id(), checkout_id)
    same(active_id(), 0)
