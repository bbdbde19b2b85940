"""Carries OpenTelemetry's context to and from records. See "Traces" in clients/DESIGN.md."""

import sys
from collections.abc import Iterator, Mapping
from contextlib import AbstractContextManager, contextmanager, nullcontext
from functools import cache
from typing import TYPE_CHECKING, Any

from .records import NewRecord, Record

if TYPE_CHECKING:
    from opentelemetry.propagators.textmap import TextMapPropagator


def active_trace() -> dict[str, str]:
    """The headers of the active trace, if there is one."""
    headers: dict[str, str] = {}
    if _is_in_use():
        _propagator().inject(headers)
    return headers


def with_trace(record: NewRecord, trace: Mapping[str, str]) -> Mapping[str, Any]:
    """The record's members with a trace, by the rule with which a record inherits that of its request: its own headers win."""
    headers = record.members.get("headers") or {}
    given = {**headers, **(record.members.get("headersBase64") or {})}
    own = {name.lower() for name, value in given.items() if value is not None}
    if "traceparent" in own:
        return record.members
    missing = {name: value for name, value in trace.items() if name not in own}
    return {**record.members, "headers": {**headers, **missing}}


def in_trace_of(record: Record) -> AbstractContextManager[None]:
    """
    The body of `with in_trace_of(record):` runs in the record's OpenTelemetry trace, so that its spans and its produces continue
    that trace. `work` does this by itself. Without OpenTelemetry, or if the record has no trace, it changes nothing.
    """
    return _attached(record) if record.headers and _is_in_use() else nullcontext()


def _is_in_use() -> bool:
    """A program that has not imported OpenTelemetry has no spans, and should not pay for the import."""
    return "opentelemetry.trace" in sys.modules


@cache
def _propagator() -> "TextMapPropagator":
    from opentelemetry.trace.propagation.tracecontext import TraceContextTextMapPropagator

    return TraceContextTextMapPropagator()


@contextmanager
def _attached(record: Record) -> Iterator[None]:
    from opentelemetry import context

    headers = {name.lower(): value for name, value in record.headers.items() if isinstance(value, str)}
    token = context.attach(_propagator().extract(headers, context.get_current()))
    try:
        yield
    finally:
        context.detach(token)
