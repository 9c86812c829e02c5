# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the operations that no driver works on any more, in the background."""

from __future__ import annotations

from collections.abc import Sequence
from concurrent.futures import Future
from dataclasses import dataclass, replace
from functools import partial

from ....module_utils._opennebula.driver_processes import (
    COMMAND,
    Process,
    has_drivers,
    parse_processes,
    works_on_frontend,
    works_on_node,
)
from ....module_utils._placement.scheduler import Guest
from ...lib import ssh
from ..decide.desired import MIGRATING
from ..decide.operations import find_site, is_held
from ..decide.retries import has_attempts
from ..decide.state import ClusterState, Policy
from ..env import env

# An operation is orphaned if this many checks in a row find no process, which covers the gaps between its steps.
CHECKS = 3
INTERVAL_S = 4.0
WORKERS = 8
# An operation of this leader is checked after this long: its driver sends no result if it has crashed, and often
# none if SSH has failed (EPIPE in ssh_stream.rb of 7.4.0).
OWN_OPERATION_S = 45.0


@dataclass(frozen=True)
class _Suspect:
    """A VM, the node of its operation, for how long that has been inherited or else 0, and whether QEMU runs."""

    guest: Guest
    node: str
    inherited_s: float
    runs: bool
    # False if the node is shutting down and has no command left, or is unresponsive, so that only fencing ends them.
    asked: bool = True


class OrphanFinder:
    """Check the inherited, the long and the failed operations. One instance serves one period of leadership."""

    def __init__(self, frontends: Sequence[str], policy: Policy) -> None:
        self._policy = policy
        self._frontends = [f"oneadmin@{one}" for one in frontends]
        self._check: Future[dict[int, bool]] | None = None
        self._next_check = float("-inf")
        # By VM: the checks in a row without a process, and whether QEMU lacked the hot-plugged device at the last.
        self._idle: dict[int, tuple[int, bool]] = {}
        self._unasked: set[int] = set()

    def update(self, state: ClusterState) -> ClusterState:
        """Start a check if one is due, and return the state with the results so far."""
        suspects = [one for guest in state.guests if is_held(guest) if (one := self._suspect(guest, state))]
        if self._check and self._check.done():
            idle, self._check = self._check.result(), None
            self._idle = {vm: (self._idle.get(vm, (0, False))[0] + 1, lacks) for vm, lacks in idle.items()}
        self._idle = {one.guest.id: self._idle[one.guest.id] for one in suspects if one.guest.id in self._idle}
        unasked = {one.guest.id for one in suspects if not one.asked}
        # A node that returns may still run the VM's command.
        for vm in self._unasked - unasked:
            self.forget(vm)
        self._unasked = unasked
        if suspects and self._check is None and env().now() >= self._next_check:
            self._next_check = env().now() + INTERVAL_S
            self._check = env().spawn(partial(_find_idle, suspects, self._frontends), wake=False)
        orphaned = frozenset(vm for vm, (count, _lacks) in self._idle.items() if count >= CHECKS)
        unplugged = frozenset(vm for vm in orphaned if self._idle[vm][1])
        return replace(state, orphaned=orphaned, unplugged=unplugged) if orphaned else state

    def forget(self, vm: int) -> None:
        """Start anew after a command, whose driver may come and go between two checks."""
        self._idle.pop(vm, None)

    def _suspect(self, guest: Guest, state: ClusterState) -> _Suspect | None:
        node, age = find_site(guest, state).name, state.unchanged.get(guest.id, 0.0)
        inherited = guest.id in state.interrupted
        if guest.has_failed:
            # A command on the node outlives the loss of its SSH connection.
            due = has_attempts(guest, state, self._policy)
        else:
            due = guest.state != MIGRATING if inherited else age >= OWN_OPERATION_S
        report = state.reports.get(node)
        idle = report.drivers_idle and report.lacks(guest.id) if report else node in state.unresponsive
        if due and idle and not inherited and not guest.has_failed:
            return _Suspect(guest, node, 0.0, runs=False, asked=False)
        if not due or report is None:
            return None
        return _Suspect(guest, node, age if inherited else 0.0, guest.id in report.running)


def _find_idle(suspects: Sequence[_Suspect], frontends: Sequence[str]) -> dict[int, bool]:
    """Return the VMs on which no process works, and for each whether its QEMU lacks the hot-plugged device."""
    # A long operation of this leader costs no SSH connection.
    own = _list_local()
    suspects = [one for one in suspects if own and not works_on_frontend(own, one.guest.id, one.node)]
    # Its driver could not be seen if it were of an unknown kind.
    suspects = [one for one in suspects if one.inherited_s or one.guest.has_failed or has_drivers(own)]
    found = {one.guest.id: False for one in suspects if not one.asked}
    asked = [one for one in suspects if one.asked]
    return {**found, **_ask_hosts(asked, frontends)} if asked else found


def _ask_hosts(suspects: Sequence[_Suspect], frontends: Sequence[str]) -> dict[int, bool]:
    hosts = [*frontends, *sorted({one.node for one in suspects})]
    answers = env().gather(lambda host: env().ssh.run(host, COMMAND), hosts, WORKERS)
    # A connection to a dead host fails before the timeout. A front-end that is too busy to answer may run a driver.
    if any(answers[host] is None for host in frontends):
        return {}
    listings = {host: parse_processes(done.stdout) for host, done in answers.items() if done and not done.returncode}
    # A front-end that SSH cannot reach has usually failed. If its driver still works, the node shows that.
    drivers = [_list_local(), *(listings.get(host, []) for host in frontends)]
    # A failed VM has few attempts, which a broken libvirt must not use up.
    failed = {one.node for one in suspects if one.guest.has_failed and listings.get(one.node)}
    broken = {node for node in sorted(failed) if env().ssh.domains(node) is None}
    found = {}
    for one in suspects:
        vm, processes = one.guest.id, listings.get(one.node)
        if not processes or one.node in broken or works_on_node(processes, vm, one.inherited_s):
            continue
        if not any(works_on_frontend(listing, vm, one.node) for listing in drivers):
            lacks = _lacks_device(one)
            found.update({} if lacks is None else {vm: lacks})
    return found


def _list_local() -> list[Process]:
    try:
        return parse_processes(env().run(*COMMAND.split(), timeout=ssh.TIMEOUT_S).stdout)
    except OSError:
        return []


def _lacks_device(suspect: _Suspect) -> bool | None:
    """Return whether a running VM lacks the disk or NIC that is being hot-plugged, or None if the query fails."""
    device = suspect.guest.hotplugged.lower()
    if not device or not suspect.runs:
        return False
    done = env().ssh.run(suspect.node, f"{ssh.VIRSH} dumpxml one-{suspect.guest.id}")
    if done is None or done.returncode:
        return None
    return not any(f"{tag}='{device}'" in done.stdout for tag in ("<target dev", "<mac address"))
