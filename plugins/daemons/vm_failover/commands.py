# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The operator's commands on a front-end. Each returns its exit status."""

from __future__ import annotations

import sys
from collections.abc import Sequence
from pathlib import Path

from ...module_utils._api.client import CallError, Client
from ...module_utils._placement.scheduler import ACTIVE, Guest
from ...module_utils._punctuation import make_printable
from ..lib import ssh
from ..lib.attributes import OPERATOR, TIMED
from ..lib.refusals import logging_refusal
from . import hosts, pause, status
from .account import Account
from .act.network_drivers import run_job
from .act.shutdown import Shutdown
from .act.vm_steps import MAX_REJECTIONS, VmSteps
from .config import Config
from .decide.desired import MIGRATING, is_up
from .decide.networks import NetworkJob, last_record
from .decide.records import (
    RECOUNT_OFFLINE,
    can_recount,
    describe_record,
    find_manual_remedy,
    is_misrecorded,
    is_stale,
    list_misallocated,
    plan_correction,
)
from .decide.shutdown_plan import may_run
from .decide.state import ClusterState
from .env import env
from .observe import leader, vms
from .observe.agents import Agents
from .observe.monitor import responds

# Exit statuses: the command changed nothing because it cannot work here; a shutdown left VMs running.
REFUSED, INCOMPLETE = 2, 3
ENABLED_UNIT = Path("/etc/systemd/system/multi-user.target.wants/nebula-vm-failover.service")
DISARM_S = 60.0
DISARM_POLL_S = 0.5
# Long enough for OpenNebula's monitoring to find a suspended VM running.
CORRECTION_S = 300.0
CORRECTION_POLL_S = 2.0


def is_off(config: Config, oned: Client, name: str) -> int:
    """Accept an operator's confirmation that a node is powered off."""
    pool = hosts.HostPool.read(oned)
    nodes = {node.name: node for node in pool.nodes}
    if name not in nodes or (name in config.addresses and responds(config.addresses[name], config.agent_port, False)):
        why = "it responds" if name in nodes else f"it is not one of the zone's hosts ({', '.join(nodes)})"
        return _fail(f"{name} was not marked as off: {why}")
    hosts.mark_off(oned, nodes[name], pool)
    print(f"{name} is marked as off: its VMs will restart on other nodes.")
    return 0


def correct(config: Config, oned: Client, vm: int, keep: str | None) -> int:
    """Correct a VM's record and allocations as the manager does in `act` mode, and wait until they are true."""
    leader.follow(config, oned)
    steps, deadline = VmSteps(oned, Account(oned), Agents(config)), env().now() + CORRECTION_S
    problem, rejections = "", list[str]()
    while env().now() < deadline and len(rejections) < MAX_REJECTIONS:
        state = status.read_state(config, oned)
        guest = next((one for one in (*state.guests, *state.detached) if one.id == vm), None) or vms.read_any(oned, vm)
        if guest is None:
            return _fail(f"VM {vm} does not exist, or has never had a node.")
        copies, wrong = [node.name for node in state.find_copies(guest)], is_misrecorded(guest, state)
        if keep and keep not in copies:
            return _fail(f"{guest} does not run on {keep}, or that node is fenced or its agent does not respond.")
        if wrong and keep and len(copies) > 1 and not is_stale(guest, state.nodes_by_name[keep], state):
            if error := _destroy(guest, [name for name in copies if name != keep]):
                return _fail(error)
        elif wrong and (remedy := find_manual_remedy(guest, state)):
            return _fail(f"{guest} {describe_record(guest, state)}. {remedy}")
        counts = (step for step in list_misallocated(state) if step.guest == guest)
        step = plan_correction(guest, state) if wrong else next(counts, None)
        if step and not wrong and not can_recount(guest):
            return _fail(f"{step.message}. {RECOUNT_OFFLINE}")
        if not wrong and step is None and guest.is_in_operation:
            problem = f"It is in the state {guest.lcm.name}"
        elif wrong or step:
            problem = f"It {describe_record(guest, state)}" if wrong or not step else step.message
        else:
            return _confirm(guest, state)
        with logging_refusal("OpenNebula rejects that", rejections.append) as refused:
            if step and steps.is_due(step, guest) and steps.execute(step, guest, fenced=False):
                print(make_printable(step.message), flush=True)
        problem = rejections[-1] if refused else problem
        env().sleep(CORRECTION_POLL_S)
    return _fail(f"The record of VM {vm} is not corrected. {problem}")


def _fail(message: str) -> int:
    print(make_printable(message), file=sys.stderr)
    return 1


def _destroy(guest: Guest, names: Sequence[str]) -> str:
    """Destroy a VM's copies on some nodes. Return the first error, if any."""
    for name in names:
        done = env().ssh.run(name, f"{ssh.VIRSH} destroy one-{guest.id}", ssh.DESTROY_TIMEOUT_S)
        if (left := env().ssh.domains(name)) is None or f"one-{guest.id}" in left:
            return f"The copy of {guest} on {name} cannot be destroyed: {done.stderr.strip() if done else 'timeout'}"
        print(f"Destroyed the copy on {name}. Check the guest's file systems.", flush=True)
    return ""


def _confirm(guest: Guest, state: ClusterState) -> int:
    if not state.find_copies(guest) and state.unaccounted:
        return _fail(f"{guest} may be running on {', '.join(state.unaccounted)}, whose agent does not respond.")
    where = " and ".join(node.name for node in state.find_copies(guest)) or "no node"
    print(make_printable(f"{guest} runs on {where}, and no record contradicts that."))
    return 0


