# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Hold this node's measures against gray failures, and request them from nebula-relief.service, which runs as root."""

from __future__ import annotations

import json
import socket
import threading
import time
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any

from ...lib.files import write_json
from ...lib.journal import NOTICE, WARNING, log
from ...lib.process import ANY_STATUS, run
from ..config import Config
from ..decide import holds
from ..decide.holds import DETOUR, EDGE, MONITOR, ZONE, Advice, Hold
from ..relief import select_units

INTERVAL_S = 0.5
# A detour is given up after failing for this long, in which the relay and the other end have had their advice too.
DETOUR_TIMEOUT_S = 10.0
CONNECT_TIMEOUT_S = 1.5
# systemd misses a change while the service runs, so each request is repeated. Later repetitions restore what a
# restart of the network has undone.
REPEAT_S, REFRESH_S = 3.0, 30.0
# How often the stopped units are checked, and how long their stop may take to begin.
UNITS_INTERVAL_S, STOP_S = 5.0, 30.0


def reaches(address: str, port: int) -> bool:
    """Return whether a host's kernel answers over TCP. Pings always take the direct path."""
    try:
        socket.create_connection((address, port), CONNECT_TIMEOUT_S).close()
    except OSError as error:
        return isinstance(error, ConnectionRefusedError)
    return True


class Relief:
    """The measures of this node. They outlast a restart of the agent, but neither its stop nor a reboot."""

    def __init__(self, config: Config) -> None:
        self._config, self._path = config, Path(config.relief_request)
        self._lock = threading.Lock()
        self._holds: dict[str, Hold] = {}
        self._suspects: dict[str, Any] = {}
        self._requested: dict[str, str] = {}
        self._due = float("inf")
        # When each detour began, or last reached its peer.
        self._reached: dict[str, float] = {}
        # When each measure was first seen in force by `check_units`.
        self._began: dict[str, float] = {}
        with suppress(OSError, ValueError, TypeError, KeyError):
            saved = json.loads(self._path.read_text(encoding="utf-8"))
            self._requested, self._due = saved["done"], 0.0
            if config.relieves:
                self._holds = {measure: Hold(**hold) for measure, hold in saved["holds"].items()}
                self._suspects = saved["known"]

    def describe(self) -> dict[str, str]:
        """Return what each measure in force does."""
        current = self._holds
        return {measure: holds.describe(measure, current[measure].final) for measure in holds.list_in_force(current)}

    def follow(self, message: Mapping[str, Any]) -> None:
        """Take a front-end's advice, except on services that this host does not have or may not stop."""
        if self._config.relieves:
            lacking = {kind for kind in (EDGE, ZONE, MONITOR) if not select_units([kind], self._config)}
            safe = {**message["safe"], **dict.fromkeys(lacking, False)}
            begin, keep = frozenset(message["begin"]) - lacking, frozenset(message.get("keep", ()))
            advice = Advice(message["causes"], begin, safe, keep=keep)
            with self._lock:
                self._suspects = {**self._suspects, **message["suspects"]}
                self._holds = holds.follow(self._holds, advice, time.monotonic())

    def update(self) -> None:
        """End the measures that are due to end, and write the request."""
        now = time.monotonic()
        with self._lock:
            self._holds = holds.expire(self._holds, now)
            current, done = self._holds, self.describe()
        if done == self._requested and now < self._due:
            return
        causes = set(holds.list_in_force(current).values())
        known = {key: suspect for key, suspect in self._suspects.items() if key in causes}
        kept = {measure: vars(hold) for measure, hold in current.items()}
        write_json(self._path, {"done": done, "suspects": list(known.values()), "holds": kept, "known": known})
        for measure in sorted(done.keys() - self._requested.keys()):
            log(f"Because of the fault of {current[measure].cause or 'a path'}, {done[measure]}.", WARNING)
        for measure in sorted(self._requested.keys() - done.keys()):
            log(f"This measure has ended: {self._requested[measure]}.", NOTICE)
        self._due = now + (REPEAT_S if done != self._requested else REFRESH_S if done else float("inf"))
        self._requested = done

    def check_detours(self) -> None:
        """Give up the detours that do not work, as when a switch or another firewall drops the relayed packets."""
        detours = [measure for measure in self.describe() if holds.kind_of(measure) == DETOUR]
        self._reached = {measure: self._reached.get(measure, time.monotonic()) for measure in detours}
        for measure in detours:
            if reaches(measure.split()[1], self._config.agent_port):
                self._reached[measure] = time.monotonic()
            elif time.monotonic() - self._reached[measure] >= DETOUR_TIMEOUT_S:
                with self._lock:
                    self._holds = holds.give_up(self._holds, measure, time.monotonic())

    def check_units(self) -> None:
        """End the measures whose services run all the same, so that no playbook is fought and the report is true."""
        now = time.monotonic()
        self._began = {measure: self._began.get(measure, now) for measure in self.describe()}
        for measure, began in self._began.items():
            units = select_units([measure], self._config) if now - began >= STOP_S else []
            if units and "active" in run("systemctl", "is-active", *units, accepted=ANY_STATUS).stdout.split():
                with self._lock:
                    self._holds = holds.overrule(self._holds, measure, now)
