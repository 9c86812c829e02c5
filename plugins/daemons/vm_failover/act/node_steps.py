# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Carry out the steps that fence and release a node, without waiting for its BMC, SSH or Ceph."""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial
from itertools import pairwise
from pathlib import Path

from ....module_utils._api.client import ENABLE, OFFLINE, Client
from ....module_utils._api.model import HostState
from ....module_utils._placement.scheduler import Guest, Node
from ...lib.journal import ERROR, WARNING, log
from .. import hosts
from ..ceph import Ceph, CephError
from ..config import Config
from ..decide.desired import MIGRATE
from ..decide.fencing import manual_fencing_hint
from ..decide.state import BLOCKLISTED, BLOCKLISTING, OFF, ON, Action, ClusterState, Step
from ..env import env
from ..fenced_nodes import FencedNodes
from ..guard import FENCED
from ..hosts import EMPTY_POOL, HostPool
from ..observe import writers
from ..observe.addresses import AddressBook
from ..observe.monitor import Monitor
from .node_tasks import Kind, NodeTasks, Script
from .power_fencing import power_off, switch

# Minimum intervals between forced probes of a host, and between attempts on a failing BMC.
PROBE_INTERVAL_S = 20.0
BMC_RETRY_S = 30.0
# A BMC that has not confirmed a power-off after this time is joined by the node's other fencing method.
BMC_HEAD_START_S = 3.0
# A power-off without a confirmation may still have reached the BMC, so the node is left alone for this long.
SETTLE_S = 10.0
CEPH_PROBE_S = 3.0
# The time that a guard gets to freeze the VMs before the order is repeated. Each attempt makes a new OSD map.
FREEZE_RETRY_S = 20.0
# The time that a busy node gets to finish its probes, because forcing another would abort them.
PROBE_TIMEOUT_S = 180.0
FENCINGS = (Action.FENCE, Action.BLOCKLIST, Action.EXPIRE)
RELEASES = (Action.START, Action.CLEAR, Action.UNBLOCK)


