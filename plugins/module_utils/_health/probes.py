# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run health probes on a host, and provide the I/O helpers that the probes in checks/ share.

All probes that can block run in parallel, each in a child process. A child that times out is abandoned. A process
blocked on unavailable shared storage cannot be killed, but it holds none of the module's resources and exits when the
storage returns.
"""

from __future__ import annotations

import codecs
import contextlib
import http.client
import json
import mmap
import os
import re
import select
import signal
import socket
import subprocess
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from fnmatch import fnmatch
from typing import Any

ProbeValues = dict[str, Any]
Options = Mapping[str, Any]
# Each probe's function and time limit in seconds, by name.
# pylint: disable-next=unsupported-binary-operation  # ansible-test 2.19 assumes Python 3.8
Probes = dict[str, tuple[Callable[[], ProbeValues | None], float]]

# Seconds to wait for the next chunk of a partly received result.
CHUNK_TIMEOUT = 0.5
TIMED_OUT = "timed out"
NO_RESPONSE = "no response within"
CRASHED = "the probe exited without a result"
# Links and time sources get this long to come up after a boot.
BOOT_GRACE_S = 180
DPKG_STATUS = "/var/lib/dpkg/status"
# The units that several probes ask for in every round, and the time limit for listing them.
SHARED_UNITS = ("opennebula-*", "nebula-vm-failover*", "nebula-dhcp@*", "keepalived*")
LIST_S = 1.0

_listed_units: dict[str, str] = {}


@dataclass(frozen=True)
class Probe:
    """A probe. It runs on hosts for which machine_info gets the option `of`, or on all hosts if `of` is empty.

    `ask` receives that option's values, `names`, `settings` and `timeout`, and returns None if the probe does not
    apply. `times` is its time limit as a multiple of the timeout. A probe whose failure can be fatal sets `confirm`, so
    that one slow response of a busy host is not reported as an outage. One that reads only small files in
    /run, /proc or /etc sets `in_process`, because its fork would cost far more than its work.
    """

    name: str
    ask: Callable[[Options], ProbeValues | None]
    of: str = ""
    times: int = 1
    confirm: bool = False
    in_process: bool = False


@dataclass(frozen=True)
class InProcess:
    """A probe's function that cannot block, and therefore gets no process and no time limit."""

    ask: Callable[[], ProbeValues | None]

    def __call__(self) -> ProbeValues | None:
        """Run the probe."""
        return self.ask()


class ProbeError(Exception):
    """A probe failed. `values` holds its partial results."""

    def __init__(self, why: str, **values: Any) -> None:
        super().__init__(why)
        self.values = values


def confirm_timeout(probe: Callable[[], ProbeValues | None]) -> ProbeValues | None:
    """Run a probe, and run it a second time if it times out."""
    try:
        return probe()
    except (OSError, ProbeError) as error:
        if reason(error) != TIMED_OUT:
            raise
    return probe()


def run_probes(probes: Probes, abandoned: dict[str, int] | None = None) -> dict[str, ProbeValues]:
    """Run all probes in parallel and return each one's values, or its `failure`.

    A caller that repeats probes passes the same `abandoned` each time. It holds the process group of each probe that
    timed out. Such a probe fails without a new process until that group has exited, or blocked ones would pile up.
    """
    # Each child that connects anywhere would import this, which costs as much as its fork.
    codecs.lookup("idna")
    start = time.monotonic()
    abandoned = {} if abandoned is None else abandoned
    for name in [name for name, pid in abandoned.items() if _has_exited(pid)]:
        del abandoned[name]
    own = {name: probe for name, (probe, _seconds) in probes.items() if isinstance(probe, InProcess)}
    # pylint: disable-next=disallowed-name
    children = {name: _fork_probe(probe) for name, (probe, _) in probes.items() if name not in {*abandoned, *own}}
    results = {name: describe_timeout(seconds) for name, (_probe, seconds) in probes.items() if name in abandoned}
    results.update({name: result for name, probe in own.items() if (result := json.loads(_answer(probe)))})
    for name, (pid, pipe) in children.items():
        seconds = probes[name][1]
        text = _read(pipe, start + seconds)
        if text is None:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(pid, signal.SIGKILL)
            os.waitpid(pid, os.WNOHANG)
            abandoned[name] = pid
            results[name] = describe_timeout(seconds)
            continue
        os.waitpid(pid, 0)
        response = json.loads(text) if text else {"failure": CRASHED}
        if response is not None:
            results[name] = response
    return results


