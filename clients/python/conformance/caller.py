"""The caller that the runner controls. See "The caller" in clients/CONFORMANCE-ACCESS.md."""

import asyncio
import os
import sys
import traceback

from synod_client import GroupRecord, NewRecord, Selection, SynodClient, SynodProblem


def say(line: str) -> None:
    print(line, flush=True)


async def token() -> str:
    say("token")
    line: str = await asyncio.to_thread(sys.stdin.readline)
    if line.strip() == "throw":
        raise RuntimeError("boom")
    return line


async def handle(record: GroupRecord) -> None:
    say(f"record {record.offset}")


async def follow(client: SynodClient, feed: str) -> None:
    topic, key = feed.split("/")
    try:
        async with client.subscribe(topic, selection=Selection(key=key)) as records:
            async for record in records:
                say(f"record {record.offset}")
    except SynodProblem as problem:
        say(f"failed {key} {problem.code}")


async def main(urls: str, topic: str, action: str) -> None:
    key = os.getenv("RECORD_KEY")
    ask = token if "TOKENS" in os.environ else None
    ca_file, cert_file, key_file = map(os.getenv, ("CA_FILE", "CERT_FILE", "KEY_FILE"))
    client = SynodClient(
        urls.split(","),
        api_key=os.getenv("KEY"),
        token=ask,
        ca_file=ca_file,
        cert_file=cert_file,
        key_file=key_file,
    )
    async with client:
        print(client, vars(client), file=sys.stderr)
        if action == "work":
            await client.work(topic, handle, group="g")
        elif action == "subscribe":
            async with client.subscribe(topic, selection=Selection(key=key)) as records:
                async for record in records:
                    say(f"record {record.offset}")
        elif action == "follow":
            await asyncio.gather(*(follow(client, feed) for feed in os.environ["FEEDS"].split(",")))
        elif action == "feed":
            while line := await asyncio.to_thread(sys.stdin.readline):
                [receipt] = await client.produce(topic, [NewRecord.text(line.strip())])
                say(f"record {receipt.offset}")
        elif action == "token":
            created = await client.create_token(grants=[f"read:{topic}"], subject="ada", expires_in=600)
            say(f"created {created.token} {created.expires_at.isoformat()}")
        else:
            for _ in range(int(os.getenv("COUNT", "1"))):
                await client.produce(topic, [NewRecord.text("a", key=key)], max_tries=3)


try:
    asyncio.run(main(*sys.argv[1:]))
    say("end")
except Exception as error:
    traceback.print_exc()
    say(f"end {error.code if isinstance(error, SynodProblem) else 'error'}")
