# SPDX-License-Identifier: Apache-2.0
"""Asks an agent all the time, in a process of its own: python -m tests.agent.watch PORT PID

Prints a line when it has the first answer. Ends when its input does, but not before it has ENOUGH, and prints what each
took as a list of [path, seconds, seconds without waiting]. The second leaves out how long the agent's threads and this
process stood in line for a processor, which is no fault of the agent's: whatever else it may wait for stays in it.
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
ENOUGH = 12
OWN = os.getpid()


STOOD_IN_LINE = 1


def scheduled(pid: int, what: int) -> dict[str, float]:
    """By thread, the seconds that it ran or stood in line for a processor; one that ends meanwhile is passed over."""
    found = {}
    for task in Path(f"/proc/{pid}/task").iterdir():
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            found[task.name] = int((task / "schedstat").read_text().split()[what]) / 1e9
    return found


def stood_in_line(*pids: int) -> dict[str, float]:
    return {task: seconds for pid in pids for task, seconds in scheduled(pid, STOOD_IN_LINE).items()}


def ask(connection: http.client.HTTPConnection, path: str) -> None:
    connection.request("GET", path)
    connection.getresponse().read()


def main(port: int, pid: int) -> None:
    taken: list[tuple[str, float, float]] = []
    while not select.select([sys.stdin], [], [], PAUSE)[0] or len(taken) < ENOUGH:
        path = PATHS[len(taken) % len(PATHS)]
        before = stood_in_line(pid, OWN)
        # The connection stays open until its thread's statistics have been read.
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=10)) as connection:
            started = time.monotonic()
            ask(connection, path)
            seconds = time.monotonic() - started
            waited = sum(now - before.get(task, 0.0) for task, now in stood_in_line(pid, OWN).items())
        taken.append((path, round(seconds, 4), round(max(seconds - waited, 0.0), 4)))
        if len(taken) == 1:
            print("asks", flush=True)
    print(json.dumps(taken))


if __name__ == "__main__":
    main(int(sys.argv[1]), int(sys.argv[2]))
