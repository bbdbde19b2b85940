"""A producer and a consumer with librdkafka, kafka-python and aiokafka. ../clients.ts describes the arguments, the input and the output."""

import asyncio
import sys

library, role, brokers, topic, *settings = sys.argv[1:]
records = (line.rstrip(b"\n").split(b"\t") for line in sys.stdin.buffer)


def show(key, value):
    print(key.decode(), value.decode(), sep="\t", flush=True)


def librdkafka_produce():
    from confluent_kafka import Producer

    errors = []
    producer = Producer({"bootstrap.servers": brokers, "enable.idempotence": True, "compression.type": "zstd"})
    for key, value in records:
        producer.produce(topic, value, key, on_delivery=lambda error, _: error and errors.append(error))
        producer.poll(0)
    producer.flush()
    assert not errors, errors


def librdkafka_consume():
    from confluent_kafka import Consumer

    more = dict(setting.split("=") for setting in settings)
    consumer = Consumer({"bootstrap.servers": brokers, "group.id": topic, "auto.offset.reset": "earliest", **more})
    consumer.subscribe([topic])
    while True:
        message = consumer.poll()
        if message.error():
            print(message.error(), file=sys.stderr)
        else:
            show(message.key(), message.value())


def python_produce():
    from kafka import KafkaProducer

    producer = KafkaProducer(bootstrap_servers=brokers.split(","), enable_idempotence=True)
    for receipt in [producer.send(topic, value, key) for key, value in records]:
        receipt.get()
    producer.close()


def python_consume():
    from kafka import KafkaConsumer

    consumer = KafkaConsumer(topic, bootstrap_servers=brokers.split(","), group_id=topic, auto_offset_reset="earliest")
    for message in consumer:
        show(message.key, message.value)


async def aiokafka_produce():
    from aiokafka import AIOKafkaProducer

    async with AIOKafkaProducer(bootstrap_servers=brokers, enable_idempotence=True) as producer:
        receipts = []
        while record := await asyncio.to_thread(next, records, None):
            receipts.append(await producer.send(topic, record[1], record[0]))
        await asyncio.gather(*receipts)


async def aiokafka_consume():
    from aiokafka import AIOKafkaConsumer

    async with AIOKafkaConsumer(topic, bootstrap_servers=brokers, group_id=topic, auto_offset_reset="earliest") as consumer:
        async for message in consumer:
            show(message.key, message.value)


if coroutine := globals()[f"{library}_{role}"]():
    asyncio.run(coroutine)
