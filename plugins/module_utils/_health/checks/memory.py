# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report hosts that run out of memory, and the processes that their kernel has killed for it."""

from __future__ import annotations

import re
from collections.abc import Iterator
from pathlib import Path

from .. import probes
from ..cloud_view import Checks, Problem, View
from ..problems import ADVICE, YOU, row
from ..vm_protection import abridge

PROC = Path("/proc")
# Less available memory than this share, or than this many MiB on a large host, is low.
LOW_SHARE, LOW_MB = 0.05, 2048
# The percentage of the last five minutes in which all busy tasks waited for memory, as when the host swaps.
STALLED_PERCENT = 10
RECENT_HOURS = 24
# oom_kill_process in Linux's mm/oom_kill.c. A control group that reaches its own limit has another prefix.
KILL = r"^Out of memory[^:]*: Killed process [0-9]+ \((.*)\) total-vm"

KINDS = {
    # Advice, because a warning would block the runs of maintain and site that relieve the host.
    "memory_low": row(
        ADVICE,
        YOU,
        "low on memory",
        "Move VMs off {name} (onevm migrate --live), or find what else uses its memory (systemd-cgtop -m). To keep "
        "more free, raise kvm_node_extra_reserved_memory_mb and run nebula.ha.site.",
    ),
    "memory_kills": row(
        ADVICE,
        YOU,
        "processes killed for memory",
        "On {name}, `journalctl -k --grep 'Out of memory'` lists them. To keep more free, raise "
        "kvm_node_extra_reserved_memory_mb and run nebula.ha.site.",
    ),
}


def probe_memory(_options: probes.Options) -> probes.ProbeValues:
    """Read the host's memory in MiB, its pressure, and the names of the recently killed processes."""
    sizes = dict(re.findall(r"^(\w+): +([0-9]+)", _read("meminfo"), re.MULTILINE))
    stalled = re.search(r"^full .*avg300=([0-9.]+)", _read("pressure/memory"), re.MULTILINE)
    has_killed = re.search(r"^oom_kill [1-9]", _read("vmstat"), re.MULTILINE)
    return {
        "total": (int(sizes["MemTotal"]) - int(sizes.get("Hugetlb", 0))) // 1024,
        "available": int(sizes["MemAvailable"]) // 1024,
        "stalled": float(stalled[1]) if stalled else 0.0,
        "killed": _list_killed() if has_killed else [],
    }


def _read(name: str) -> str:
    """Read a file of /proc. A kernel may lack pressure information, or have it turned off."""
    try:
        return (PROC / name).read_text(encoding="ascii")
    except OSError:
        return ""


def _list_killed() -> list[str]:
    since = f"--since=-{RECENT_HOURS}h"
    text = probes.output("journalctl", "--dmesg", "--priority=err", since, "--output=cat", "--quiet")
    return sorted(set(re.findall(KILL, text, re.MULTILINE)))


def shortages(view: View) -> Iterator[Problem]:
    """Report each host that is short of memory, or has been."""
    for host in view.machines:
        total, available, stalled = (host.value("memory", name, 0) for name in ("total", "available", "stalled"))
        if available < min(total * LOW_SHARE, LOW_MB) or stalled >= STALLED_PERCENT:
            waits = f", and waits for memory {stalled:.0f}% of the time" if stalled >= STALLED_PERCENT else ""
            yield view.problem(
                "memory_low", host, None, f"{host.name} has {available} of {total} MiB available{waits}."
            )
        if killed := host.value("memory", "killed"):
            message = f"{host.name} ran out of memory in the last {RECENT_HOURS} hours, and killed {abridge(killed)}."
            yield view.problem("memory_kills", host, None, message)


CHECKS = Checks(KINDS, problems=(shortages,), probes=(probes.Probe("memory", probe_memory),))
