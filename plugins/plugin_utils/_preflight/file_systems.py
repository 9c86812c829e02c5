# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check the file systems that the roles write to and run programs from."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from ansible_collections.nebula.ha.plugins.module_utils._system.prerequisites import (
    DIRECTORIES,
    DRIVERS,
    LOGS,
    ONEADMIN,
    STATE,
    Directory,
)

from .findings import Finding
from .host_settings import Settings

# The default of health_agent_min_free_mb. With more, a running cloud works.
EXHAUSTED_MB = 128


def divide_space(total_mb: int, logs_mb: int, metrics_mb: int, installed: bool) -> dict[Directory, int]:
    """Return the MiB that each directory needs. An installed cloud already has its packages and half of its data."""
    needs = {directory: total_mb * directory.percent // 100 for directory in DIRECTORIES if directory.percent}
    needs[LOGS] = min(logs_mb, total_mb - sum(needs.values()))
    needs[STATE] = total_mb - sum(needs.values()) + metrics_mb
    return {one: size // 2 for one, size in needs.items() if not one.static} if installed else needs


def check_space(
    name: str, facts: Mapping[str, Any], needs: Mapping[Directory, int], below_mb: int | None = None
) -> Iterator[Finding]:
    """Report each file system that cannot hold its directories. With `below_mb`, only if it has less than that."""
    free, mounts = facts.get("free_mb", {}), facts.get("mounts", {})
    sharing: dict[object, list[Directory]] = {}
    for directory in sorted(needs, key=lambda one: one.path):
        if directory.path in free:
            device = mounts.get(directory.path, {}).get("device", free[directory.path])
            sharing.setdefault(device, []).append(directory)
    for directories in sharing.values():
        available, needed = free[directories[0].path], sum(needs[one] for one in directories)
        if available < min(needed, below_mb or needed):
            paths = ", ".join(one.path for one in directories)
            problem = f"at least {needed} MiB are required for {', '.join(one.contents for one in directories)}"
            fix = "free up space or enlarge that file system"
            yield Finding(f"free space in {paths}", f"{available} MiB", name, problem, fix)


def check_mount_options(name: str, facts: Mapping[str, Any], settings: Settings) -> Iterator[Finding]:
    """Report each mount that is read-only, or has noexec above programs."""
    obstacles: dict[tuple[str, str], list[Directory]] = {}
    for directory in DIRECTORIES:
        if directory.path in DRIVERS and directory.path != settings.series.node_scripts:
            continue
        mount = facts.get("mounts", {}).get(directory.path, {})
        executes = any(settings.in_group(name, group) for group in directory.executed_by)
        for option in mount.get("options", ()):
            if option == "ro" or executes:
                obstacles.setdefault((mount["point"], option), []).append(directory)
    for (point, option), directories in obstacles.items():
        yield Finding(point, f"mounted with {option}", name, *_explain(point, option, directories))


def _explain(point: str, option: str, directories: Sequence[Directory]) -> tuple[str, str]:
    fix = f"remove {option} from its line in /etc/fstab and run `sudo mount -o remount,{{}} {point}`"
    if option == "ro":
        return f"the roles write to {', '.join(one.path for one in directories)}", fix.format("rw")
    problem = ", and ".join(f"{one.contents} run from {one.path}" for one in directories)
    path = directories[0].path
    if list(directories) != [DRIVERS.get(path)] or point == path:
        return problem, fix.format("exec")
    return problem, (
        f"exempt only that directory with `sudo install -d -o {ONEADMIN.id} -g {ONEADMIN.id} {path} && "
        f"echo '{path} {path} none bind,exec,nodev,nosuid 0 0' | sudo tee -a /etc/fstab && sudo mount {path}`"
    )