def describe_timeout(seconds: float) -> ProbeValues:
    """Return the result of a probe that has exceeded its time limit."""
    return {"failure": f"{NO_RESPONSE} {seconds:.3g} s"}


def is_timeout(failure: str | None) -> bool:
    """Return whether a probe failed because a request timed out, or because it exceeded its own time limit."""
    return failure is not None and (failure.endswith(TIMED_OUT) or NO_RESPONSE in failure)


def _has_exited(pid: int) -> bool:
    """Collect an abandoned child, and return whether its whole process group is gone."""
    with contextlib.suppress(ChildProcessError):
        os.waitpid(pid, os.WNOHANG)
    try:
        os.killpg(pid, 0)
    except ProcessLookupError:
        return True
    return False


def _fork_probe(probe: Callable[[], ProbeValues | None]) -> tuple[int, int]:
    ours, theirs = os.pipe()
    pid = os.fork()
    if pid == 0:
        try:
            _run_probe(probe, theirs)
        finally:
            os._exit(0)
    os.close(theirs)
    # Parent and child both set the process group, so that it exists before it may have to be killed.
    with contextlib.suppress(PermissionError, ProcessLookupError):
        os.setpgid(pid, pid)
    return pid, ours


def _run_probe(probe: Callable[[], ProbeValues | None], pipe: int) -> None:
    """Run a probe in the child and write its result to the pipe.

    Inherited descriptors are closed first, or the reader of the module's output would wait for an abandoned child.
    """
    os.setpgid(0, 0)
    nowhere = os.open(os.devnull, os.O_RDWR)
    for number in (0, 1, 2):
        os.dup2(nowhere, number)
    os.closerange(3, pipe)
    os.closerange(pipe + 1, 1024)
    os.write(pipe, _answer(probe).encode())


def _answer(probe: Callable[[], ProbeValues | None]) -> str:
    """Run a probe, and return its result as JSON."""
    try:
        values = probe()
        return json.dumps(None if values is None else {**values, "failure": None})
    except ProbeError as error:
        return json.dumps({**error.values, "failure": str(error)})
    except (OSError, ValueError, subprocess.SubprocessError) as error:
        return json.dumps({"failure": reason(error)})
    except (LookupError, TypeError, AttributeError):
        # A file with unexpected contents must not hide the results of the other probes.
        return json.dumps({"failure": CRASHED})


def _read(pipe: int, deadline: float) -> str | None:
    """Read a child's output until it exits. Return None on timeout."""
    chunks: list[bytes] = []
    try:
        # A result larger than the pipe buffer is completed only once reading starts. That can be after the deadline,
        # because other probes are read first.
        while select.select([pipe], [], [], max(deadline - time.monotonic(), CHUNK_TIMEOUT if chunks else 0))[0]:
            chunk = os.read(pipe, 65536)
            if not chunk:
                return b"".join(chunks).decode()
            chunks.append(chunk)
    finally:
        os.close(pipe)
    return None


def reason(error: BaseException) -> str:
    """Return a short description of an exception."""
    if isinstance(error, ConnectionRefusedError):
        return "connection refused"
    if isinstance(error, socket.timeout):
        return TIMED_OUT
    if isinstance(error, OSError) and error.strerror:
        return error.strerror[0].lower() + error.strerror[1:]
    return str(error) or type(error).__name__


