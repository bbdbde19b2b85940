"""A producer and a consumer with librdkafka. clients.ts describes the arguments and the output."""

import sys
import threading
import time

from confluent_kafka import Consumer, Producer

brokers, group, *more = sys.argv[1:]
settings = {"bootstrap.servers": brokers, **dict(setting.split("=") for setting in more)}


def say(line):
    print(f"{line}\n", end="", flush=True)


def produce():
    producer = Producer(settings)
    while True:
        producer.produce("out", b"x", on_delivery=lambda error, _: say(error or "stored"))
        for _ in range(10):
            time.sleep(0.05)
            producer.poll(0)


threading.Thread(target=produce, daemon=True).start()
consumer = Consumer({**settings, "group.id": group})
consumer.subscribe(["in"])
while True:
    message = consumer.poll()
    say(message.error() or f"record {message.offset()}")
