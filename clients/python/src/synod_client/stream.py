"""Decodes a response that has one record per line."""

import json
import re
from collections.abc import AsyncIterator

import httpx

from .liveness import Liveness
from .problem import NoResponse, SynodError, SynodProblem, undecodable
from .records import Record

_PLACE = re.compile(rb'{"topic":"[^"]*","partition":(\d+),"offset":(\d+),')
"""Matches the partition and offset at the start of a record's line."""


def record_of(line: bytes) -> Record | None:
    """Returns None for the line that ends a complete stream."""
    try:
        said = json.loads(line)
        if "offset" in said:
            return Record.of_json(said)
    except (ValueError, RecursionError) as cause:
        if (place := _PLACE.match(line)) is None:
            raise SynodError(f"A line of the stream cannot be decoded: {cause}.") from cause
        raise undecodable(int(place[1]), int(place[2]), cause) from cause
    if "end" in said:
        return None
    raise SynodProblem(said["problem"])


async def lines_of(response: httpx.Response, liveness: Liveness) -> AsyncIterator[bytes]:
    """Splits at line feeds only; httpx's `aiter_lines` also splits at U+2028, U+2029 and U+0085."""
    # A long line comes in many pieces; they are joined once.
    pieces: list[bytes] = []
    chunks = response.aiter_bytes()
    while True:
        async with liveness.watch():
            chunk = await anext(chunks, None)
        if chunk is None:
            break
        liveness.heard()
        rest, *more = chunk.split(b"\n")
        pieces.append(rest)
        for piece in more:
            line = b"".join(pieces)
            pieces = [piece]
            if line:
                yield line
    if any(pieces):
        raise NoResponse("The stream ended in the middle of a line.", was_sent=True)