def output(*command: str) -> str:
    """Run a command and return its output. On failure, raise ProbeError with the last line of stderr."""
    try:
        done = subprocess.run(command, capture_output=True, text=True, check=False, env={**os.environ, "LC_ALL": "C"})
    except FileNotFoundError:
        raise ProbeError(f"{command[0]} is not installed") from None
    if done.returncode:
        message = done.stderr.strip().splitlines() or [f"exit status {done.returncode}"]
        raise ProbeError(f"{command[0]}: {message[-1]}")
    return done.stdout


def is_container() -> bool:
    """Return whether the host is a container, whose disks and clock are those of another host."""
    return os.path.exists("/run/systemd/container")


def has_just_booted() -> bool:
    """Return whether the host is still within BOOT_GRACE_S of its boot."""
    return time.clock_gettime(time.CLOCK_BOOTTIME) < BOOT_GRACE_S


def units(names: Sequence[str]) -> dict[str, str]:
    """Return the ActiveState of systemd units by name. Within `share_units`, a probe's first call uses its list."""
    wanted, listed = [name.removesuffix(".service") for name in names], dict(_listed_units)
    # A probe that asks again waits for a change. This affects only its own process.
    _listed_units.clear()
    if listed and all(any(fnmatch(name, pattern) for pattern in SHARED_UNITS) for name in wanted):
        # systemd unloads an inactive unit that no other refers to.
        return {name: listed.get(name, "inactive") for name in wanted}
    return unit_states(output("systemctl", "show", "--property=Id,ActiveState", *names))


@contextlib.contextmanager
def share_units(abandoned: dict[str, int]) -> Iterator[None]:
    """Ask systemd once for a round of probes. If it does not answer, each probe asks for itself."""

    def list_units() -> ProbeValues:
        rows = json.loads(output("systemctl", "list-units", "--all", "--output=json", *SHARED_UNITS))
        return {"states": {row["unit"].removesuffix(".service"): row["active"] for row in rows}}

    _listed_units.update(run_probes({"systemd": (list_units, LIST_S)}, abandoned)["systemd"].get("states", {}))
    try:
        yield
    finally:
        _listed_units.clear()


def unit_states(text: str) -> dict[str, str]:
    """Parse each unit's state from the output of `systemctl show --property=Id,ActiveState`."""
    states = {}
    for block in text.strip().split("\n\n"):
        values = dict(line.split("=", 1) for line in block.splitlines() if "=" in line)
        if "Id" in values:
            states[values["Id"].removesuffix(".service")] = values.get("ActiveState", "unknown")
    return states


def package(name: str) -> str | None:
    """Return the version of a package, or None if it is not installed.

    A round of probes asks about ten times, and dpkg-query would parse all packages each time.
    """
    # mmap refuses an empty file. dpkg never truncates this one, but renames a new one over it.
    with contextlib.suppress(FileNotFoundError, ValueError), open(DPKG_STATUS, "rb") as file:
        status = mmap.mmap(file.fileno(), 0, prot=mmap.PROT_READ)
        for stanza in re.finditer(rb"Package: %s\n(?:.+\n)+" % re.escape(name.encode()), status):
            fields = dict(re.findall(rb"(?m)^(Status|Version): (.*)", stanza[0]))
            begins_line = status[stanza.start() - 1 : stanza.start()] in (b"", b"\n")
            if begins_line and fields.get(b"Status", b"").endswith(b" ok installed"):
                return str(fields[b"Version"].decode())
    return None


def http_request(
    connection: http.client.HTTPConnection,
    method: str,
    path: str,
    headers: Mapping[str, str] | None = None,
    body: str | None = None,
) -> tuple[int, http.client.HTTPMessage, str]:
    """Send one HTTP request, close the connection, and return the status, headers and body."""
    try:
        connection.request(method, path, body, dict(headers or {}))
        response = connection.getresponse()
        return response.status, response.headers, response.read().decode("utf-8", "replace")
    except http.client.HTTPException as error:
        raise ProbeError(f"the response is not HTTP ({type(error).__name__})") from None
    finally:
        connection.close()
