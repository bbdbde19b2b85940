"""Records that wait for their time."""

import math
import secrets
from collections.abc import AsyncIterator, Mapping
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from typing import Any, Self
from urllib.parse import quote

from .brokers import Brokers, topic_path
from .models import dumps
from .problem import SynodProblem
from .records import NewRecord, without_none


@dataclass(frozen=True, slots=True)
class ScheduleReceipt:
    """Identifies a schedule, which is durable on a majority."""

    topic: str
    schedule: str
    """Its name."""
    at: datetime
    """When the record is due."""
    duplicate: bool
    """An earlier attempt already stored the schedule."""

    @classmethod
    def of_json(cls, said: Mapping[str, Any]) -> Self:
        return cls(said["topic"], said["schedule"], datetime.fromisoformat(said["at"]), said["duplicate"])


@dataclass(frozen=True, slots=True)
class Schedule:
    name: str
    at: datetime
    """When the record is due next."""
    cron: str | None
    time_zone: str | None
    record: Mapping[str, Any]
    """In its HTTP form, such as {'key': 'ada', 'value': 7}. It is empty for a caller that may not read the topic."""

    @classmethod
    def of_json(cls, said: Mapping[str, Any]) -> Self:
        rest = dict(said)
        at = datetime.fromisoformat(rest.pop("at"))
        return cls(rest.pop("name"), at, rest.pop("cron", None), rest.pop("timeZone", None), rest)


class Schedules:
    """The schedules of one topic. Each appends its record exactly once when it is due."""

    def __init__(self, brokers: Brokers, topic: str, timeout: float) -> None:
        self._brokers = brokers
        self._path = f"{topic_path(topic)}/schedules"
        self._timeout = timeout

    async def put(
        self,
        name: str,
        record: NewRecord,
        *,
        delay: float | timedelta | None = None,
        at: datetime | None = None,
        cron: str | None = None,
        time_zone: str | None = None,
        idempotency_key: str | None = None,
    ) -> ScheduleReceipt:
        """
        Creates or replaces the schedule with this name. Its retries schedule nothing twice. Give `delay` (seconds), `at` (local
        time if it is naive), or `cron` with five fields and an IANA `time_zone` (default: UTC). A time in the past means now.
        `idempotency_key`: a repeated call takes effect once, until 10 minutes after the schedule has ended.
        """
        seconds = delay.total_seconds() if isinstance(delay, timedelta) else delay
        timing = {
            "delay": None if seconds is None else f"{max(0, math.ceil(seconds * 1_000))}ms",
            "at": None if at is None else at.astimezone(UTC).isoformat(),
            "cron": cron,
            "timeZone": time_zone,
        }
        response = await self._brokers.request(
            "PUT",
            self._path_of(name),
            headers={
                "content-type": "application/json",
                "idempotency-key": idempotency_key or secrets.token_hex(16),
            },
            content=dumps({**record.members, **without_none(timing)}).encode(),
            timeout=self._timeout,
        )
        return ScheduleReceipt.of_json(response.json())

    async def get(self, name: str) -> Schedule | None:
        """None if there is none. A schedule without `cron` is gone once its record is appended."""
        try:
            response = await self._brokers.request("GET", self._path_of(name), timeout=self._timeout)
        except SynodProblem as problem:
            if problem.code == "schedule-not-found":
                return None
            raise
        return Schedule.of_json(response.json())

    async def list(self) -> AsyncIterator[Schedule]:
        """Yields the schedules by due time. One whose time changes meanwhile may come twice, or not at all."""
        query: dict[str, str] = {}
        while True:
            page = (await self._brokers.request("GET", self._path, query=query, timeout=self._timeout)).json()
            for item in page["items"]:
                yield Schedule.of_json(item)
            if "nextPageToken" not in page:
                return
            query = {"pageToken": page["nextPageToken"]}

    async def cancel(self, name: str) -> bool:
        """False if it is too late, because the record was appended. Ten minutes after that, it raises `schedule-not-found`."""
        response = await self._brokers.request("DELETE", self._path_of(name), timeout=self._timeout)
        return bool(response.json()["outcome"] == "cancelled")

    async def run(self, name: str) -> ScheduleReceipt:
        """Makes the schedule due now. It is not retried after an unknown outcome, because a recurring schedule would run twice."""
        path = f"{self._path_of(name)}/run"
        response = await self._brokers.request("POST", path, timeout=self._timeout, is_repeatable=False)
        return ScheduleReceipt.of_json(response.json())

    def _path_of(self, name: str) -> str:
        # These would address the topic or the list.
        if name in ("", ".", ".."):
            raise ValueError(f"'{name}' is not the name of a schedule.")
        return f"{self._path}/{quote(name, safe='')}"
