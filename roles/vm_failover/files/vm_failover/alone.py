# SPDX-License-Identifier: Apache-2.0
"""On a node: its virtual machines stop while it is shut out of Ceph, because they may run elsewhere by then.

Their processes are stopped, which works at once and without storage, and which libvirt and OpenNebula do not notice.
Those that run elsewhere are ended by the leading front-end before it lets the node in; the others go on.
"""

from __future__ import annotations

import json
import os
import signal
import time
from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path

from .ceph import Ceph
from .journal import say
from .ping import answering

LOOK_S = 1.0
# How much sooner Ceph is asked than the node is suspected, as a part of the time until then.
SOONER = 0.75
PROCESSES = Path("/proc")
STOPPED = "T"


def guests() -> Iterator[tuple[int, str, bool]]:
    """Process and name of OpenNebula's virtual machines, and whether it is stopped."""
    for folder in PROCESSES.glob("[0-9]*"):
        try:
            words = (folder / "cmdline").read_text(errors="replace").split("\0")
            state = (folder / "stat").read_text(errors="replace").rpartition(")")[2].split()[0]
        except (OSError, IndexError):  # it has ended
            continue
        name = next((word for word in words if word.startswith("guest=one-")), "").partition(",")[0]
        if name:
            yield int(folder.name), name.partition("=")[2], state == STOPPED


def signal_all(stop: bool) -> list[str]:
    """Stop them, or have them go on; the names of those that did not.

    All are told: one that was just stopped may not look so yet.
    """
    found = list(guests())
    for process, _name, _stopped in found:
        with suppress(ProcessLookupError):  # it has ended meanwhile
            os.kill(process, signal.SIGSTOP if stop else signal.SIGCONT)
    return sorted(name for _process, name, stopped in found if stopped != stop)


@dataclass
class Guard:
    """All of it."""

    frontends: Mapping[str, str]
    ceph: Ceph
    # Seconds without a front-end after which Ceph is asked.
    patience: float
    heard: float = field(default_factory=time.monotonic)
    looked: float = field(default_factory=time.monotonic)
    # Whether some may be stopped: an earlier guard may have left them so.
    doubts: bool = True

    def turn(self) -> None:
        """One look. A node that was frozen may have missed for how long: it stops first, and asks then."""
        if time.monotonic() - self.looked >= self.patience:
            self.stop("This node stood still")
            self.doubts = True
        if answering(self.frontends):
            self.heard = time.monotonic()
        if time.monotonic() - self.heard >= self.patience or self.doubts:
            self.doubts = not self.ceph.lets_in()
            if self.doubts:
                self.stop("Ceph does not let this node in")
            else:
                self.go_on()
        self.looked = time.monotonic()

    def stop(self, why: str) -> None:
        """All that run."""
        if names := signal_all(stop=True):
            say(f"{why}: {', '.join(names)} stop.")

    def go_on(self) -> None:
        """Nothing of them runs elsewhere."""
        if names := signal_all(stop=False):
            say(f"Ceph lets this node in: {', '.join(names)} go on.")


def main(config: str) -> None:
    """Without end."""
    values = json.loads(Path(config).read_text(encoding="utf-8"))
    guard = Guard(values["frontends"], Ceph(**values["ceph"]), SOONER * values["policy"]["silence"])
    while True:
        guard.turn()
        time.sleep(LOOK_S)
