"""
Real brokers for an application's tests. For the fixture, put `pytest_plugins = ["synod_client.testing"]` into conftest.py.

The brokers come from the npm package `synod`, and need Node. See docs/guides/testing.md.
"""

import json
import os
import shutil
import subprocess
import threading
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path
from typing import IO, Any, cast

import pytest

from .problem import SynodError


@dataclass(frozen=True, slots=True)
class Broker:
    """A broker keeps its addresses when it restarts."""

    id: str
    url: str
    kafka: str
    """`host:port` for Kafka clients."""


class Cluster:
    """Real brokers, on free ports and in a temporary folder. Its methods block, and raise SynodError."""

    brokers: Sequence[Broker]
    urls: Sequence[str]
    """The URLs of all brokers, for `SynodClient`."""
    kafka: str
    """The Kafka addresses of all brokers, separated by commas as in `bootstrap.servers`."""
    folder: Path
    """Holds the data, and a log for each broker, until the cluster stops."""
    api_keys: Mapping[str, str]
    """The secrets of the API keys that the file in `apply` declares, by name."""

    def __init__(self, process: subprocess.Popen[str]) -> None:
        self._process = process
        self._lock = threading.Lock()
        self._unread_count = 1
        ready = self._receive()
        self.brokers = [Broker(each["id"], each["url"], each["kafka"]) for each in ready["brokers"]]
        self.urls = [broker.url for broker in self.brokers]
        self.kafka = ",".join(broker.kafka for broker in self.brokers)
        self.folder = Path(ready["folder"])
        self.api_keys = ready["apiKeys"]

    def leader_of(self, topic: str, partition: int = 0) -> str:
        """The id of the running broker that leads a partition. Raises if the topic is missing, or has had no leader for 10 s."""
        return str(self._ask(command="leader", topic=topic, partition=partition)["broker"])

    def kill(self, broker_id: str | int) -> None:
        """Kills a broker with SIGKILL, and returns when its process is gone. Raises if it is not running."""
        self._ask(command="kill", broker=broker_id)

    def restart(self) -> None:
        """Starts all killed brokers again, with their data. Returns when they are ready."""
        self._ask(command="restart")

    def stop(self) -> None:
        """Ends all brokers and deletes their data. That also happens when this process ends, unless SIGKILL hits its whole group."""
        _stop(self._process)

    def _ask(self, **request: object) -> Any:
        with self._lock:
            # A write fails only if the process has ended, which `_receive` reports.
            with suppress(BrokenPipeError, ValueError):
                print(json.dumps(request, default=repr), file=self._process.stdin, flush=True)
            self._unread_count += 1
            return self._receive()

    def _receive(self) -> Any:
        output, errors = cast(IO[str], self._process.stdout), cast(IO[str], self._process.stderr)
        line = ""
        # A call that was interrupted, for example by a test's timeout, has left its response unread.
        while self._unread_count > 0 and not output.closed:
            line = output.readline()
            self._unread_count -= 1
        if not line:
            raise SynodError(("" if errors.closed else errors.read().strip()) or "The cluster has stopped.")
        response = json.loads(line)
        if "error" in response:
            raise SynodError(response["error"])
        return response


@contextmanager
def start_cluster(brokers: int = 3, apply: str | Path | None = None) -> Iterator[Cluster]:
    """
    Runs a cluster of 1 to 7 brokers for the `with` block. One broker starts faster, but the cluster does not survive its death.
    `apply`: a synod.yaml, with whose topics, groups and API keys the cluster starts.
    """
    command = [_find_synod(), "dev", "--for-tests", "--brokers", str(brokers)]
    if apply is not None:
        command += ["--apply", str(apply)]
    pipe = subprocess.PIPE
    with subprocess.Popen(command, stdin=pipe, stdout=pipe, stderr=pipe, encoding="utf-8") as process:
        try:
            yield Cluster(process)
        finally:
            _stop(process)


@pytest.fixture
def synod_cluster() -> Iterator[Cluster]:
    """A new cluster of three brokers for each test."""
    with start_cluster() as cluster:
        yield cluster


def _stop(process: subprocess.Popen[str]) -> None:
    with suppress(BrokenPipeError):
        cast(IO[str], process.stdin).close()
    # A process that the test has forked may still hold the pipe open.
    process.terminate()
    process.wait()


def _find_synod() -> str:
    """Never uses npx, which would download whatever has that name in the registry."""
    local = [str(folder / "node_modules/.bin") for folder in (Path.cwd(), *Path.cwd().parents)]
    found = shutil.which("synod", path=os.pathsep.join([*local, *os.get_exec_path()]))
    if found is None:
        raise SynodError(
            "The command synod is neither in node_modules nor on the PATH. Install the npm package synod in this project, or globally."
        )
    return found
