"""Dataclasses and pydantic models as values, and single jobs, with a real broker. test/clients/recipes.ts runs it."""

import asyncio
from dataclasses import dataclass, field
from datetime import UTC, datetime
from decimal import Decimal
from typing import Any, Literal, assert_type
from unittest import IsolatedAsyncioTestCase

from pydantic import BaseModel, Field

from synod_client import GroupRecord, InvalidValue, NewRecord, SynodClient, SynodProblem
from synod_client.testing import start_cluster


@dataclass
class Item:
    sku: str
    price: Decimal


@dataclass
class Order:
    id: int
    at: datetime
    state: Literal["open", "paid"] = "open"
    items: list[Item] = field(default_factory=list)
    note: str | None = None


class Payment(BaseModel):
    order_id: int = Field(alias="orderId")
    amount: Decimal
    item: Item | None = None


ORDER = Order(2**63 - 1, datetime(2026, 1, 31, tzinfo=UTC), items=[Item("lamp", Decimal("19.90"))])
WRONG: Any = {"id": 1, "at": "2026-01-31", "items": [{"sku": 7, "price": "1"}]}


class ModelsTest(IsolatedAsyncioTestCase):
    urls: Any

    @classmethod
    def setUpClass(cls) -> None:
        cls.urls = cls.enterClassContext(start_cluster(brokers=1)).urls

    async def asyncSetUp(self) -> None:
        self.client = await self.enterAsyncContext(SynodClient(self.urls))

    async def fill(self, topic: str) -> None:
        await self.client.create_topic(topic)
        await self.client.produce(topic, [NewRecord.json(each) for each in (WRONG, ORDER)])

    async def test_a_pydantic_model_gives_the_schema_of_a_topic(self) -> None:
        await self.client.create_topic("payments", config={"schema": Payment.model_json_schema()})
        payment = Payment(orderId=1, amount=Decimal("0.10"), item=ORDER.items[0])
        await self.client.produce("payments", [NewRecord.json(payment)])
        with self.assertRaisesRegex(SynodProblem, "/item/sku is missing"):
            await self.client.produce("payments", [NewRecord.json({"orderId": 1, "amount": 1, "item": {}})])
        async with self.client.subscribe("payments", model=Payment) as records:
            self.assertEqual(assert_type((await anext(records)).value, Payment), payment)

    async def test_a_subscription_ends_at_an_invalid_record_or_skips_it(self) -> None:
        await self.fill("read")
        async with self.client.subscribe("read", model=Order) as records:
            with self.assertRaisesRegex(InvalidValue, "0@0 is not a valid Order: /items/0/sku must be str"):
                await anext(records)
        errors: list[InvalidValue] = []
        async with self.client.subscribe("read", model=Order, on_invalid=errors.append) as records:
            self.assertEqual((await anext(records)).value, ORDER)
        async with self.client.subscribe_batches("read", model=Order, on_invalid=errors.append) as batches:
            self.assertEqual([each.value for each in (await anext(batches)).records], [ORDER])
        self.assertEqual([error.offset for error in errors], [0, 0])

    async def test_a_waiting_job_is_cancelled_once(self) -> None:
        await self.client.create_topic("mails")
        await self.client.produce("mails", [NewRecord.json(1)])
        stop = asyncio.Event()

        async def handle(record: GroupRecord[Any]) -> None:
            stop.set()

        await self.client.work("mails", handle, group="g", mode="queue", stop=stop)
        [receipt] = await self.client.produce("mails", [NewRecord.json(2)])
        jobs = self.client.jobs("mails", "g")
        await jobs.cancel(receipt)
        status = await jobs.get(receipt)
        self.assertEqual((status.state, type(status.parked_at)), ("parked", datetime))
        with self.assertRaisesRegex(SynodProblem, "already parked"):
            await jobs.cancel(receipt)

    async def test_a_worker_fails_an_invalid_record_without_its_handler(self) -> None:
        await self.fill("jobs")
        stop, values = asyncio.Event(), []

        async def handle(record: GroupRecord[Order]) -> None:
            values.append(record.value)
            stop.set()

        with self.assertLogs("synod_client") as logs:
            await self.client.work("jobs", handle, group="g", mode="queue", model=Order, stop=stop)
        self.assertEqual(values, [ORDER])
        self.assertIn("/items/0/sku must be str", logs.output[0])
