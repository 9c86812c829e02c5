# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Query and control systemd units, and detect services that run with outdated files."""

from __future__ import annotations

import glob
import os
import re
import time
from collections.abc import Collection, Iterable, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any, Protocol

from .journal import excerpt, read_tail

STARTED = "ExecMainStartTimestampMonotonic"
# For a running service, the time of its last start or reload.
CHANGED = "StateChangeTimestampMonotonic"
# The start of a socket, which has no main process.
ACTIVATED = "ActiveEnterTimestampMonotonic"
# Seconds between polls of a starting unit.
PAUSE = 0.5
# This many automatic restarts count as a crash loop.
CRASHES = 3
UNITS = "/etc/systemd/system/"
PROC = Path("/proc")
# Packaged units that write their errors to a file, so that the journal has only their exit status.
ERROR_LOGS = {"opennebula": "/var/log/one/oned.log", "opennebula-fireedge": "/var/log/one/fireedge.error"}
PROPERTIES = (
    "Id",
    "DropInPaths",
    "LoadState",
    "ActiveState",
    "UnitFileState",
    "NeedDaemonReload",
    "StatusText",
    "Result",
    "NRestarts",
    "MainPID",
    STARTED,
    CHANGED,
    ACTIVATED,
)


class Module(Protocol):
    """The subset of AnsibleModule that this file uses."""

    check_mode: bool

    def get_bin_path(self, arg: str, required: bool) -> str: ...

    def run_command(self, args: list[str]) -> tuple[int, str, str]: ...

    def fail_json(self, msg: str) -> Any: ...


def unit_states(module: Module, units: Sequence[str]) -> dict[str, dict[str, str]]:
    """Return the properties of each unit, using a single systemctl call."""
    if not units:
        return {}
    systemctl = module.get_bin_path("systemctl", required=True)
    code, out, err = module.run_command([systemctl, "show", "--property", ",".join(PROPERTIES), *units])
    properties = [
        dict(line.split("=", 1) for line in block.splitlines() if "=" in line) for block in out.strip().split("\n\n")
    ]
    if code != 0 or len(properties) != len(units):
        module.fail_json(
            msg=f"Cannot read the state of {', '.join(units)} from systemd: {err.strip()}; see 'systemctl status' on "
            "this host."
        )
    return dict(zip(units, properties, strict=False))


def unit_state(module: Module, unit: str) -> dict[str, str]:
    """Return the properties of one unit."""
    return unit_states(module, [unit])[unit]


def unloaded_drop_ins(unit: Mapping[str, str]) -> list[str]:
    """List the drop-ins of a loaded unit that are on disk and unknown to systemd."""
    if unit.get("LoadState") != "loaded":
        return []
    directory = glob.escape(f"{UNITS}{unit.get('Id')}.d")
    # systemctl quotes a path that has special characters, and doubles its backslashes.
    loaded = unit.get("DropInPaths", "").replace("\\\\", "\\")
    return sorted(path for path in glob.glob(f"{directory}/*.conf") if path not in loaded)


def needs_daemon_reload(unit: Mapping[str, str]) -> bool:
    """Check whether the unit's files differ from what systemd has loaded.

    NeedDaemonReload alone is not enough: systemd 252 searches only the drop-in directories that it already knows.
    """
    return unit.get("NeedDaemonReload") == "yes" or bool(unloaded_drop_ins(unit))


def apply_oom_score(unit: Mapping[str, str], files: Mapping[str, str]) -> None:
    """Give a running service the protection from the OOM killer that its drop-in among `files` sets for the next start.

    This covers the main process and its children, unless they have a score of their own.
    """
    texts = (text for path, text in files.items() if path.startswith(f"{UNITS}{unit.get('Id')}.d/"))
    scores = re.findall(r"^OOMScoreAdjust=(-[0-9]+)$", "\n".join(texts), re.MULTILINE)
    main = unit.get("MainPID", "0")
    if not scores or main == "0":
        return
    processes = [main]
    for children in PROC.glob(f"{main}/task/*/children"):
        with suppress(FileNotFoundError, ProcessLookupError):
            processes += children.read_text().split()
    for score in (PROC / process / "oom_score_adj" for process in processes):
        # A container may lack the capability to lower a score. systemd ignores that too.
        with suppress(FileNotFoundError, ProcessLookupError, PermissionError):
            if int(score.read_text()) == 0:
                score.write_text(scores[-1])


def expand_patterns(module: Module, names: Sequence[str]) -> list[str]:
    """Expand glob patterns to the matching loaded units, and keep plain names unchanged."""
    found = [name for name in names if "*" not in name]
    patterns = [name for name in names if "*" in name]
    if patterns:
        systemctl = module.get_bin_path("systemctl", required=True)
        _code, out, _err = module.run_command([systemctl, "list-units", "--all", "--plain", "--no-legend", *patterns])
        found += [line.split()[0] for line in out.splitlines() if line.split()]
    return found


