# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Copy VM logs from all front-ends to the web hosts.

    vm_logs send DIRECTORY NAME HOST...    runs continuously on the front-end NAME
    vm_logs known|receive DIRECTORY NAME   runs on a web host, called by the front-end NAME over SSH

OpenNebula writes VM logs on the leader, so every former leader holds a part of a VM's log. Each web host merges these
parts. A log is sent again only when it has changed.
"""

from __future__ import annotations

import fcntl
import json
import os
import re
import sys
import time
from collections import Counter
from collections.abc import Iterable
from functools import partial
from pathlib import Path
from typing import NoReturn

from ...module_utils._system.atomic_file import write_atomically
from ...module_utils._system.ssh_command import ssh_command
from ..lib import resident
from ..lib.journal import NOTICE, WARNING, log
from ..lib.process import run

Marks = dict[str, list[int]]

LOG_NAME = re.compile(r"\d+\.log")
STAMP = re.compile(r"^\w{3} \w{3} [ \d]\d \d\d:\d\d:\d\d \d{4} ", re.MULTILINE)
MONTHS = ("Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec")
# Maximum size of a log in characters. The newest entries are kept.
MAX_CHARACTERS = 2**20
# Seconds between directory scans, and before retrying a web host after a failure.
SCAN_S = 3
RETRY_S = 15
# The first transfer to a web host has all logs.
SEND_S = 3600
SSH = ssh_command(connect_s=5, alive_s=5, strict=True, configured=False)


def entries(text: str) -> list[str]:
    """Split a log into entries: a line with a timestamp, plus its continuation lines."""
    starts = [found.start() for found in STAMP.finditer(text)]
    pieces = [text[start:end] for start, end in zip([0, *starts], [*starts, len(text)], strict=True)]
    return [piece for piece in pieces if piece]


def sort_key(entry: str) -> tuple[str, int, str, str]:
    """Return a chronological sort key for a log entry. Entries without a timestamp sort first."""
    if not STAMP.match(entry) or entry[4:7] not in MONTHS:
        return ("", 0, "", "")
    return (entry[20:24], MONTHS.index(entry[4:7]), entry[8:10], entry[11:19])


def newest(found: list[str]) -> list[str]:
    """Return the newest entries that fit in MAX_CHARACTERS characters."""
    remaining = MAX_CHARACTERS
    for index in range(len(found) - 1, -1, -1):
        remaining -= len(found[index])
        if remaining < 0:
            return found[index + 1 :]
    return found


def merge(ours: str, theirs: str) -> str:
    """Merge two logs chronologically. Entries present in both appear once."""
    known = entries(ours)
    spare = Counter(known)
    added = []
    for entry in entries(theirs):
        if spare[entry]:
            spare[entry] -= 1
        else:
            added.append(entry)
    return "".join(newest(sorted(known + added, key=sort_key))) if added else ours


def read(path: Path) -> str:
    """Return the complete lines of a file, or an empty string if it does not exist."""
    try:
        text = path.read_text(encoding="utf-8", errors="surrogateescape")
    except FileNotFoundError:
        return ""
    return text[: text.rfind("\n") + 1]


def write(path: Path, text: str) -> None:
    """Write a file atomically."""
    write_atomically(path, text.encode(errors="surrogateescape"), draft=path.with_name(f".{path.name}.new"))


def scan(directory: Path) -> Marks:
    """Return the modification time and size of each VM log in a directory."""
    with os.scandir(directory) as found:
        stats = {one.name: one.stat() for one in found if LOG_NAME.fullmatch(one.name)}
    return {name: [stat.st_mtime_ns, stat.st_size] for name, stat in stats.items()}


def known(directory: Path, sender: str) -> Marks:
    """Return the modification time and size of each log already received from a front-end."""
    found: Marks = json.loads(read(directory / f".{sender}.json") or "{}")
    return found


def receive(directory: Path, sender: str, lines: Iterable[str]) -> None:
    """Merge the logs sent by a front-end into the local copies."""
    directory.mkdir(exist_ok=True)
    marks = known(directory, sender)
    for line in lines:
        name, mark, text = json.loads(line)
        # Another front-end may be sending its part of the same log.
        with (directory / ".lock").open("w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            write(directory / name, merge(read(directory / name), text))
        marks[name] = mark
    # The role logs deletes old logs.
    kept = {name: marks[name] for name in os.listdir(directory) if name in marks}
    write(directory / f".{sender}.json", json.dumps(kept) + "\n")


class SendError(Exception):
    """A web host cannot be reached, or has failed."""


class WebHost:
    """A web host that receives logs. The list of logs that it already has is fetched once and cached."""

    def __init__(self, command: list[str], log_directory: str, sender: str) -> None:
        """`command` is the command line that runs this program on the web host."""
        self._command, self._arguments = command, [log_directory, sender]
        self._known: Marks | None = None

    def _call(self, task: str, text: str = "") -> str:
        return run(*self._command, task, *self._arguments, stdin=text, timeout=SEND_S, error=SendError).stdout

    def send(self, directory: Path) -> str:
        """Send new and changed logs. Return an error message, or an empty string on success."""
        marks = scan(directory)
        try:
            if self._known is None:
                self._known = json.loads(self._call("known"))
            changed = [name for name, mark in marks.items() if self._known.get(name) != mark]
            if changed:
                logs = {name: "".join(newest(entries(read(directory / name)))) for name in changed}
                lines = (json.dumps([name, marks[name], text]) for name, text in logs.items())
                self._call("receive", "\n".join(lines))
                self._known = marks
        except SendError as error:
            self._known = None
            return str(error).splitlines()[-1]
        return ""


def send_forever(directory: Path, name: str, host: WebHost) -> NoReturn:
    """Keep sending changed logs to one web host, and log failures and recoveries."""
    failure = ""
    while True:
        before, failure = failure, host.send(directory)
        if failure and failure != before:
            log(f"Cannot send VM logs to {name}: {failure}", WARNING)
        elif before and not failure:
            log(f"Resumed sending VM logs to {name}", NOTICE)
        time.sleep(RETRY_S if failure else SCAN_S)


def main(arguments: list[str]) -> int:
    """Run the subcommand send, known or receive."""
    task, log_directory, name, *hosts = arguments
    directory = Path(log_directory)
    if task == "known":
        print(json.dumps(known(directory / "vms", name)))
    elif task == "receive":
        receive(directory / "vms", name, sys.stdin)
    else:
        resident.start(limit_s=120)
        # The launcher has the same path on every host, whichever release the host runs.
        here = [sys.executable, "-BS", sys.argv[0]]
        commands = {host: here if host == name else [*SSH, f"oneadmin@{host}", *here] for host in hosts}
        targets = {host: WebHost(command, log_directory, name) for host, command in commands.items()}
        resident.supervise(*(partial(send_forever, directory, *target) for target in targets.items()))
    return 0
