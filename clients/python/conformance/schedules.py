"""Records for later, and named and recurring schedules."""

import asyncio
from datetime import UTC, datetime, timedelta
from unittest import TestCase

from talk import same

from synod_client import NewRecord, NoResponse, ScheduleReceipt, SynodClient, SynodProblem

FAR = datetime(datetime.now(UTC).year + 2, 1, 31, 9, tzinfo=UTC)
FAR_COUNT = 101
"""More than a page."""


async def schedules(client: SynodClient) -> None:
    await client.create_topic("later", partitions=1)
    later = client.schedules("later")

    async def put_yearly() -> ScheduleReceipt:
        return await later.put(
            "a:yearly@b", NewRecord.json(7), cron="0 9 1 1 *", time_zone="Asia/Tokyo", idempotency_key="once"
        )

    async with client.subscribe("later") as records:
        soon = await client.produce_later(
            "later", NewRecord.text("soon", key="ada"), delay=timedelta(seconds=0.2005)
        )
        record = await anext(records)
        same((record.key, record.value, record.timestamp >= soon.at), ("ada", "soon", True))
        same(await later.cancel(soon.schedule), False)

        same([(await put_yearly()).duplicate, (await put_yearly()).duplicate], [False, True])
        yearly = await later.get("a:yearly@b")
        assert yearly is not None
        same(
            (yearly.cron, yearly.time_zone, yearly.record["value"], yearly.at.hour),
            ("0 9 1 1 *", "Asia/Tokyo", 7, 0),
        )

        naive = FAR.astimezone().replace(tzinfo=None, microsecond=1)
        far = await asyncio.gather(
            *(client.produce_later("later", NewRecord.text("far"), at=naive) for _ in range(FAR_COUNT))
        )
        same(far[0].at, FAR)
        names = [schedule.name async for schedule in later.list()]
        same((names[0], len(set(names))), ("a:yearly@b", FAR_COUNT + 1))

        await later.run("a:yearly@b")
        same((await anext(records)).value, 7)
    same(await later.cancel("a:yearly@b"), True)
    same(await later.get("a:yearly@b"), None)
    with TestCase().assertRaisesRegex(SynodProblem, "schedule-not-found"):
        await later.cancel("unknown")
    with TestCase().assertRaises(ValueError):
        await later.cancel("..")


async def lost_response(stub_url: str) -> None:
    async with SynodClient(stub_url) as stub:
        same((await stub.produce_later("lossy", NewRecord.text("a"), delay=1)).duplicate, True)
        same(await stub.schedules("lossy").cancel("a"), True)
        with TestCase().assertRaises(NoResponse):
            await stub.schedules("lossy").run("a")
