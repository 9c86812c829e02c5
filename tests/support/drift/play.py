"""Run a playbook and read what it changed, task by task and host by host."""

from __future__ import annotations

import dataclasses
import json
import os
import subprocess
from collections.abc import Iterator, Mapping, Sequence
from datetime import datetime
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[3]
# Ends a playbook that hangs. No test depends on how long a playbook takes, which varies with the host's load.
TIMEOUT_S = 3600


@dataclasses.dataclass(frozen=True)
class Change:
    """A task that changed something on a host, or would in check mode."""

    host: str
    task: str
    action: str
    message: str
    diffs: tuple[str, ...]  # canonical text of each diff


@dataclasses.dataclass(frozen=True)
class Run:
    returncode: int
    changes: tuple[Change, ...]
    stats: Mapping[str, Mapping[str, int]]
    failures: tuple[str, ...]
    stderr: str
    debug_lines: tuple[str, ...] = ()  # the output of debug tasks
    times: tuple[tuple[str, datetime, datetime], ...] = ()  # each task's name, start and end

    def of(self, host: str) -> list[Change]:
        return [change for change in self.changes if change.host == host]

    @property
    def changed(self) -> dict[str, int]:
        """Return the recap's `changed` count, by host."""
        return {host: numbers["changed"] for host, numbers in self.stats.items()}

    def seconds(self, first: str, last: str) -> float:
        """Return the time from the first start of task `first` to the last end of task `last`."""
        begun = min(begun for name, begun, _ in self.times if name.endswith(first))
        return (max(ended for name, _, ended in self.times if name.endswith(last)) - begun).total_seconds()

    def must_succeed(self) -> Run:
        """Fail with the playbook's errors unless it ran on at least one host and succeeded."""
        assert self.returncode == 0 and self.stats and not self.failures, (
            f"the playbook exited with {self.returncode}: {'; '.join(self.failures) or self.stderr[-2000:]}"
        )
        return self

    def must_change_nothing(self) -> None:
        assert not any(self.must_succeed().changed.values()), self.changes


def _diffs(result: Mapping[str, Any]) -> Iterator[str]:
    """Yield the non-empty diffs of a result and its loop items."""
    for item in [result, *result.get("results", [])]:
        diff = item.get("diff") or []
        for one in diff if isinstance(diff, list) else [diff]:
            if one.get("before") != one.get("after") or one.get("prepared"):
                yield json.dumps(one, sort_keys=True)


def read(document: Mapping[str, Any], returncode: int, stderr: str = "") -> Run:
    """Read the report of Ansible's json callback."""
    changes: list[Change] = []
    failures: list[str] = []
    debug_lines: list[str] = []
    times: list[tuple[str, datetime, datetime]] = []
    for play in document["plays"]:
        for task in play["tasks"]:
            took = task["task"]["duration"]  # a task without hosts has no end time
            begun, ended = (datetime.fromisoformat(took.get(word, took["start"])) for word in ("start", "end"))
            times.append((task["task"]["name"], begun, ended))
            for host, result in task["hosts"].items():
                name = task["task"]["name"]
                if str(result.get("action", "")).endswith("debug"):
                    message = result.get("msg", "")
                    debug_lines += [str(line) for line in (message if isinstance(message, list) else [message])]
                if result.get("changed"):
                    action, message = str(result.get("action", "")), str(result.get("msg", ""))
                    changes.append(Change(host, name, action, message, tuple(_diffs(result))))
                if result.get("unreachable") or (result.get("failed") and not result.get("ignored")):
                    items = [item for item in result.get("results", []) if item.get("failed")]
                    failures += [f"{host}: {name}: {one.get('msg', one)}" for one in items or [result]]
    stats = document["stats"]
    bad = {host for host, numbers in stats.items() if numbers["failures"] or numbers["unreachable"]}
    # Drop rescued failures, which are in the report but not in the recap.
    unrescued = tuple(text for text in failures if text.split(":")[0] in bad)
    return Run(returncode, tuple(changes), stats, unrescued, stderr, tuple(debug_lines), tuple(times))


def run(
    playbook: str,
    inventory: Path,
    *options: str,
    env: Mapping[str, str] | None = None,
    cwd: Path = ROOT,
) -> Run:
    own = cwd / ".venv/bin/ansible-playbook"  # an earlier release has its own
    process = subprocess.run(
        [own if own.exists() else "ansible-playbook", f"--inventory={inventory}", playbook, *options],
        cwd=cwd,
        env={**os.environ, "ANSIBLE_STDOUT_CALLBACK": "ansible.posix.json", "ANSIBLE_NOCOLOR": "1", **(env or {})},
        capture_output=True,
        text=True,
        timeout=TIMEOUT_S,
        check=False,
    )
    start = process.stdout.find("{\n")
    if start < 0:
        return Run(process.returncode, (), {}, (process.stdout.strip()[-2000:],), process.stderr)
    return read(json.JSONDecoder().raw_decode(process.stdout[start:])[0], process.returncode, process.stderr)


def only(changes: Sequence[Change], word: str) -> Change:
    """Return the only change whose task, action or diff contains this word."""
    found = [change for change in changes if any(word in text for text in (change.task, change.action, *change.diffs))]
    assert len(found) == 1, f"expected one change about {word}, got {[(change.host, change.task) for change in found]}"
    return found[0]
