"""The protocol between this script and the runner."""

import asyncio
import json
import sys
import traceback
from collections.abc import Awaitable, Callable
from typing import Any


def _say(line: dict[str, Any]) -> None:
    print(json.dumps(line), flush=True)


async def ask(event: str, **facts: Any) -> None:
    """Requests an action from the runner and waits for it."""
    _say({"event": event, **facts})
    answer = (await asyncio.to_thread(sys.stdin.readline)).strip()
    if answer != "done":
        raise RuntimeError(f"The answer to {event} is '{answer}'.")


async def report(name: str, run: Callable[[], Awaitable[None]]) -> None:
    """Runs a case and prints its result."""
    try:
        await run()
    except Exception as error:
        traceback.print_exc()
        _say({"case": name, "ok": False, "detail": f"{type(error).__name__}: {error}"})
    else:
        _say({"case": name, "ok": True})


def same(actual: object, expected: object) -> None:
    if actual != expected:
        raise AssertionError(f"{actual!r} is not {expected!r}")
