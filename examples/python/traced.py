import asyncio
from opentelemetry.sdk.trace import TracerProvider  # pip install opentelemetry-sdk
from synod_client import NewRecord, SynodClient

tracer = TracerProvider().get_tracer("shop")  # a real program adds an exporter


async def main():
    async with SynodClient(["http://localhost:8080", "http://localhost:8081"]) as client:
        await client.create_topic("parcels")

        with tracer.start_as_current_span("order") as span:
            await client.produce("parcels", [NewRecord.text("a book")])
            print(f"ordered in trace {span.get_span_context().trace_id:032x}")

        stop = asyncio.Event()

        async def ship(parcel):
            with tracer.start_as_current_span("ship") as span:  # a child of "order", also in another process
                print(f"shipped {parcel.value} in trace {span.get_span_context().trace_id:032x}")
            stop.set()

        await client.work("parcels", ship, group="shipping", stop=stop)


asyncio.run(main())
