# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The failover service: poll the nodes and carry out the steps that the rules decide.

Usage: nebula-vm-failover [guard [stopped] | is-off NODE | reaches ADDRESS]. The default is the failover service.
"""

from __future__ import annotations

import json
import os
import sys
import threading
import time
from collections.abc import Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field, replace
from pathlib import Path
from xml.etree import ElementTree

from ...module_utils.zone.client import ENABLE, OFFLINE, CallError, Client, CredentialsError, read_session
from ...module_utils.zone.model import HostState, parse_hosts
from ...module_utils.zone.placement import UNKNOWN, Node, parse_nodes, parse_own_images
from ..journal import ERROR, WARNING, log
from . import guard, locks, ssh, vms, writers
from .addresses import AddressBook
from .bmc import PowerFence
from .ceph import Ceph, CephError
from .ping import find_reachable
from .rules import (
    BLOCKLISTED,
    BLOCKLISTING,
    CEPH_ACTIONS,
    FENCE_ATTRIBUTE,
    OFF,
    ON,
    Action,
    ClusterState,
    Decision,
    Policy,
    Step,
    decide,
    manual_fencing_hint,
    suspects,
)
from .vms import Progress

CONFIG = "/etc/nebula-ha/vm-failover.json"
AUTH = "/var/lib/one/.one/one_auth"
# The poll interval, and the timeout of a call to oned.
POLL_S = 1.0
CALL_TIMEOUT_S = 10.0
# Minimum intervals between forced probes of a host, and between attempts on a failing BMC.
PROBE_INTERVAL_S = 20.0
BMC_RETRY_S = 30.0
# Interval between attempts to start a VM.
START_RETRY_S = 5.0
# Interval and number of attempts to restart a VM on its own node. Each adds a record to the VM's history.
RESUME_S = 30.0
MAX_RESUMES = 7
# Interval between searches for hung VMs. A VM hangs if it is UNKNOWN twice in a row.
FULL_POLL_S = 60.0
# Messages for the operator, which the health report reads.
WAITS = "/run/nebula-vm-failover/waits"
# How often OpenNebula may reject a VM's move before the VM is left on its node.
MAX_REJECTIONS = 3
# Interval between checks of a VM that an unexplained writer or missing storage blocks.
RECHECK_S = 10.0
ADDRESS_BOOK = "/var/lib/nebula-vm-failover/addresses.json"
NO_STORAGE = "{} has not mounted the shared storage: its VMs restart when it has"
# The failed action, for error messages.
CEPH_FAILURES = {
    Action.BLOCKLIST: "blocklisted in Ceph, so its VMs are not restarted",
    Action.UNBLOCK: "removed from Ceph's blocklist",
    Action.CLEAR: "removed from Ceph's blocklist",
}


@dataclass(frozen=True)
class Config:
    """The settings that the role writes."""

    endpoint: str
    leads: Path
    # Each node's address and BMC settings, by its name in the zone.
    addresses: Mapping[str, str]
    bmcs: Mapping[str, Mapping[str, str]]
    # The other front-ends, and the path of this program on them.
    witnesses: tuple[str, ...]
    program: str
    policy: Policy
    # None in a cloud without Ceph.
    ceph: Ceph | None = None
    waits: str = WAITS
    # The other front-ends' addresses by name, and addresses that move between hosts.
    frontends: Mapping[str, str] = field(default_factory=dict)
    virtual_ips: tuple[str, ...] = ()
    address_book: str = ADDRESS_BOOK

    @classmethod
    def read(cls, path: str) -> Config:
        """Load the configuration from a JSON file."""
        values = json.loads(Path(path).read_text(encoding="utf-8"))
        return cls(
            values["endpoint"],
            Path(values["leads"]),
            values["addresses"],
            values["boards"],
            tuple(values["witnesses"]),
            values["program"],
            Policy(**values["policy"]),
            Ceph(**values["ceph"]) if values.get("ceph") else None,
            values.get("waits", WAITS),
            values.get("frontends", {}),
            tuple(values.get("virtual_ips", ())),
            values.get("address_book", ADDRESS_BOOK),
        )


class HaManager:
    """Fence failed nodes and restart their VMs. Runs on every front-end, and acts on the Raft leader only."""

    def __init__(self, config: Config, session: str) -> None:
        self._config = config
        self._oned = Client(config.endpoint, session, CALL_TIMEOUT_S)
        inventory = {**config.frontends, **config.addresses}
        self._book = AddressBook(Path(config.address_book), inventory, config.virtual_ips)
        # When and why a VM's restart was last blocked, by VM ID.
        self._blocked: dict[int, tuple[float, str]] = {}
        # When each node became unresponsive, and when its last probe was forced.
        self._unresponsive: dict[str, float] = {}
        self._last_forced_probe: dict[str, float] = {}
        self._logged: set[str] = set()
        # When each VM's start was last retried.
        self._retried: dict[int, float] = {}
        # The times of the attempts to restart each VM on its own node.
        self._resumed: dict[int, list[float]] = {}
        # Time and result of each node's last storage check, and the Unix time of the last one that failed.
        self._storage: dict[str, tuple[float, bool]] = {}
        self._unmounted: dict[str, float] = {}
        # OpenNebula's errors for each VM since the last search for hung VMs.
        self._rejections: dict[int, list[str]] = {}
        # Suspected nodes, kept until the first poll after their return.
        self._suspected: set[str] = set()
        # The last poll's suspects that are not fenced yet.
        self._suspects: list[Node] = []
        # Time and message of each BMC's last failure.
        self._bmc_failures: dict[str, tuple[float, str]] = {}
        self._waits: list[str] = []
        # Errors from Ceph or libvirt, by node.
        self._ceph_errors: dict[str, str] = {}
        # From the marks: each node's blocklisted addresses, and the VMs that wait for the node.
        self._blocklisted: dict[str, list[str]] = {}
        self._waiting: dict[str, tuple[int, ...]] = {}
        # Nodes that responded after they were marked ON.
        self._back: frozenset[str] = frozenset()
        # Time of the last search for hung VMs, and the VMs that were UNKNOWN then.
        self._last_full_poll = 0.0
        self._unknown: frozenset[int] = frozenset()
        # Whether the zone may have marked nodes: an earlier leader may have left some.
        self._marked = True

    def run(self) -> None:
        """Poll forever."""
        if self._config.ceph:
            threading.Thread(target=self._book.poll_forever, args=(self._config.ceph,), daemon=True).start()
        while True:
            began = time.monotonic()
            if self._config.leads.exists():
                self.poll()
            else:
                self._unresponsive.clear()
                self._suspected.clear()
                self._resumed.clear()
                self._marked = True
                self.publish([])
            time.sleep(max(began + POLL_S - time.monotonic(), 0.1))

    def poll(self) -> None:
        """Poll once and carry out the resulting steps."""
        now = time.monotonic()
        names = find_reachable(self._config.addresses)
        if self._suspects and names & set(self._unresponsive):
            # Nodes return from a network failure one by one, so restart the others' timeouts.
            self._unresponsive.clear()
        self._unresponsive = {
            name: self._unresponsive.get(name, now) for name in self._config.addresses if name not in names
        }
        self._suspected |= {
            name for name, since in self._unresponsive.items() if now - since >= self._config.policy.silence
        }
        try:
            due = now - self._last_full_poll >= FULL_POLL_S
            found = (
                self._decide(now, due) if self._unresponsive or self._suspected or self._marked or due else Decision()
            )
            self._bmc_failures = {
                name: failure for name, failure in self._bmc_failures.items() if name in self._unresponsive
            }
            self._ceph_errors = {
                name: message
                for name, message in self._ceph_errors.items()
                if name in {*self._unresponsive, *self._blocklisted}
            }
            failures = [message for _when, message in self._bmc_failures.values()]
            self.publish([*failures, *self._ceph_errors.values(), *found.messages, *self._storage_waits(found)])
            messages = (*found.messages, *(step.message for step in found.steps if step.message))
            # Log each message once per incident.
            self._logged = self._logged if found.messages or found.steps else set()
            for message in messages:
                self._log_once(message)
            for step in found.steps:
                self._try(step)
            self._suspected -= names
        except CallError as error:
            log(f"Cannot query the zone: {error}", WARNING)

    def _has_storage(self, node: Node) -> bool:
        """Return whether a node can start VMs yet: shared storage may come up long after it."""
        if node.name in self._unresponsive:
            return False
        checked, mounted = self._storage.get(node.name, (-RECHECK_S, False))
        if time.monotonic() - checked >= RECHECK_S:
            mounted = ssh.has_storage(node.name)
            self._storage[node.name] = time.monotonic(), mounted
            if not mounted:
                self._unmounted[node.name] = time.time()
                self._log_once(NO_STORAGE.format(node.name))
        return mounted

    def _storage_waits(self, found: Decision) -> list[str]:
        """Return a message for each node on which VMs wait for the storage."""
        names = {
            (step.target or step.node).name for step in found.steps if step.action in (Action.RETRY, Action.RESUME)
        }
        self._storage = {name: check for name, check in self._storage.items() if name in names}
        return [NO_STORAGE.format(name) for name, (_when, mounted) in self._storage.items() if not mounted]

    def _log_once(self, message: str) -> None:
        if message not in self._logged:
            self._logged.add(message)
            log(message, WARNING)

    def publish(self, waits: list[str]) -> None:
        """Publish the messages that need an operator, for the health report."""
        if waits != self._waits:
            self._waits = waits
            Path(self._config.waits).write_text("".join(f"{line}\n" for line in waits), encoding="utf-8")

    def _decide(self, now: float, due: bool) -> Decision:
        pool = self._oned.call("one.hostpool.info")
        locks.restore_all(self._oned, pool)
        state = self.build_state(pool, now)
        if due:
            self._rejections.clear()
            unknown = frozenset(guest.id for guest in state.guests if guest.state == UNKNOWN)
            state = replace(state, hung=unknown & self._unknown)
            self._last_full_poll, self._unknown = now, unknown
        candidates = self._suspects = suspects(state, self._config.policy)
        if candidates and len(candidates) <= self._config.policy.at_once:
            confirmed = frozenset(node.name for node in candidates if self._confirmed(node.name))
            state = replace(state, confirmed=confirmed)
        return self._plan(state)

    def _plan(self, state: ClusterState) -> Decision:
        """Decide, and decide again without the VMs whose disks turn out to have another writer."""
        waiting = {vm for name, ids in state.waiting.items() if state.marks[name] == ON for vm in ids}
        down = waiting | {guest.id for guest in state.guests if guest.state == UNKNOWN}
        self._blocked = {vm: entry for vm, entry in self._blocked.items() if vm in down}
        reasons = {vm: why for vm, (_when, why) in self._blocked.items() if vm in waiting}
        while True:
            blocked = {vm: why for vm, why in reasons.items() if why}
            found = decide(replace(state, blocked=blocked), self._config.policy)
            with ThreadPoolExecutor(8) as pool:
                checks = {
                    vm.id: pool.submit(self._blocker, step.node, state.marks[step.node.name], vm.id, vm.own_images)
                    for step in found.steps
                    if step.action is Action.MOVE and (vm := step.guest) and vm.id not in reasons
                }
            if not checks:
                return found
            reasons.update({number: check.result() for number, check in checks.items()})

    def _blocker(self, node: Node, mark: str, vm: int, images: Sequence[str]) -> str:
        """Return why the state of a VM's disks in Ceph forbids its restart; empty if it may restart."""
        if self._config.ceph is None:
            return ""
        if vm in self._blocked and time.monotonic() - self._blocked[vm][0] < RECHECK_S:
            return self._blocked[vm][1]
        # A blocklisted node may still be running, so only its blocklisted addresses are safe.
        fenced = self._blocklisted[node.name] if mark == BLOCKLISTED else self._book.seen_on([node.name])
        alive = self._book.seen_on(self._book.hosts - set(self._unresponsive)) - set(self._config.virtual_ips)
        try:
            why = writers.find_unexplained(self._config.ceph, images, fenced, alive)
        except CephError as error:
            # Power fencing does not depend on Ceph: the disks may be in a pool that this key cannot read.
            why = f"has disks whose writers Ceph cannot list: {error}" if mark == BLOCKLISTED else ""
        if why:
            self._blocked[vm] = time.monotonic(), why
        else:
            self._blocked.pop(vm, None)
        return why

    def build_state(self, pool: str, now: float) -> ClusterState:
        """Build the cluster state from oned's host pool and the ping results."""
        hosts = parse_hosts(pool)
        marks = {
            item.findtext("NAME", ""): words
            for item in ElementTree.fromstring(pool).iter("HOST")
            if (words := (item.findtext(f"TEMPLATE/{FENCE_ATTRIBUTE}") or "").split())
        }
        self._marked = bool(marks)
        self._blocklisted = {name: [word for word in words[1:] if not word.isdigit()] for name, words in marks.items()}
        self._waiting = {
            name: tuple(int(word) for word in words[1:] if word.isdigit()) for name, words in marks.items()
        }
        on = {name for name, words in marks.items() if words[0] == ON}
        self._back = frozenset(name for name in on if name in self._back or name not in self._unresponsive)
        restarting = {vm for name in on - set(self._unresponsive) for vm in self._waiting[name]}
        self._resumed = {vm: times for vm, times in self._resumed.items() if vm in restarting}
        stores = self._oned.datastores()
        return ClusterState(
            parse_nodes(pool),
            vms.active(self._oned),
            disabled=frozenset(host.name for host in hosts if host.state.disabled),
            marks={name: words[0] for name, words in marks.items()},
            waiting=self._waiting,
            back=self._back,
            offline=frozenset(host.name for host in hosts if host.state is HostState.OFFLINE),
            refused={vm: errors[-1] for vm, errors in self._rejections.items() if len(errors) >= MAX_REJECTIONS},
            returned=frozenset(self._suspected - set(self._unresponsive)),
            shared=frozenset(one.id for one in stores if one.attributes.get("SHARED", "").upper() == "YES"),
            unresponsive={name: now - since for name, since in self._unresponsive.items()},
            bmcs=frozenset(self._config.bmcs) - self._failing_bmcs(now),
            ceph=self._config.ceph is not None,
            clock=time.time(),
            unmounted=self._unmounted,
        )

    def _failing_bmcs(self, now: float) -> frozenset[str]:
        """Return the nodes whose BMC failed recently, if Ceph can fence them instead."""
        failed = self._bmc_failures.items() if self._config.ceph else ()
        return frozenset(name for name, (when, _message) in failed if now - when < BMC_RETRY_S)

    def _confirmed(self, name: str) -> bool:
        """Return whether another front-end responds and none reaches the node."""
        command = f"{self._config.program} reaches {self._config.addresses[name]}"
        witnesses = [f"oneadmin@{one}" for one in self._config.witnesses]
        with ThreadPoolExecutor(max(len(witnesses), 1)) as pool:
            statuses = [done and done.returncode for done in pool.map(lambda one: ssh.run(one, command), witnesses)]
        # Exit status 0: reachable; 1: unreachable; anything else: the front-end did not respond.
        return 0 not in statuses and 1 in statuses

    def _try(self, step: Step) -> None:
        """Carry out a step if this front-end still leads. A step that OpenNebula rejects delays no other."""
        if not self._config.leads.exists():
            return
        try:
            self._execute(step, time.monotonic())
        except CallError as error:
            if not error.refused:
                raise
            self._log_once(f"{step.guest or step.node.name}: {error.failure.detail}")
            if step.action is Action.MOVE and step.guest is not None:
                self._rejections.setdefault(step.guest.id, []).append(error.failure.detail)

    def _execute(self, step: Step, now: float) -> None:
        node = step.node
        if step.action is Action.FENCE:
            self._power_off(node, now)
        elif step.action in CEPH_ACTIONS:
            self._execute_ceph_step(step)
        elif step.action is Action.FORCE_PROBE:
            self._force_probe(node, now)
        elif step.action is Action.MOVE and step.guest is not None and step.target is not None:
            vms.move(self._oned, step.guest, step.target)
        elif step.action is Action.RETRY and step.guest is not None and step.target is not None:
            if now - self._retried.get(step.guest.id, -START_RETRY_S) >= START_RETRY_S and self._has_storage(
                step.target
            ):
                self._retried[step.guest.id] = now
                vms.retry(self._oned, step.guest)
        elif step.action is Action.UNPAUSE and step.guest is not None:
            vms.unpause(step.guest, node)
        elif step.action is Action.START:
            self._power_on(node, step.waiting)
        elif step.action is Action.CHECK:
            self._mark_on(node, step.waiting)
        elif step.action is Action.RESUME:
            self._resume(node, step.waiting, now)
        elif step.action is Action.DELETE_MARK:
            self.mark(node.id, "")
            self._last_forced_probe.pop(node.name, None)

    def _force_probe(self, node: Node, now: float) -> None:
        if now - self._last_forced_probe.get(node.name, -PROBE_INTERVAL_S) < PROBE_INTERVAL_S:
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
            self._log_once(f"{node.name} cannot be {CEPH_FAILURES[Action.UNBLOCK]}: {error}")
            return
        self._mark_on(node, waiting)
        failure = PowerFence(self._config.bmcs[node.name]).power_on() if node.name in self._config.bmcs else ""
        if failure:
            log(f"{node.name} stays off: {failure}", WARNING)

    def _power_off(self, node: Node, now: float) -> None:
        if now - self._bmc_failures.get(node.name, (-BMC_RETRY_S, ""))[0] < BMC_RETRY_S:
            return
        failure = PowerFence(self._config.bmcs[node.name]).power_off()
        if failure:
            message = (
                f"{node.name} could not be fenced, so its VMs stay down: {failure}. {manual_fencing_hint(node.name)}"
            )
            self._bmc_failures[node.name] = now, message
            log(message, ERROR)
        else:
            self.mark(node.id, OFF, *self._blocklisted.get(node.name, ()), *self._waiting.get(node.name, ()))

    def _execute_ceph_step(self, step: Step) -> None:
        node = step.node
        try:
            if step.action is Action.BLOCKLIST:
                self._blocklist(node)
            elif step.action is Action.UNBLOCK:
                self._unblock(node)
                waiting = self._waiting.get(node.name, ())
                self.mark(node.id, ON if waiting else "", *waiting)
            elif ssh.destroy_vms(node.name, step.stay):
                self._unblock(node)
                self._mark_on(node, step.waiting)
            else:
                raise CephError("its libvirt has not destroyed the stale VMs. Unless it is still booting, restart it")
        except CephError as error:
            hint = manual_fencing_hint(node.name) if node.name in self._unresponsive else ""
            message = f"{node.name} cannot be {CEPH_FAILURES[step.action]}: {error}. {hint}".strip()
            if self._ceph_errors.get(node.name) != message:
                log(message, ERROR)
            self._ceph_errors[node.name] = message
        else:
            self._ceph_errors.pop(node.name, None)

    def _blocklist(self, node: Node) -> None:
        """Blocklist a node's own addresses in Ceph."""
        if self._config.ceph is None:
            return
        if len(self._book.exclusive_to(node.name)) > 1:
            # Another host may have taken one of the additional addresses since the last poll.
            self._book.refresh(self._book.hosts - set(self._unresponsive), self._config.ceph)
        addresses = self._book.exclusive_to(node.name)
        # An interrupted attempt may have listed other addresses, which the new mark would forget.
        self._unblock(node, keep=addresses)
        # Record the addresses first, so that a new leader can finish or undo the blocklisting.
        waiting = self._waiting.get(node.name, ())
        self.mark(node.id, BLOCKLISTING, *addresses, *waiting)
        self._config.ceph.add_to_blocklist(addresses)
        self.mark(node.id, BLOCKLISTED, *addresses, *waiting)
        self._bmc_failures.pop(node.name, None)

    def _unblock(self, node: Node, keep: Sequence[str] = ()) -> None:
        """Remove a node's blocklist entries, except those to keep and those that also fence another node."""
        others = {one for name, addresses in self._blocklisted.items() if name != node.name for one in addresses}
        entries = [one for one in self._blocklisted.get(node.name, ()) if one not in {*others, *keep}]
        if self._config.ceph is not None and entries:
            self._config.ceph.remove_from_blocklist(entries)

    def _resume(self, node: Node, waiting: Sequence[int], now: float) -> None:
        """Restart the VMs that a returned node has lost."""
        domains = ssh.domains(node.name)
        if domains is None:
            return
        left, unnoticed = [], False
        for number in dict.fromkeys(waiting):
            try:
                item = ElementTree.fromstring(self._oned.call("one.vm.info", number, False))
                progress = vms.progress(item, node, domains, number in self._resumed)
                unnoticed |= progress is Progress.UNNOTICED
                if progress is Progress.DOWN:
                    progress = self._restart(node, number, item, now)
                if progress is not Progress.SETTLED:
                    left.append(number)
            except CallError as error:
                if not error.refused:
                    raise
                log(f"VM {number} stays off on {node.name}: {error.failure.detail}", ERROR)
        if left != list(waiting):
            self._mark_on(node, left)
        if unnoticed:
            # The node's probes died with it, and OpenNebula would take minutes to notice.
            self._force_probe(node, now)

    def _restart(self, node: Node, number: int, item: ElementTree.Element, now: float) -> Progress:
        """Restart a VM on its own node if an attempt is due. Waiting for storage or a writer uses up no attempt."""
        attempts = self._resumed.get(number, [])
        if (attempts and now - attempts[-1] < RESUME_S) or not self._has_storage(node):
            return Progress.DOWN
        if len(attempts) >= MAX_RESUMES:
            log(f"VM {number} did not start on {node.name}: see onevm show {number}", ERROR)
            return Progress.SETTLED
        if self._blocker(node, ON, number, parse_own_images(item)):
            return Progress.DOWN
        vms.resume(self._oned, number, item, node)
        self._resumed[number] = [*attempts, now]
        return Progress.STARTING

    def _mark_on(self, node: Node, waiting: Sequence[int]) -> None:
        """Mark a node ON. If it already responds, its next outage is a new failure and not its boot."""
        self.mark(node.id, ON, *waiting)
        if node.name not in self._unresponsive:
            self._back |= {node.name}

    def mark(self, host: int, value: str, *more: object) -> None:
        """Store a host's fencing state in the zone, where the next leader finds it."""
        self._marked = True
        self._oned.update_host(host, {FENCE_ATTRIBUTE: " ".join([value, *map(str, more)])})

    def is_off(self, name: str) -> int:
        """Accept an operator's confirmation that a node is powered off."""
        pool = self._oned.call("one.hostpool.info")
        hosts = {host.name: host for host in parse_hosts(pool)}
        if name not in hosts or name in find_reachable(self._config.addresses):
            why = "it responds to pings" if name in hosts else f"it is not one of the zone's hosts ({', '.join(hosts)})"
            print(f"{name} was not marked as off: {why}", file=sys.stderr)
            return 1
        self.build_state(pool, 0)
        self.mark(hosts[name].id, OFF, *self._blocklisted.get(name, ()), *self._waiting.get(name, ()))
        print(f"{name} is marked as off: its VMs will restart on other nodes.")
        return 0


def main(arguments: list[str]) -> int:
    """Run the front-end's service, the node's guard or a subcommand."""
    if arguments[:1] == ["reaches"]:
        return 0 if find_reachable({"it": arguments[1]}) else 1
    path = os.environ.get("VM_FAILOVER_CONFIG", CONFIG)
    if arguments[:1] == ["guard"]:
        guard.main(path, stopped=arguments[1:] == ["stopped"])
        return 0
    config = Config.read(path)
    try:
        service = HaManager(config, read_session(os.environ.get("VM_FAILOVER_AUTH", AUTH)))
        if arguments[:1] == ["is-off"]:
            return service.is_off(arguments[1])
    except (CredentialsError, CallError) as error:
        log(str(error), ERROR)
        return 1
    service.run()
    return 0