def finish_networks(config: Config, oned: Client, numbers: Sequence[int]) -> int:
    """Apply the network of VMs where they run, and remove it from the other nodes that list them as unfinished."""
    leader.follow(config, oned)
    errors = [error for number in numbers for error in _finish_network(oned, number)]
    return max(map(_fail, errors), default=0)


def _finish_network(oned: Client, vm: int) -> list[str]:
    pool, guest = hosts.HostPool.read(oned), vms.read(oned, vm)
    active = guest is not None and guest.vm_state == ACTIVE
    if guest and active and not is_up(guest):
        hint = f" If its migration has arrived on the target, run: onevm recover --success {vm}"
        return [f"VM {vm} is in an operation. Repeat this once it is RUNNING.{hint * (guest.state == MIGRATING)}"]
    own = next((node.name for node in pool.nodes if guest and active and node.id == guest.node), "")
    others = tuple(name for name, listed in pool.unfinished.items() if vm in listed and name != own)
    if not own and not others:
        return [f"VM {vm} is not running."]
    errors = run_job(oned, NetworkJob(vm, others, own, bool(own), last_record(guest)))
    if not errors:
        return [f"VM {vm} has been started or moved meanwhile. Repeat this command."]
    pool = hosts.HostPool.read(oned)
    for node in (node for node in pool.nodes if node.name in errors):
        listed = pool.unfinished.get(node.name, frozenset())
        if bool(errors[node.name]) != (vm in listed):
            hosts.list_unfinished(oned, node, listed ^ {vm})
        if not errors[node.name]:
            print(f"Finished the network of VM {vm} on {node.name}.")
    return [f"The network of VM {vm} on {name} is unfinished: {error}" for name, error in errors.items() if error]


def pause_ha(config: Config, oned: Client, dry_run: bool, seconds: int | None = None) -> int:
    """Pause HA for some seconds or until an operator resumes it, and wait until no watchdog is armed."""
    if not _has_manager(config):
        return REFUSED
    leader.follow(config, oned)
    current = leader.retry(config, oned, lambda: pause.read_pause(oned))
    if current and not pause.is_timed(current) and (seconds is not None or not pause.is_shutdown(current)):
        print("HA is already paused.")
    elif dry_run:
        print("HA would be paused.")
    else:
        reason, duration = (OPERATOR, "") if seconds is None else (TIMED, f" for {seconds} s")
        leader.retry(config, oned, lambda: pause.set_pause(oned, reason, seconds=seconds or 0))
        print(f"HA is now paused{duration}: no node is fenced and no VM is restarted.", flush=True)
    return 0 if dry_run or _await_disarming(config, oned) else 1


def resume_ha(config: Config, oned: Client, dry_run: bool, only_timed: bool = False) -> int:
    """End any pause, or only a timed one."""
    leader.follow(config, oned)
    current = leader.retry(config, oned, lambda: pause.read_pause(oned))
    if not current:
        print("HA is already active.")
    elif only_timed and not pause.is_timed(current):
        print("HA stays paused, because the pause is not a timed one.")
    elif dry_run:
        print("HA would be resumed.")
    else:
        leader.retry(config, oned, lambda: pause.set_pause(oned, ""))
        print("HA is now active.")
    return 0


def shut_down(config: Config, oned: Client, timeout: float, dry_run: bool) -> int:
    """Power off all VMs, so that the hosts can be powered off."""
    if not _has_manager(config):
        return REFUSED
    leader.follow(config, oned)
    try:
        if dry_run:
            print(f"VMs that would be powered off: {sum(map(may_run, vms.read_all(oned)))}.")
            return 0
        left = Shutdown(config, oned, timeout).run()
        lasts = not pause.is_shutdown(leader.retry(config, oned, lambda: pause.read_pause(oned)))
    except CallError as error:
        print(f"VMs may still be running, because the zone is unavailable: {error}", file=sys.stderr)
        return INCOMPLETE
    if left:
        print(f"These VMs may still be running: {', '.join(map(str, left))}.", file=sys.stderr)
    when = "An operator paused HA, so the VMs return only" if lasts else "The VMs return with the front-ends, or"
    print(f"The hosts can be powered off. {when} after: nebula-vm-failover resume")
    return INCOMPLETE if left else 0


def _has_manager(config: Config) -> bool:
    """Check for the manager's service, because the program and its configuration outlive the mode `ignore`."""
    if Path(config.waits).parent.is_dir() or ENABLED_UNIT.exists():
        return True
    print("This host has no HA manager. Run this on a front-end, with vm_failover_mode act or report.", file=sys.stderr)
    return False


def _await_disarming(config: Config, oned: Client) -> bool:
    """Wait until the agents have released their leases and devices. Return whether all that respond have."""
    agents, deadline = Agents(config), env().now() + DISARM_S
    unconfirmed, armed = set(config.addresses), set()
    while True:
        for name, report in agents.query_all(sorted(unconfirmed)).items():
            if report.lease or report.watchdog_timeout:
                armed.add(name)
            else:
                unconfirmed.remove(name)
        armed &= unconfirmed
        if not armed or env().now() >= deadline:
            break
        env().sleep(DISARM_POLL_S)
    if unconfirmed and not config.watchdog:
        unconfirmed &= {*armed, *leader.retry(config, oned, lambda: hosts.HostPool.read(oned)).leases}
    for name in sorted(unconfirmed):
        why = f"is still armed after {DISARM_S:.0f} s" if name in armed else "may be armed: its agent does not respond"
        print(f"The watchdog of {name} {why}. Run there: journalctl -u nebula-vm-agent", file=sys.stderr)
    return not armed
