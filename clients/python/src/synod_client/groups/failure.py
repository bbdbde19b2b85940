"""Turns whatever a handler raises into the reason that the group keeps."""

import os
import traceback

REASON_BYTES_MAX = 200
_PARTS_MAX = 4
"""An error with its causes, or with the first errors of its group."""
_CHAIN_MAX = 100
_SEPARATOR = " <- "
_FILE_BYTES_MAX = 40
_LIBRARIES = (os.path.dirname(traceback.__file__), os.path.dirname(os.path.dirname(__file__)), "<frozen")


class PermanentFailure(Exception):
    """A handler raises this to park its record at once, because another attempt cannot succeed."""


def is_permanent(error: BaseException) -> bool:
    """A TaskGroup wraps the errors of its tasks."""
    if isinstance(error, BaseExceptionGroup):
        return all(is_permanent(each) for each in error.exceptions)
    return isinstance(error, PermanentFailure)


def reason_for(error: BaseException) -> str:
    """Such as `RuntimeError: no invoice <- ConnectionRefusedError: refused (at mail.py:12)`. Never raises."""
    parts = [" ".join(_describe(each).split()) for each in _chain_of(error)]
    place = "" if ": at " in parts[0] else _place_of(error)
    # The innermost cause often says most, so a long outer message must not push it out.
    left = REASON_BYTES_MAX - len(place.encode()) - len(_SEPARATOR) * (len(parts) - 1)
    for rank, (index, part) in enumerate(sorted(enumerate(parts), key=lambda each: len(each[1]))):
        parts[index] = cut(part, left // (len(parts) - rank))
        left -= len(parts[index].encode())
    return _SEPARATOR.join(parts) + place


def cut(text: str, bytes_max: int) -> str:
    return text.encode(errors="replace")[:bytes_max].decode(errors="ignore")


def _place_of(error: BaseException) -> str:
    """The innermost frame in the application's own code, in the form that brokers ignore when they count errors."""
    for frame, line in reversed(list(traceback.walk_tb(error.__traceback__))):
        path = frame.f_code.co_filename
        if not path.startswith(_LIBRARIES) and "-packages" not in path:
            return f" (at {cut(os.path.basename(path), _FILE_BYTES_MAX)}:{line})"
    return ""


def _chain_of(error: BaseException) -> list[BaseException]:
    chain = [error]
    for each in chain:
        members = each.exceptions[:2] if isinstance(each, BaseExceptionGroup) else ()
        cause = each.__cause__ if each.__suppress_context__ else each.__context__
        for inner in (*members, cause):
            if inner is not None and len(chain) < _CHAIN_MAX and not any(inner is known for known in chain):
                chain.append(inner)
    return chain if len(chain) <= _PARTS_MAX else [*chain[: _PARTS_MAX - 1], chain[-1]]


def _describe(error: BaseException) -> str:
    try:
        message = str(error).strip()
    except Exception:
        message = ""
    # Without a message, only the place tells errors apart.
    if not message and (places := list(traceback.walk_tb(error.__traceback__))):
        frame, line = places[-1]
        message = f"at {frame.f_code.co_name} ({os.path.basename(frame.f_code.co_filename)}:{line})"
    return f"{type(error).__name__}: {message}" if message else type(error).__name__
