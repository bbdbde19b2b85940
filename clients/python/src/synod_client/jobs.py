"""The state and the cancellation of single jobs."""

import secrets
from collections.abc import Mapping
from dataclasses import dataclass
from datetime import datetime
from typing import Any, Literal, Protocol, Self
from urllib.parse import quote

from .brokers import Brokers, topic_path
from .models import dumps


class JobId(Protocol):
    """Names a job. A receipt and a record both fit."""

    @property
    def partition(self) -> int: ...

    @property
    def offset(self) -> int | None: ...


@dataclass(frozen=True, slots=True)
class JobStatus:
    """What has become of a job."""

    partition: int
    offset: int
    state: Literal["waiting", "running", "delayed", "parked", "finished"]
    """`finished` does not prove success: it includes jobs that were dismissed, skipped, or moved to the dead-letter topic."""
    attempts: int
    """Includes a running attempt. It is 0 for a finished job, about which the group keeps nothing."""
    reason: str | None
    """Why the last attempt failed."""
    holder: str | None
    """The name of the worker that runs it."""
    leased_at: datetime | None
    next_attempt_at: datetime | None
    parked_at: datetime | None

    @classmethod
    def of_json(cls, said: Mapping[str, Any]) -> Self:
        def time(name: str) -> datetime | None:
            return datetime.fromisoformat(said[name]) if name in said else None

        return cls(
            said["partition"],
            said["offset"],
            said["state"],
            said["attempts"],
            said.get("reason"),
            said.get("holder"),
            time("leasedAt"),
            time("nextAttemptAt"),
            time("parkedAt"),
        )


class Jobs:
    """The single jobs of one consumer group."""

    def __init__(self, brokers: Brokers, topic: str, group: str, timeout: float) -> None:
        # As a URL path segment, '..' would address the records of the topic.
        if group in ("", ".", ".."):
            raise ValueError(f"'{group}' is not the name of a group.")
        self._brokers = brokers
        self._path = f"{topic_path(topic)}/groups/{quote(group, safe='')}/records"
        self._timeout = timeout

    async def get(self, job: JobId) -> JobStatus:
        """Raises `record-not-in-group` if there is no such job, and `offset-trimmed` once retention has deleted it."""
        path = f"{self._path}/{job.partition}@{job.offset}"
        return JobStatus.of_json((await self._brokers.request("GET", path, timeout=self._timeout)).json())

    async def cancel(self, job: JobId) -> None:
        """Parks the job, so that no further attempt begins. A running attempt loses its lease, but may still complete.

        Raises `record-unchanged` if the job is already finished or parked. It needs the grant `manage` for the topic.
        """
        await self._brokers.request(
            "POST",
            self._path,
            headers={"content-type": "application/json", "idempotency-key": secrets.token_hex(16)},
            content=dumps({"action": "park", "records": [f"{job.partition}@{job.offset}"]}).encode(),
            timeout=self._timeout,
        )
