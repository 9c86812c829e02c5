# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The operator's commands on a front-end. Each returns its exit status."""

from __future__ import annotations

import sys
import time
from pathlib import Path

from ...module_utils.zone.client import CallError, Client
from . import hosts, leader, pause
from .agents import Agents
from .config import Config
from .monitor import responds
from .shutdown import Shutdown
from .shutdown_plan import may_run
from .vms import read_all

# Exit statuses: the command changed nothing because it cannot work here; a shutdown left VMs running.
REFUSED, INCOMPLETE = 2, 3
ENABLED_UNIT = Path("/etc/systemd/system/multi-user.target.wants/nebula-vm-failover.service")
DISARM_S = 60.0
DISARM_POLL_S = 0.5


def is_off(config: Config, oned: Client, name: str) -> int:
    """Accept an operator's confirmation that a node is powered off."""
    pool = hosts.HostPool.read(oned)
    nodes = {node.name: node for node in pool.nodes}
    if name not in nodes or (name in config.addresses and responds(config.addresses[name], config.agent_port, False)):
        why = "it responds" if name in nodes else f"it is not one of the zone's hosts ({', '.join(nodes)})"
        print(f"{name} was not marked as off: {why}", file=sys.stderr)
        return 1
    hosts.mark_off(oned, nodes[name], pool)
    print(f"{name} is marked as off: its VMs will restart on other nodes.")
    return 0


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
    elif seconds is not None:
        leader.retry(config, oned, lambda: pause.set_timed_pause(oned, seconds))
        print(f"HA is now paused for {seconds} s: no node is fenced and no VM is restarted.", flush=True)
    else:
        leader.retry(config, oned, lambda: pause.set_pause(oned, pause.OPERATOR))
        print("HA is now paused: no node is fenced and no VM is restarted.", flush=True)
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
            print(f"VMs that would be powered off: {sum(map(may_run, read_all(oned)))}.")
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
    agents, deadline = Agents(config), time.monotonic() + DISARM_S
    unconfirmed, armed = set(config.addresses), set()
    while True:
        for name, report in agents.query_all(sorted(unconfirmed)).items():
            if report.lease or report.watchdog_timeout:
                armed.add(name)
            else:
                unconfirmed.remove(name)
        armed &= unconfirmed
        if not armed or time.monotonic() >= deadline:
            break
        time.sleep(DISARM_POLL_S)
    if unconfirmed and not config.watchdog:
        unconfirmed &= {*armed, *leader.retry(config, oned, lambda: hosts.HostPool.read(oned)).leases}
    for name in sorted(unconfirmed):
        why = f"is still armed after {DISARM_S:.0f} s" if name in armed else "may be armed: its agent does not respond"
        print(f"The watchdog of {name} {why}. Run there: journalctl -u nebula-vm-agent", file=sys.stderr)
    return not armed
