# SPDX-License-Identifier: Apache-2.0
"""Poll an agent continuously and time its responses.

    python -m tests.unit.plugins.daemons.health_agent.response_times PORT PID

Prints a line after the first response. Exits when stdin closes and MIN_SAMPLES responses have arrived, and prints a
list of [path, seconds, net seconds]. The net time excludes how long the agent's threads and this process waited for a
CPU, which is not the agent's fault. It includes all other waits.
"""

from __future__ import annotations

import contextlib
import http.client
import json
import os
import select
import sys
import time
from pathlib import Path

PATHS = ("/leader", "/server", "/leader", "/server", "/status", "/health", "/metrics")
PAUSE = 0.03
MIN_SAMPLES = 12
OWN_PID = os.getpid()


RUN_QUEUE_FIELD = 1


def read_schedstat(pid: int, field: int) -> dict[str, float]:
    """Return each thread's seconds on a CPU or in the run queue. Threads that exit meanwhile are skipped."""
    found = {}
    for task in Path(f"/proc/{pid}/task").iterdir():
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            found[task.name] = int((task / "schedstat").read_text().split()[field]) / 1e9
    return found


def read_run_queue_times(*pids: int) -> dict[str, float]:
    return {task: seconds for pid in pids for task, seconds in read_schedstat(pid, RUN_QUEUE_FIELD).items()}


def get(connection: http.client.HTTPConnection, path: str) -> None:
    connection.request("GET", path)
    connection.getresponse().read()


def main(port: int, pid: int) -> None:
    samples: list[tuple[str, float, float]] = []
    while not select.select([sys.stdin], [], [], PAUSE)[0] or len(samples) < MIN_SAMPLES:
        path = PATHS[len(samples) % len(PATHS)]
        before = read_run_queue_times(pid, OWN_PID)
        # The connection stays open until its thread's statistics have been read.
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=10)) as connection:
            started = time.monotonic()
            get(connection, path)
            seconds = time.monotonic() - started
            waited = sum(now - before.get(task, 0.0) for task, now in read_run_queue_times(pid, OWN_PID).items())
        samples.append((path, round(seconds, 4), round(max(seconds - waited, 0.0), 4)))
        if len(samples) == 1:
            print("ready", flush=True)
    print(json.dumps(samples))


if __name__ == "__main__":
    main(int(sys.argv[1]), int(sys.argv[2]))
