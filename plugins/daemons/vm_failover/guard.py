# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The node's guard: freeze the local VMs while the node is isolated or fenced, because they may be running elsewhere.

SIGSTOP works at once and without storage, and neither libvirt nor OpenNebula notices it. When the node returns, the
leader destroys the VMs that lost their disks and then removes the blocklist entries; the guard resumes the rest.
"""

from __future__ import annotations

import ctypes
import os
import signal
import socket
import time
from collections.abc import Collection, Iterator, Mapping
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from dataclasses import dataclass, field
from enum import Enum
from pathlib import Path
from typing import Any

from ..lib import resident
from ..lib.journal import NOTICE, WARNING, log
from .ceph import TIMEOUT_S, Ceph, CephError
from .observe import addresses
from .ping import find_reachable

POLL_S = 1.0
# The guard reacts after this fraction of the time that the leader waits before it suspects a node.
HEAD_START = 0.75
# The shortest delay that counts as a stall. It exceeds the pause between polls and the ping's timeout.
MIN_STALL_S = 2.0
QUICK_TIMEOUT_S = 3.0
CONNECT_TIMEOUT_S = 2.0
# If the blocklist is unreadable after an isolation, the leader gets this long to destroy stale VMs before they resume.
CLEANUP_S = 90.0
REFRESH_S = 60.0
PROCESSES = Path("/proc")
STOPPED = "T"
# The leader creates FENCED on a node that it has blocklisted for lost storage, and that cannot read the blocklist.
# The guard confirms with HELD that the VMs are frozen, and removes both once the node is no longer blocklisted.
FENCED = Path("/run/nebula-vm-guard/fenced")
HELD = FENCED.with_name("held")


class Access(Enum):
    """What the node knows about its access to Ceph. The values are for the journal."""

    ALLOWED = "This node is not blocklisted in Ceph"
    BLOCKLISTED = "This node is blocklisted in Ceph"
    UNREACHABLE = "This node cannot reach Ceph's monitors"
    # A wrong key or an overloaded cluster, for example: no evidence of fencing or isolation.
    UNKNOWN = "This node reaches Ceph's monitors but cannot read the blocklist"


@dataclass(frozen=True)
class Process:
    """The qemu process of an OpenNebula VM."""

    pid: int
    name: str
    frozen: bool


def read_threads(pid: int) -> dict[int, str]:
    """Return the state of each thread of a process, by thread ID."""
    states = {}
    with suppress(OSError):  # the process has exited
        for task in (PROCESSES / str(pid) / "task").iterdir():
            with suppress(OSError, IndexError):
                states[int(task.name)] = (task / "stat").read_text(errors="replace").rpartition(")")[2].split()[0]
    return states


def find_vms() -> Iterator[Process]:
    """List the processes of OpenNebula's VMs on this node."""
    for directory in PROCESSES.glob("[0-9]*"):
        try:
            words = (directory / "cmdline").read_text(errors="replace").split("\0")
        except OSError:  # the process has exited
            continue
        name = next((word for word in words if word.startswith("guest=one-")), "").partition(",")[0]
        if name:
            pid = int(directory.name)
            yield Process(pid, name.partition("=")[2], STOPPED in read_threads(pid).values())


def may_use_ceph(vm: Process) -> bool:
    """Return whether qemu has loaded Ceph's client library, or may have. Its command line omits hot-plugged disks."""
    try:
        return b"librbd" in (PROCESSES / str(vm.pid) / "maps").read_bytes()
    except OSError:
        return True


def freeze(pid: int) -> None:
    """Stop every thread of a process.

    Linux gives a signal for the process to one thread. If that one is blocked on lost storage, the others keep running.
    """
    os.kill(pid, signal.SIGSTOP)
    signal_thread = ctypes.CDLL(None).tgkill
    for thread in read_threads(pid):
        signal_thread(pid, thread, signal.SIGSTOP)


def set_frozen(vms: Collection[Process], frozen: bool, reason: str) -> None:
    """Freeze or resume VMs. All get the signal, because /proc may not show the previous signal's effect yet."""
    for vm in vms:
        with suppress(ProcessLookupError):
            if frozen:
                freeze(vm.pid)
            else:
                os.kill(vm.pid, signal.SIGCONT)
    if names := sorted(vm.name for vm in vms if vm.frozen != frozen):
        log(f"{reason}: {'freezing' if frozen else 'resuming'} {', '.join(names)}.", NOTICE)


def accepts(address: str, port: int) -> bool:
    """Return whether a TCP port accepts connections. The kernel accepts them even for a stalled daemon."""
    with suppress(OSError), socket.create_connection((address, port), CONNECT_TIMEOUT_S):
        return True
    return False


