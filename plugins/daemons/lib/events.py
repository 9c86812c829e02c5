# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The HA manager's record of fencing and VM restarts, which monitoring reports."""

from __future__ import annotations

import json
import time
from collections.abc import Iterable, Mapping
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Any

from .files import write_json
from .journal import WARNING, log

KEPT = 200


@dataclass(frozen=True, order=True)
class Event:
    """The restart of a VM of `host`, or the fencing of `host` if `vm` is empty. `time` is a Unix time."""

    time: float
    host: str
    message: str
    vm: str = ""


def parse(items: Iterable[Mapping[str, Any]]) -> list[Event]:
    """Convert events from JSON."""
    return [Event(float(one["time"]), str(one["host"]), str(one["message"]), str(one["vm"])) for one in items]


def read(path: Path) -> list[Event]:
    """Return the events in a file. It may be missing, or empty after a power loss."""
    try:
        return parse(json.loads(path.read_text(encoding="utf-8")))
    except (OSError, ValueError, KeyError, TypeError):
        return []


def record(path: Path, host: str, message: str, vm: str = "") -> None:
    """Add an event. A failure is only logged, because it must not stop a failover."""
    found = [*read(path), Event(time.time(), host, message, vm)][-KEPT:]
    try:
        write_json(path, [asdict(event) for event in found])
    except OSError as error:
        log(f"Cannot record an event in {path}: {error}", WARNING)
