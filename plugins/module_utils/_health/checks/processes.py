# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find hung processes that no probe can send a request to, such as oned's drivers and keepalived.

A process hangs if it is stopped, or sleeps although it has unread input, and none of its threads runs for WATCH_S. One
that waits for a CPU or a disk does not count, so that load raises no alarm. Most drivers run long operations in
threads, and keep reading.
"""

from __future__ import annotations

import os
import re
import select
import time
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

from .. import probes
from ..cloud_view import Checks, Problem, View
from ..model import Host
from ..problems import WARNING, YOU, row
from ..vm_protection import abridge
from .runtime import read_runtime

# With cgroup v2 and v1.
SLICES = (Path("/sys/fs/cgroup/system.slice"), Path("/sys/fs/cgroup/systemd/system.slice"))
ONED = "opennebula"
PROXIES = ("haproxy", "nebula-loopback")
RECEIVERS = ("keepalived", "nebula-gateway-vrrp", "*dhcp.slice/nebula-dhcp@*")
UNITS = (ONED, "opennebula-hem", "opennebula-ssh-agent", "opennebula-guacd", "nebula-gateway", *PROXIES, *RECEIVERS)
# A driver's program, after its interpreter if it has one. Other processes may be parts of a slow pipeline.
DRIVER = re.compile(r"(?:\S*(?:ruby|python)\S* (?:-\S+ )*)?/usr/(?:lib/one/mads|local/lib/nebula-ha/\w+-guard)/(\w+)")
# These stop reading while they wait for a script, such as the optimizer (ActionManager without threads, 7.4.0).
SERIAL_DRIVERS = ("one_sched", "one_ipam")
# DHCP's port and VRRP's protocol number, by their table in /proc/net.
PORTS = {"udp": 67, "raw": 112}
WATCH_S = 2.0

KINDS = {
    "process_hung": row(
        WARNING,
        YOU,
        "a process hangs",
        "On {name}: systemctl restart {units}",
        "If this persists while the other front-ends are healthy, run on {name}: systemctl restart {units}",
        # A restart alone would wait 90 s for a hung worker.
        "On {name}: systemctl kill -s KILL {units}; systemctl restart {units}",
        # These make a healthy process wait.
        after=("database_dead", "server_unreachable"),
    ),
}


def probe_processes(_options: probes.Options) -> probes.ProbeValues | None:
    """List the hung processes, and describe the runtime, for which a probe of its own would cost a fork."""
    return {**read_runtime(), **_find_hung()} or None


def _find_hung() -> probes.ProbeValues:
    """List the hung processes by unit. This takes time only if there is a suspect."""
    suspects = [(*process, seen) for process in _list_processes() if (seen := _observe(*process[1:]))]
    if not suspects:
        return {}
    time.sleep(WATCH_S)
    hung: dict[str, list[str]] = {}
    for unit, process, receives, seen in suspects:
        if _observe(process, receives) == seen:
            hung.setdefault(unit, []).append(f"{seen[0]} (PID {process.name})")
    # nebula-oned-start stops processes on purpose while oned starts.
    if ONED in hung and probes.units([ONED]).get(ONED) != "active":
        del hung[ONED]
    return {"hung": hung} if hung else {}


def _list_processes() -> Iterator[tuple[str, Path, bool]]:
    """Yield each process's unit, its directory in /proc, and whether its input is packets."""
    for unit in UNITS:
        for group in (group for root in SLICES for group in root.glob(f"{unit}.service")):
            with suppress(OSError):
                for pid in _read(group / "cgroup.procs").split():
                    yield group.stem, Path("/proc", pid), unit in RECEIVERS


def _observe(process: Path, receives: bool) -> tuple[str, list[str]] | None:
    """Return a suspect's name and its threads' context switches, or None for any other process."""
    with suppress(OSError):
        (state,) = _list_states(_read(process / "status"))
        # This also keeps the probe from reading the memory of a process that waits for dead storage.
        if state not in "ST":
            return None
        driver = DRIVER.match(_read(process / "cmdline").replace("\0", " "))
        reads = driver and driver[1] not in SERIAL_DRIVERS
        if state == "T" or (reads and _has_unread_pipe(process)) or (receives and _has_unread_packets(process)):
            threads = "".join(_read(task / "status") for task in sorted((process / "task").iterdir()))
            if _list_states(threads) == {state}:
                name = driver[1] if driver else re.sub(r"[^\w.-]", "?", _read(process / "comm").strip())
                return name, re.findall(r"ctxt_switches:\t(\d+)", threads)
    return None


def _list_states(status: str) -> set[str]:
    return set(re.findall(r"(?m)^State:\t(\w)", status))


def _has_unread_pipe(process: Path) -> bool:
    if not os.readlink(process / "fd/0").startswith("pipe:"):
        return False
    with open(os.open(process / "fd/0", os.O_RDONLY | os.O_NONBLOCK), "rb") as pipe:
        return bool(select.select([pipe], [], [], 0)[0])


def _has_unread_packets(process: Path) -> bool:
    own = {os.readlink(path) for path in (process / "fd").iterdir()}
    return any(
        fields[1].endswith(f":{port:04X}") and int(fields[4].partition(":")[2], 16) and f"socket:[{fields[9]}]" in own
        for table, port in PORTS.items()
        for fields in map(str.split, _read(process / "net" / table).splitlines()[1:])
    )


def _read(path: Path) -> str:
    return path.read_bytes().decode("ascii", "replace")


def has_hung_vm_driver(host: Host) -> bool:
    """Return whether one of the drivers that restart a VM hangs on a front-end."""
    names = host.value("processes", "hung", {}).get(ONED, ())
    return any(name.startswith(("one_vmm_exec ", "one_tm ")) for name in names)


def hung_processes(view: View) -> Iterator[Problem]:
    """Report each unit that has hung processes."""
    for host in view.machines:
        for unit, names in host.value("processes", "hung", {}).items():
            message = f"The service {unit} on {host.name} hangs in {abridge(names)}."
            step = 1 if unit == ONED else 2 if unit in PROXIES else 0
            yield view.problem("process_hung", host, None, message, step, units=unit)


CHECKS = Checks(KINDS, problems=(hung_processes,), probes=(probes.Probe("processes", probe_processes, times=2),))