@dataclass
class CephProbe:
    """Tell a blocklisted or isolated node from one whose Ceph is slow or misconfigured."""

    ceph: Ceph
    virtual_ips: Collection[str] = ()
    own: frozenset[str] = frozenset()
    monitors: Mapping[str, Collection[int]] = field(default_factory=dict)

    def refresh(self) -> None:
        """Read this node's addresses and resolve the monitors in advance: an isolated node has no DNS."""
        if found := addresses.probe(addresses.LOCAL):
            self.own = found.all - set(self.virtual_ips)
        self.monitors = self.ceph.monitors() or self.monitors

    def access(self, stalled: bool) -> Access:
        """Report unreachable monitors quickly. After a stall the VMs wait for the result, so no query is cut short."""
        first, second = (TIMEOUT_S, QUICK_TIMEOUT_S) if stalled else (QUICK_TIMEOUT_S, TIMEOUT_S)
        with ThreadPoolExecutor(1) as pool:
            reachable = pool.submit(self._reaches_monitors)
            found = self.read_blocklist(first)
        if found is not Access.UNKNOWN:
            return found
        return self.read_blocklist(second) if reachable.result() else Access.UNREACHABLE

    def read_blocklist(self, timeout: float) -> Access:
        """Look for this node's addresses on the blocklist."""
        try:
            return Access.BLOCKLISTED if self.ceph.blocklist(timeout).covering(self.own) else Access.ALLOWED
        except CephError:
            return Access.UNKNOWN

    def _reaches_monitors(self) -> bool:
        """Return whether at least half of the monitors on other hosts respond to TCP or ping."""
        remote = {address: address for address in self.monitors if address not in self.own}
        with ThreadPoolExecutor(32) as pool:
            attempts = [(ip, pool.submit(accepts, ip, port)) for ip in remote for port in self.monitors[ip]]
            reached = find_reachable(remote) | {ip for ip, attempt in attempts if attempt.result()}
        return bool(reached) and 2 * len(reached) >= len(remote)


class Guard:
    """Freeze and resume this node's VMs. While the front-ends respond, the state of Ceph alone freezes nothing."""

    def __init__(self, frontends: Mapping[str, str], probe: CephProbe, timeout: float) -> None:
        self._frontends = frontends
        self._probe = probe
        self._timeout = timeout
        probe.refresh()
        self._last_contact = self._last_poll = self._last_refresh = self._last_evidence = time.monotonic()
        # A previous guard may have left VMs frozen.
        self._holding = any(vm.frozen for vm in find_vms())

    def poll(self) -> None:
        """Poll once."""
        stalled = self._freeze_if_stalled(self._last_poll)
        pinged = time.monotonic()
        # Front-ends that are cut off together with this node do not keep the quorum from fencing it.
        connected = 2 * len(find_reachable(self._frontends)) >= len(self._frontends)
        # While one front-end is down, the guard spends more time waiting for its reply than pausing.
        stalled |= self._freeze_if_stalled(pinged)
        now = time.monotonic()
        if connected:
            self._last_contact = now
        cut_off = now - self._last_contact >= self._timeout
        if fenced := FENCED.exists():
            set_frozen(list(find_vms()), True, "The leader has fenced this node")
            HELD.touch()
        if cut_off or stalled or fenced or self._holding:
            access = self._probe.access(stalled)
            self._holding = self._must_hold(access, connected) or (fenced and access is not Access.ALLOWED)
            if fenced and not self._holding:
                HELD.unlink()
                FENCED.unlink()
            set_frozen(list(find_vms()), self._holding, access.value)
        if connected and now - self._last_refresh >= REFRESH_S:
            self._probe.refresh()
            self._last_refresh = now
        self._last_poll = time.monotonic()

    def _freeze_if_stalled(self, since: float) -> bool:
        stalled = time.monotonic() - since >= max(self._timeout, MIN_STALL_S)
        if stalled:
            # The whole node may have hung and been fenced meanwhile, so its VMs must not run until Ceph was asked.
            set_frozen(list(find_vms()), True, "This node stalled")
        return stalled

    def _must_hold(self, access: Access, connected: bool) -> bool:
        if access is Access.BLOCKLISTED or (access is Access.UNREACHABLE and not connected):
            self._last_evidence = time.monotonic()
            return True
        return self._holding and access is not Access.ALLOWED and time.monotonic() - self._last_evidence < CLEANUP_S


def release(probe: CephProbe) -> None:
    """Resume the VMs after the guard has stopped, except those that may use Ceph on a blocklisted node."""
    vms = list(find_vms())
    if at_risk := [vm for vm in vms if vm.frozen and may_use_ceph(vm)]:
        probe.refresh()
        if FENCED.exists() or probe.read_blocklist(TIMEOUT_S) is Access.BLOCKLISTED:
            names = ", ".join(sorted(vm.name for vm in at_risk))
            log(f"{Access.BLOCKLISTED.value}: not resuming {names}, which may be running elsewhere.", WARNING)
            vms = [vm for vm in vms if vm not in at_risk]
    set_frozen(vms, False, "The guard has stopped")


def main(config: str, stopped: bool = False) -> None:
    """Run the guard, or clean up after it has stopped."""
    values: dict[str, Any] = resident.read_config(config, dict)
    # On a host that is also a front-end, the file may have lost its Ceph settings before the guard is stopped.
    probe = CephProbe(Ceph(**values["ceph"]) if values["ceph"] else Ceph("", "", ""), values.get("virtual_ips", ()))
    if stopped:
        # After a crash systemd restarts the guard, which takes over the frozen VMs.
        if os.environ.get("SERVICE_RESULT", "success") in ("success", "timeout"):
            release(probe)
        return
    resident.start(limit_s=120)
    guard = Guard(values["frontends"], probe, HEAD_START * values["policy"]["silence"])
    while True:
        guard.poll()
        resident.beat()
        time.sleep(POLL_S)