class NodeSteps:
    """Drive the BMCs and Ceph's blocklist, and record the progress in the zone."""

    def __init__(self, config: Config, oned: Client, monitor: Monitor, read_term: Callable[[], object]) -> None:
        self._config = config
        self._oned = oned
        self._monitor = monitor
        self._read_term = read_term
        self._term: object = None
        self._tasks = NodeTasks()
        # The nodes whose BMC command is to be killed, and the time until which each node is left alone.
        self._cancelled: set[str] = set()
        self._settled: dict[str, float] = {}
        self.book = AddressBook(Path(config.address_book), {**config.frontends, **config.addresses}, config.virtual_ips)
        self._pool = EMPTY_POOL
        self._unresponsive: Collection[str] = ()
        self._last_forced_probe: dict[str, float] = {}
        self._next_freeze: dict[str, float] = {}
        # Time and message of each BMC's last failure, and errors from Ceph or libvirt, by node.
        self._bmc_failures: dict[str, tuple[float, str]] = {}
        self._ceph_errors: dict[str, str] = {}
        # Nodes that responded after they were marked ON.
        self._back: frozenset[str] = frozenset()

    def reset(self, term: object) -> None:
        """Begin a term, and forget the nodes' progress, which another leader may have overtaken."""
        self._term = term
        self._tasks.abandon()
        self._back, self._bmc_failures, self._ceph_errors = frozenset(), {}, {}
        self.cut_off(())

    def update(self, pool: HostPool, unresponsive: Collection[str], faulty: Collection[str]) -> None:
        """Take note of the current state, and drop the errors that no longer matter."""
        self._pool, self._unresponsive = pool, unresponsive
        on = (name for name, mark in pool.marks.items() if mark == ON)
        self._back = frozenset(name for name in on if name in self._back or name not in unresponsive)
        failed = {*unresponsive, *faulty}
        unfenced = {name for name in failed if pool.marks.get(name) != OFF}
        self._bmc_failures = {name: one for name, one in self._bmc_failures.items() if name in unfenced}
        self._ceph_errors = {name: one for name, one in self._ceph_errors.items() if name in {*failed, *pool.marks}}
        self.cut_off({name for name in unresponsive if pool.marks.get(name) in (OFF, BLOCKLISTED)})

    def advance(self) -> None:
        """Continue the steps in progress. This must precede the observation on which the next steps are decided."""
        self._tasks.advance()

    def spare(self, names: Collection[str]) -> None:
        """Cancel the fencing of nodes that are no longer to be fenced."""
        self._cancelled.update(self._powering_off().intersection(names))
        for name in names:
            # A recorded blocklisting may have cost the VMs their disks, so it has to be completed.
            if self._pool.marks.get(name) != BLOCKLISTING:
                self._tasks.abandon(name, Kind.BLOCKLIST)

    def admit(self, step: Step) -> bool:
        """Return whether a step may begin beside those in progress. Cancel a BMC command that the step overrides."""
        name, kinds = step.node.name, self._tasks.kinds(step.node.name)
        if step.action in (Action.REVOKE, Action.RESTORE):
            return Kind.RELEASE not in kinds
        if step.target and self._is_busy(step.target.name):
            return False
        if step.action in RELEASES:
            self.spare([name])
        elif step.action in FENCINGS:
            if Kind.POWER_ON in kinds:
                self._cancelled.add(name)
            # The fencing methods do not depend on each other.
            return not kinds & {Kind.RELEASE, Kind.BREAK_LOCKS, Kind.POWER_ON}
        elif self._pool.marks.get(name) in (OFF, BLOCKLISTED):
            return Kind.RELEASE not in kinds
        return not self._is_busy(name)

    def _is_busy(self, name: str) -> bool:
        """Return whether a node may yet be powered off, or its fencing state is about to change."""
        changing = self._tasks.kinds(name) - {Kind.POWER_ON, Kind.PROBE}
        return bool(changing) or env().now() < self._settled.get(name, float("-inf"))

    def cut_off(self, names: Collection[str]) -> None:
        """Make OpenNebula's SSH connections to exactly these nodes fail at once, so that it gives them up sooner."""
        directory = self._config.fenced_nodes
        env().make_directory(directory, exist_ok=True)
        for name in {*env().list_directory(directory), *names}:
            env().mark(directory / name, name in names)

    def lift_cut_off(self, name: str) -> None:
        """Let SSH connections to a fenced node wait for their timeout, until the next `update`."""
        env().mark(self._config.fenced_nodes / name, present=False)

    def errors(self) -> list[str]:
        """Return the failures that need an operator."""
        bmcs = (one for name, (_when, one) in self._bmc_failures.items() if self._pool.marks.get(name) != BLOCKLISTED)
        return [*bmcs, *self._ceph_errors.values()]

    def describe(self, state: ClusterState) -> ClusterState:
        """Add the nodes' progress. A BMC that is slow or failing is omitted if its node can be fenced otherwise."""
        now, usable = env().now(), set()
        for name in self._config.bmcs:
            # A blocklisted node may be booting by now, so its BMC gets no second attempt.
            retry = float("inf") if state.marks.get(name) == BLOCKLISTED else BMC_RETRY_S
            failing = name in self._bmc_failures and now - self._bmc_failures[name][0] < retry
            slow = self._tasks.age(name, Kind.POWER_OFF) >= BMC_HEAD_START_S
            if not ((failing or slow) and (state.ceph or name in state.leases)):
                usable.add(name)
        return replace(state, back=self._back, bmcs=frozenset(usable), powering_off=self._powering_off())

    def _powering_off(self) -> frozenset[str]:
        """Return the nodes whose BMC is working on a power-off."""
        return frozenset(name for name in self._config.bmcs if Kind.POWER_OFF in self._tasks.kinds(name))

    def prepare_writer_check(self, fenced_nodes: FencedNodes, guest: Guest, state: ClusterState) -> Callable[[], str]:
        """Return a slow call that tells which other writer forbids a VM's restart; empty if it may restart."""
        name = state.nodes_by_id[guest.node].name
        blocklisted = state.marks.get(name) == BLOCKLISTED
        # The nodes that the manager has moved the VM away from were checked then.
        left = {record.node for record in guest.history if record.user == state.account}
        # A blocklisted node may still be running, so only its blocklisted addresses are safe.
        own = self._pool.blocklisted[name] if blocklisted else self.book.seen_on([name])
        fenced = {*own, *self.book.seen_on({node.name for node in state.nodes if node.id in left} - {name})}
        # If the VM had already ended, only the next record names the manager, and only a stale lock may remain.
        moves = (old for old, new in pairwise(guest.history) if (new.action, new.user) == (MIGRATE, state.account))
        ended = {old.node for old in moves if old.run_ended}
        off = {one for one in fenced_nodes.current() if state.marks.get(one) != BLOCKLISTED}
        down = set(self._unresponsive) - off - {node.name for node in state.nodes if node.id in ended}
        alive = self.book.seen_on(self.book.hosts - down) - set(self._config.virtual_ips)

        def check() -> str:
            for other in writers.list_agentless(state):
                if f"one-{guest.id}" in (env().ssh.domains(other) or ()):
                    return f"{writers.COPIED}: {other}"
            try:
                ceph = self._config.ceph
                return writers.find_unexplained(ceph, guest.own_images, fenced, alive) if ceph else ""
            except CephError as error:
                # Power fencing does not depend on Ceph: the disks may be in a pool that this key cannot read.
                return f"has disks whose writers Ceph cannot list: {error}" if blocklisted else ""

        return check

    def execute(self, step: Step) -> None:
        """Begin a step that has been admitted."""
        node = step.node
        if step.action is Action.FENCE:
            if env().now() - self._bmc_failures.get(node.name, (-BMC_RETRY_S, ""))[0] >= BMC_RETRY_S:
                self._tasks.start(node.name, Kind.POWER_OFF, self._power_off(node))
        elif step.action is Action.EXPIRE:
            self._mark_off(node, "reset by its watchdog")
        elif step.action is Action.BLOCKLIST:
            if not step.freeze or env().now() >= self._next_freeze.get(node.name, float("-inf")):
                script = self._report_errors(step, self._blocklist(node, step.freeze))
                self._tasks.start(node.name, Kind.BLOCKLIST, script)
        elif step.action in RELEASES:
            self._tasks.start(node.name, Kind.RELEASE, self._report_errors(step, self._release(step)))
        elif step.action is Action.FORCE_PROBE:
            self._tasks.start(node.name, Kind.PROBE, self._force_probe(node))
        elif step.action is Action.UPDATE_MARK:
            self._mark_on(node, step.waiting)
        elif step.action is Action.DELETE_MARK:
            hosts.mark(self._oned, node, "")
            self._last_forced_probe.pop(node.name, None)

    def _record_fencing(self, node: Node, how: str) -> None:
        env().record_event(self._config.events, node.name, f"{node.name} was fenced: it was {how}")

    def _mark_off(self, node: Node, how: str) -> None:
        # A blocklisting in progress must not overwrite the mark, and may have recorded addresses since the last poll.
        self._tasks.abandon(node.name, Kind.BLOCKLIST)
        pool = HostPool.read(self._oned)
        hosts.mark_off(self._oned, node, pool)
        if pool.marks.get(node.name) not in (OFF, BLOCKLISTED):
            self._record_fencing(node, how)
            self._last_forced_probe.pop(node.name, None)
            if self._config.own_ceph and self._config.ceph:
                self._tasks.start(node.name, Kind.BREAK_LOCKS, self._break_locks(node, self._config.ceph, pool))

    def _break_locks(self, node: Node, ceph: Ceph, pool: HostPool) -> Script:
        """Blocklist a node that is off, because Ceph would keep its locks on disks and files for another 30 s."""
        with suppress(CephError):
            # A Ceph without quorum may need this node, which is not powered on until its recorded entries are removed.
            yield partial(ceph.blocklist, CEPH_PROBE_S)
            found = yield partial(self._find_addresses, node, ceph)
            addresses = dict.fromkeys((*pool.blocklisted.get(node.name, ()), *found))
            hosts.mark(self._oned, node, OFF, *addresses, *pool.waiting.get(node.name, ()))
            yield partial(ceph.add_to_blocklist, addresses)

    def _force_probe(self, node: Node) -> Script:
        now = env().now()
        probing = node.name not in self._unresponsive and self._pool.states.get(node.name) is HostState.INIT
        interval = PROBE_TIMEOUT_S if probing else PROBE_INTERVAL_S
        if now - self._last_forced_probe.get(node.name, -interval) < interval:
            return
        self._last_forced_probe[node.name] = now
        if node.name in self._unresponsive:
            yield partial(env().ssh.disconnect, node.name)
        # OpenNebula probes a host immediately only when the host leaves the offline state.
        self._oned.set_host_status(node.id, OFFLINE)
        self._oned.set_host_status(node.id, ENABLE)

    def _power_on(self, node: Node) -> Script:
        # A new leader would not repeat the command, so it outlasts the term. A node that boots runs no VM.
        self._cancelled.discard(node.name)
        bmc = env().bmc(self._config.bmcs[node.name], lambda: node.name not in self._cancelled)
        if failure := (yield partial(switch, bmc, "on")):
            log(f"{node.name} could not be powered on: {failure}", WARNING)

    def _power_off(self, node: Node) -> Script:
        name, term = node.name, self._term
        self._cancelled.discard(name)
        # The call watches the term itself, because the loop may be waiting for an oned that has lost its quorum.
        bmc = env().bmc(self._config.bmcs[name], lambda: name not in self._cancelled and self._read_term() == term)
        failure = yield partial(power_off, bmc)
        if not failure:
            log(f"The BMC of {name} confirms that it is off", WARNING)
            self._monitor.forget(name)
            self._mark_off(node, "powered off through its BMC")
            return
        self._settled[name] = env().now() + SETTLE_S
        if name in self._cancelled:
            log(f"Cancelled the power-off of {name}", WARNING)
            return
        message = f"{name} could not be fenced through its BMC: {failure}"
        if self._pool.marks.get(name) not in (OFF, BLOCKLISTED):
            message += f". {manual_fencing_hint(name)}"
        self._bmc_failures[name] = env().now(), message
        log(message, ERROR)

    def _release(self, step: Step) -> Script:
        """Carry out START, UNBLOCK or CLEAR."""
        node = step.node
        responded = node.name not in self._unresponsive
        if step.action is Action.CLEAR and not (yield partial(env().ssh.destroy_vms, node.name, step.stay)):
            raise CephError("its libvirt has not destroyed the stale VMs. Unless it is still booting, restart it")
        yield from self._unblock(node)
        if step.action is Action.UNBLOCK:
            waiting = self._pool.waiting.get(node.name, ())
            hosts.mark(self._oned, node, ON if waiting else "", *waiting)
        elif step.action is Action.CLEAR:
            # The agent's last report still lists the destroyed VMs.
            self._monitor.forget(node.name)
            self._mark_on(node, step.waiting)
        else:
            if responded or node.name not in self._unresponsive:
                self._mark_on(node, step.waiting)
            else:
                hosts.begin_absence(self._oned, node, step.waiting)
            self._monitor.restart_timeout(node.name)
            if node.name in self._config.bmcs:
                self._tasks.start(node.name, Kind.POWER_ON, self._power_on(node))
        if responded:
            # A node that has failed again during its release is not booting.
            self._back |= {node.name}

    def _report_errors(self, step: Step, script: Script) -> Script:
        """Run a step, and keep its failure in Ceph or libvirt for the operator."""
        name = step.node.name
        try:
            yield from script
        except CephError as error:
            if step.action is Action.BLOCKLIST:
                failure = f"blocklisted in Ceph, so its VMs are not restarted: {error}. {manual_fencing_hint(name)}"
            else:
                failure = f"removed from Ceph's blocklist: {error}"
            if self._ceph_errors.get(name) != (message := f"{name} cannot be {failure}"):
                log(message, ERROR)
            self._ceph_errors[name] = message
        else:
            self._ceph_errors.pop(name, None)

    def _find_addresses(self, node: Node, ceph: Ceph) -> list[str]:
        """Return the addresses that belong to a failed node alone."""
        if len(self.book.exclusive_to(node.name)) > 1:
            # Another host may have taken one of the additional addresses since the last poll.
            self.book.refresh(self.book.hosts - {node.name, *self._unresponsive}, ceph)
        return self.book.exclusive_to(node.name)

    def _blocklist(self, node: Node, freeze: bool) -> Script:
        """Blocklist a node's own addresses in Ceph."""
        if (ceph := self._config.ceph) is None:
            return
        if self._config.own_ceph and node.name in self._config.bmcs and not self._pool.blocklisted.get(node.name):
            # Recorded entries would keep the node off after its BMC's power-off, and a Ceph without quorum may need it.
            yield partial(ceph.blocklist)
        addresses = yield partial(self._find_addresses, node, ceph)
        # An interrupted attempt may have listed other addresses, which the new mark would forget.
        yield from self._unblock(node, keep=addresses)
        # Record the addresses first, so that a new leader can finish or undo the blocklisting.
        if self._mark_unless_off(node, BLOCKLISTING, addresses):
            yield partial(ceph.add_to_blocklist, addresses)
            if freeze:
                ordered = yield partial(env().ssh.succeeds, node.name, f"touch {FENCED}")
                self._next_freeze[node.name] = env().now() + FREEZE_RETRY_S
                if not ordered:
                    raise CephError("its VMs cannot be frozen, because its sshd or nebula-vm-guard does not work")
            elif self._mark_unless_off(node, BLOCKLISTED, addresses):
                self._record_fencing(node, "blocklisted in Ceph")

    def _mark_unless_off(self, node: Node, value: str, addresses: Sequence[str]) -> bool:
        """Mark a node, unless an operator has confirmed meanwhile that it is off. Return whether it was marked."""
        pool = HostPool.read(self._oned)
        if pool.marks.get(node.name) == OFF:
            return False
        hosts.mark(self._oned, node, value, *addresses, *pool.waiting.get(node.name, ()))
        return True

    def _unblock(self, node: Node, keep: Sequence[str] = ()) -> Script:
        """Remove a node's blocklist entries, except those to keep and those that also fence another node."""
        for address in self._pool.blocklisted.get(node.name, ()):
            others = (listed for name, listed in self._pool.blocklisted.items() if name != node.name)
            if self._config.ceph and address not in keep and not any(address in listed for listed in others):
                yield partial(self._config.ceph.remove_from_blocklist, [address])

    def _mark_on(self, node: Node, waiting: Sequence[int]) -> None:
        """Mark a node ON. If it already responds, its next outage is a new failure and not its boot."""
        hosts.mark(self._oned, node, ON, *waiting)
        if node.name not in self._unresponsive:
            self._back |= {node.name}
