# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Carry out the steps that fence and release a node."""

from __future__ import annotations

import time
from collections.abc import Collection, Sequence
from contextlib import suppress
from pathlib import Path

from ...module_utils._api.client import ENABLE, OFFLINE, Client
from ...module_utils._api.model import HostState
from ...module_utils._placement.scheduler import Guest, Node
from .. import events
from ..journal import ERROR, WARNING, log
from . import hosts, ssh, writers
from .addresses import AddressBook
from .ceph import Ceph, CephError
from .config import Config
from .fencing import manual_fencing_hint
from .hosts import EMPTY_POOL, HostPool
from .monitor import Monitor
from .power_fencing import PowerFence
from .state import BLOCKLISTED, BLOCKLISTING, CEPH_ACTIONS, OFF, ON, Action, ClusterState, Step

# Minimum intervals between forced probes of a host, and between attempts on a failing BMC.
PROBE_INTERVAL_S = 20.0
BMC_RETRY_S = 30.0
CEPH_PROBE_S = 3.0
# The time that a busy node gets to finish its probes, because forcing another would abort them.
PROBE_TIMEOUT_S = 180.0
# The failed action, for error messages.
CEPH_FAILURES = {
    Action.BLOCKLIST: "blocklisted in Ceph, so its VMs are not restarted",
    Action.UNBLOCK: "removed from Ceph's blocklist",
    Action.CLEAR: "removed from Ceph's blocklist",
}