def older_than(started_us: str, path: str) -> bool:
    """Return whether a file was modified after a start or reload time, given in microseconds since boot."""
    if not started_us.isdigit() or int(started_us) == 0 or not os.path.exists(path):
        return False
    started = time.time() - (time.monotonic() - int(started_us) / 1e6)
    return os.stat(path).st_mtime > started


def outdated(
    unit: Mapping[str, str], paths: Iterable[str], time_property: str, predicted: Collection[str] = ()
) -> bool:
    """Return whether a running unit predates a change to one of its files, real or predicted by check mode."""
    if unit.get("Id", "").endswith(".socket"):
        time_property = ACTIVATED
    return unit.get("ActiveState") == "active" and any(
        path in predicted or older_than(unit.get(time_property, ""), path) for path in paths
    )


def crashed(before: Mapping[str, str], now: Mapping[str, str]) -> bool:
    """Check whether a unit has failed, or has been in a crash loop between two polls."""
    restarts = int(now.get("NRestarts") or 0) - int(before.get("NRestarts") or 0)
    return now.get("ActiveState") == "failed" or restarts >= CRASHES


def fail_with_journal(module: Module, message: str, units: Sequence[str]) -> None:
    """Fail the module with the message and the last lines of each unit's journal and error log."""
    for name in units:
        journalctl = module.get_bin_path("journalctl", required=True)
        _code, out, _err = module.run_command([journalctl, f"--unit={name}", "--boot", "--lines=200", "--output=cat"])
        if lines := excerpt(out):
            message += f"\nLast lines of 'journalctl --unit {name}':\n{lines}"
        log = ERROR_LOGS.get(name.removesuffix(".service"))
        if log and (lines := excerpt(read_tail(log))):
            message += f"\nLast lines of {log}:\n{lines}"
    module.fail_json(msg=message)


def run_systemctl(module: Module, *arguments: str) -> None:
    """Run a systemctl command, except in check mode."""
    if module.check_mode:
        return
    code, _out, err = module.run_command([module.get_bin_path("systemctl", required=True), *arguments])
    if code != 0:
        units = [word for word in arguments[1:] if not word.startswith("--")]
        fail_with_journal(module, f"'systemctl {' '.join(arguments)}' failed: {err.strip()}", units)


def enable_unit(module: Module, name: str, unit: Mapping[str, str], wanted: bool) -> bool:
    """Enable or disable a unit at boot. Return whether that is a change."""
    if (unit.get("UnitFileState") == "enabled") == wanted:
        return False
    run_systemctl(module, "enable" if wanted else "disable", name)
    return True


def start_unit(
    module: Module, name: str, unit: Mapping[str, str], wait: float | None, fail_on_crash_loop: bool = False
) -> bool:
    """Start a unit and wait until it is active, or fail with its status. Return whether that is a change.

    If `wait` is None, only request the start.
    """
    if unit.get("ActiveState") == "active" or (wait is None and unit.get("ActiveState") == "activating"):
        return False
    if module.check_mode:
        return True
    began = time.monotonic()
    if unit.get("ActiveState") == "failed":
        # An earlier failure would be mistaken for a new one, and would count toward systemd's start limit.
        run_systemctl(module, "reset-failed", name)
    run_systemctl(module, "start", "--no-block", name)
    if wait is None:
        return True
    first = unit
    while True:
        unit = unit_state(module, name)
        if unit.get("ActiveState") == "active":
            return True
        if unit.get("ActiveState") == "failed":
            fail_with_journal(module, f"{name} failed to start ({unit.get('Result')}).", [name])
        # systemd resets its count of restarts at some point after a manual start.
        first = min(first, unit, key=lambda state: int(state.get("NRestarts") or 0))
        if fail_on_crash_loop and crashed(first, unit):
            fail_with_journal(module, f"{name} has exited {CRASHES} times during its start.", [name])
        if time.monotonic() - began >= wait:
            status = unit.get("StatusText") or f"See 'systemctl status {name}'."
            advice = "systemd keeps trying; run the playbook again when the service is up."
            fail_with_journal(module, f"{name} is not running after {wait:.0f} s. {status} {advice}", [name])
        time.sleep(PAUSE)


def stop_unit(module: Module, name: str, unit: Mapping[str, str]) -> bool:
    """Stop and disable a unit. Return whether that is a change."""
    if unit.get("LoadState") == "not-found":
        return False
    changed = enable_unit(module, name, unit, False)
    if unit.get("ActiveState") in ("inactive", "failed"):
        return changed
    run_systemctl(module, "stop", name)
    return True
