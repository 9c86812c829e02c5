"""Poll a lab host's state from inside it, even while its link is down, and timestamp each observation.

Lab hosts are local containers: they share our clock, and a program started in their namespaces needs no network. That
program is outside the host's control group, so it keeps running when the host is frozen.
"""

from __future__ import annotations

import contextlib
import json
import subprocess
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import IO, Any

from lab.hosts import cgroups
from lab.hosts.plan import Host
from tests.support.faults.evaluation import Observation
from tests.support.pace import in_background

MAX_SECONDS = 240.0
# The prelude of every probe program. Its loop ends when stdin closes, or at the time limit.
POLL_LOOP = """
import json, select, sys, time
def poll(probe, every, longest):
    end = time.monotonic() + longest
    while time.monotonic() < end:
        began = time.time()
        print(json.dumps({"at": began, "value": probe()}), flush=True)
        if select.select([sys.stdin], [], [], max(0.01, began + every - time.time()))[0]:
            return
"""
# Probe: the state of each unit by name, or None if systemd does not respond, as on a frozen host.
UNITS = """
import subprocess
def probe():
    command = ["systemctl", "show", "--property", "Id,ActiveState", *sys.argv[1:]]
    try:
        output = subprocess.run(command, capture_output=True, text=True, timeout=2, check=True).stdout
    except subprocess.SubprocessError:
        return None
    blocks = [dict(line.split("=", 1) for line in block.splitlines()) for block in output.strip().split("\\n\\n")]
    return {block["Id"]: block["ActiveState"] for block in blocks}
"""
# Probe: the health agent's response to a balancer check, as status and body, or 0 and the error.
AGENT_RESPONSE = """
import http.client
def probe():
    connection = http.client.HTTPConnection(sys.argv[1], int(sys.argv[2]), timeout=1)
    try:
        connection.request("GET", sys.argv[3])
        response = connection.getresponse()
        return [response.status, response.read().decode()]
    except OSError as error:
        return [0, str(error)]
    finally:
        connection.close()
"""
# Probe: the status of each server in HAProxy's backends.
SERVERS = """
import csv, io, socket
def probe():
    with socket.socket(socket.AF_UNIX) as wire:
        wire.settimeout(1)
        try:
            wire.connect(sys.argv[1])
            wire.sendall(b"show stat -1 4 -1\\n")
            output = b"".join(iter(lambda: wire.recv(65536), b"")).decode()
        except OSError:
            return None
    rows = csv.DictReader(io.StringIO(output.lstrip("# ")))
    return {row["pxname"] + "/" + row["svname"]: row["status"] for row in rows}
"""


def first_process(host: Host) -> int:
    """Return the PID of the host's init process, through which its namespaces can be entered."""
    for pid in cgroups.groups().pids(host):
        # A process may exit during the scan.
        with contextlib.suppress(OSError):
            status = Path(f"/proc/{pid}/status").read_text()
            inner = next(line.split() for line in status.splitlines() if line.startswith("NSpid:"))
            if len(inner) > 2 and inner[-1] == "1":
                return pid
    raise AssertionError(f"{host.name} has no init process: it is not running")


def inside(host: Host, *command: str) -> list[str]:
    """Wrap a command so that it runs inside the host, as root."""
    spaces = ("--mount", "--uts", "--ipc", "--net", "--pid")
    return ["nsenter", "--target", str(first_process(host)), *spaces, *command]


@contextlib.contextmanager
def watch(host: Host, program: str, *arguments: str, every: float) -> Iterator[list[Observation]]:
    """Run a probe inside the host for the duration of the block."""
    text = f"{POLL_LOOP}{program}\npoll(probe, {every}, {MAX_SECONDS})\n"
    command = inside(host, "python3", "-c", text, *arguments)
    seen: list[Observation] = []

    def read(lines: IO[str]) -> None:
        for line in lines:
            output = json.loads(line)
            seen.append(Observation(output["at"], output["value"]))

    with (
        subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, cwd="/") as process,
        ThreadPoolExecutor(1) as pool,
    ):
        assert process.stdin and process.stdout
        reading = pool.submit(read, process.stdout)
        try:
            yield seen
        finally:
            with contextlib.suppress(BrokenPipeError):  # the probe died with its host
                process.stdin.close()
            try:
                process.wait(10)
            finally:
                process.kill()
        reading.result()


@contextlib.contextmanager
def poll(query: Callable[[], Any], every: float) -> Iterator[list[Observation]]:
    """Poll from the controller for the duration of the block."""
    seen: list[Observation] = []

    def loop(stop: threading.Event) -> None:
        while not stop.is_set():
            began = time.time()
            seen.append(Observation(began, query()))
            stop.wait(max(0.01, began + every - time.time()))

    with in_background(loop):
        yield seen