class NodeSteps:
    """Drive the BMCs and Ceph's blocklist, and record the progress in the zone."""

    def __init__(self, config: Config, oned: Client, monitor: Monitor) -> None:
        self._config = config
        self._oned = oned
        self._monitor = monitor
        self.book = AddressBook(Path(config.address_book), {**config.frontends, **config.addresses}, config.virtual_ips)
        self._pool = EMPTY_POOL
        self._unresponsive: Collection[str] = ()
        self._last_forced_probe: dict[str, float] = {}
        # Time and message of each BMC's last failure, and errors from Ceph or libvirt, by node.
        self._bmc_failures: dict[str, tuple[float, str]] = {}
        self._ceph_errors: dict[str, str] = {}
        # Nodes that responded after they were marked ON.
        self.back: frozenset[str] = frozenset()

    def reset(self) -> None:
        """Forget the nodes' progress, which another leader may have overtaken."""
        self.back, self._bmc_failures, self._ceph_errors = frozenset(), {}, {}
        self.cut_off(())

    def update(self, pool: HostPool, unresponsive: Collection[str], faulty: Collection[str]) -> None:
        """Take note of the current state, and drop the errors that no longer matter."""
        self._pool, self._unresponsive = pool, unresponsive
        on = (name for name, mark in pool.marks.items() if mark == ON)
        self.back = frozenset(name for name in on if name in self.back or name not in unresponsive)
        failed = {*unresponsive, *faulty}
        unfenced = {name for name in failed if pool.marks.get(name) != OFF}
        self._bmc_failures = {name: one for name, one in self._bmc_failures.items() if name in unfenced}
        self._ceph_errors = {name: one for name, one in self._ceph_errors.items() if name in {*failed, *pool.marks}}
        self.cut_off({name for name in unresponsive if pool.marks.get(name) in (OFF, BLOCKLISTED)})

    def cut_off(self, names: Collection[str]) -> None:
        """Make OpenNebula's SSH connections to exactly these nodes fail at once, so that it gives them up sooner."""
        directory = self._config.fenced_nodes
        directory.mkdir(exist_ok=True)
        for path in directory.iterdir():
            if path.name not in names:
                path.unlink()
        for name in names:
            (directory / name).touch()

    def lift_cut_off(self, name: str) -> None:
        """Let SSH connections to a fenced node wait for their timeout, until the next `update`."""
        (self._config.fenced_nodes / name).unlink(missing_ok=True)

    def errors(self) -> list[str]:
        """Return the failures that need an operator."""
        return [*(message for _when, message in self._bmc_failures.values()), *self._ceph_errors.values()]

    def usable_bmcs(self, state: ClusterState) -> frozenset[str]:
        """Return the nodes with a BMC, except those whose BMC failed recently and that can be fenced otherwise."""
        now = time.monotonic()
        failing = (name for name, (when, _message) in self._bmc_failures.items() if now - when < BMC_RETRY_S)
        return frozenset(self._config.bmcs) - {name for name in failing if state.ceph or name in state.leases}

    def find_writer(self, guest: Guest, state: ClusterState) -> str:
        """Return why the state of a VM's disks in Ceph forbids its restart; empty if it may restart."""
        if self._config.ceph is None:
            return ""
        name = state.nodes_by_id[guest.node].name
        blocklisted = state.marks.get(name) == BLOCKLISTED
        # The nodes that the manager has moved the VM away from were checked then.
        left = [
            node
            for record in guest.history
            if record.user == state.account
            if (node := state.nodes_by_id.get(record.node))
        ]
        # A blocklisted node may still be running, so only its blocklisted addresses are safe.
        own = self._pool.blocklisted[name] if blocklisted else self.book.seen_on([name])
        fenced = {*own, *self.book.seen_on({node.name for node in left} - {name})}
        alive = self.book.seen_on(self.book.hosts - set(self._unresponsive)) - set(self._config.virtual_ips)
        try:
            return writers.find_unexplained(self._config.ceph, guest.own_images, fenced, alive)
        except CephError as error:
            # Power fencing does not depend on Ceph: the disks may be in a pool that this key cannot read.
            return f"has disks whose writers Ceph cannot list: {error}" if blocklisted else ""

    def execute(self, step: Step) -> None:
        """Carry out a step."""
        node = step.node
        if step.action is Action.FENCE:
            self._power_off(node)
        elif step.action is Action.EXPIRE:
            self._mark_off(node, "reset by its watchdog")
        elif step.action in CEPH_ACTIONS:
            self._execute_ceph_step(step)
        elif step.action is Action.FORCE_PROBE:
            self._force_probe(node)
        elif step.action is Action.START:
            self._power_on(node, step.waiting)
        elif step.action is Action.UPDATE_MARK:
            self._mark_on(node, step.waiting)
        elif step.action is Action.DELETE_MARK:
            hosts.mark(self._oned, node, "")
            self._last_forced_probe.pop(node.name, None)

    def _record_fencing(self, node: Node, how: str) -> None:
        events.record(self._config.events, node.name, f"{node.name} was fenced: it was {how}")

    def _mark_off(self, node: Node, how: str) -> None:
        hosts.mark_off(self._oned, node, self._pool)
        self._record_fencing(node, how)
        self._last_forced_probe.pop(node.name, None)
        if self._config.own_ceph and self._config.ceph:
            self._release_locks(node, self._config.ceph)

    def _release_locks(self, node: Node, ceph: Ceph) -> None:
        """Blocklist a node that is off, because Ceph would keep its locks on disks and files for another 30 s."""
        with suppress(CephError):
            # A Ceph without quorum may need this node, which is not powered on until its recorded entries are removed.
            ceph.blocklist(CEPH_PROBE_S)
            addresses = dict.fromkeys((*self._pool.blocklisted.get(node.name, ()), *self._find_addresses(node, ceph)))
            hosts.mark(self._oned, node, OFF, *addresses, *self._pool.waiting.get(node.name, ()))
            ceph.add_to_blocklist(addresses)

    def _force_probe(self, node: Node) -> None:
        now = time.monotonic()
        probing = node.name not in self._unresponsive and self._pool.states.get(node.name) is HostState.INIT
        interval = PROBE_TIMEOUT_S if probing else PROBE_INTERVAL_S
        if now - self._last_forced_probe.get(node.name, -interval) < interval:
            return
        self._last_forced_probe[node.name] = now
        if node.name in self._unresponsive:
            ssh.disconnect(node.name)
        # OpenNebula probes a host immediately only when the host leaves the offline state.
        self._oned.set_host_status(node.id, OFFLINE)
        self._oned.set_host_status(node.id, ENABLE)

    def _power_on(self, node: Node, waiting: Sequence[int]) -> None:
        try:
            self._unblock(node)
        except CephError as error:
            self._record_ceph_error(node, Action.UNBLOCK, error)
            return
        self._mark_on(node, waiting)
        self._monitor.restart_timeout(node.name)
        failure = PowerFence(self._config.bmcs[node.name]).power_on() if node.name in self._config.bmcs else ""
        if failure:
            log(f"{node.name} stays off: {failure}", WARNING)

    def _power_off(self, node: Node) -> None:
        if time.monotonic() - self._bmc_failures.get(node.name, (-BMC_RETRY_S, ""))[0] < BMC_RETRY_S:
            return
        failure = PowerFence(self._config.bmcs[node.name]).power_off()
        if failure:
            message = f"{node.name} could not be fenced through its BMC: {failure}. {manual_fencing_hint(node.name)}"
            self._bmc_failures[node.name] = time.monotonic(), message
            log(message, ERROR)
        else:
            self._monitor.forget(node.name)
            self._mark_off(node, "powered off through its BMC")

    def _execute_ceph_step(self, step: Step) -> None:
        node = step.node
        try:
            if step.action is Action.BLOCKLIST:
                self._blocklist(node)
            elif step.action is Action.UNBLOCK:
                self._unblock(node)
                waiting = self._pool.waiting.get(node.name, ())
                hosts.mark(self._oned, node, ON if waiting else "", *waiting)
            elif ssh.destroy_vms(node.name, step.stay):
                self._unblock(node)
                # The agent's last report still lists the destroyed VMs.
                self._monitor.forget(node.name)
                self._mark_on(node, step.waiting)
            else:
                raise CephError("its libvirt has not destroyed the stale VMs. Unless it is still booting, restart it")
        except CephError as error:
            self._record_ceph_error(node, step.action, error)
        else:
            self._ceph_errors.pop(node.name, None)

    def _record_ceph_error(self, node: Node, action: Action, error: CephError) -> None:
        hint = f". {manual_fencing_hint(node.name)}" if action is Action.BLOCKLIST else ""
        message = f"{node.name} cannot be {CEPH_FAILURES[action]}: {error}{hint}"
        if self._ceph_errors.get(node.name) != message:
            log(message, ERROR)
        self._ceph_errors[node.name] = message

    def _find_addresses(self, node: Node, ceph: Ceph) -> list[str]:
        """Return the addresses that belong to a failed node alone."""
        if len(self.book.exclusive_to(node.name)) > 1:
            # Another host may have taken one of the additional addresses since the last poll.
            self.book.refresh(self.book.hosts - {node.name, *self._unresponsive}, ceph)
        return self.book.exclusive_to(node.name)

    def _blocklist(self, node: Node) -> None:
        """Blocklist a node's own addresses in Ceph."""
        if self._config.ceph is None:
            return
        addresses = self._find_addresses(node, self._config.ceph)
        # An interrupted attempt may have listed other addresses, which the new mark would forget.
        self._unblock(node, keep=addresses)
        # Record the addresses first, so that a new leader can finish or undo the blocklisting.
        waiting = self._pool.waiting.get(node.name, ())
        hosts.mark(self._oned, node, BLOCKLISTING, *addresses, *waiting)
        self._config.ceph.add_to_blocklist(addresses)
        hosts.mark(self._oned, node, BLOCKLISTED, *addresses, *waiting)
        self._record_fencing(node, "blocklisted in Ceph")
        self._bmc_failures.pop(node.name, None)

    def _unblock(self, node: Node, keep: Sequence[str] = ()) -> None:
        """Remove a node's blocklist entries, except those to keep and those that also fence another node."""
        listed = self._pool.blocklisted
        others = {one for name, addresses in listed.items() if name != node.name for one in addresses}
        entries = [one for one in listed.get(node.name, ()) if one not in {*others, *keep}]
        if self._config.ceph is not None and entries:
            self._config.ceph.remove_from_blocklist(entries)

    def _mark_on(self, node: Node, waiting: Sequence[int]) -> None:
        """Mark a node ON. If it already responds, its next outage is a new failure and not its boot."""
        hosts.mark(self._oned, node, ON, *waiting)
        if node.name not in self._unresponsive:
            self.back |= {node.name}
