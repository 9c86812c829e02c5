# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Track the steps that are in progress on the nodes.

A step is a generator that yields each slow call and receives its result. Only those calls run in the background, so
the manager's loop makes every write to the zone, and a step that has been abandoned makes none.
"""

from __future__ import annotations

from collections.abc import Callable, Generator
from concurrent.futures import Future
from contextlib import suppress
from dataclasses import dataclass
from enum import Enum, auto
from typing import Any

from ..env import REPEAT_S, env

Script = Generator[Callable[[], Any], Any, None]


class Kind(Enum):
    """What a task does. A node has at most one task of each kind."""

    POWER_OFF = auto()
    POWER_ON = auto()
    BLOCKLIST = auto()
    # Blocklist a node that is off, to free its locks.
    BREAK_LOCKS = auto()
    RELEASE = auto()
    PROBE = auto()


@dataclass
class _Task:
    script: Script | None
    call: Future[Any] | None = None


class NodeTasks:
    """The tasks by node and kind."""

    def __init__(self) -> None:
        self._tasks: dict[tuple[str, Kind], _Task] = {}
        self._began: dict[tuple[str, Kind], float] = {}

    def kinds(self, node: str) -> set[Kind]:
        """Return the kinds of a node's tasks, including abandoned ones whose last call has not ended."""
        return {kind for name, kind in self._tasks if name == node}

    def age(self, node: str, kind: Kind) -> float:
        """Return for how many seconds a task has been running, or 0."""
        return env().now() - self._began[node, kind] if (node, kind) in self._tasks else 0.0

    def start(self, node: str, kind: Kind, script: Script) -> None:
        """Run a step up to its first slow call, unless an equal one is running or has only just begun."""
        key, now = (node, kind), env().now()
        if key not in self._tasks and now - self._began.get(key, float("-inf")) >= REPEAT_S:
            self._tasks[key], self._began[key] = _Task(script), now
            self._resume(key)

    def advance(self) -> None:
        """Continue the steps whose call has ended."""
        for key in list(self._tasks):
            self._resume(key)

    def abandon(self, node: str | None = None, kind: Kind | None = None) -> None:
        """Stop some or all steps after their current call."""
        for key, task in self._tasks.items():
            if node in (None, key[0]) and kind in (None, key[1]):
                task.script = None

    def _resume(self, key: tuple[str, Kind]) -> None:
        task = self._tasks[key]
        while task.call is None or task.call.done():
            try:
                call = _next_call(task)
            except BaseException:
                del self._tasks[key]
                raise
            if call is None:
                del self._tasks[key]
                return
            task.call = env().spawn(call)


def _next_call(task: _Task) -> Callable[[], Any] | None:
    """Hand the result of the last call to a step, and return its next call, if any."""
    if task.script is not None:
        with suppress(StopIteration):
            if task.call is None:
                return next(task.script)
            error = task.call.exception()
            return task.script.throw(error) if error else task.script.send(task.call.result())
    return None
