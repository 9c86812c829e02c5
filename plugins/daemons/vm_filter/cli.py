# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The command nebula-vm-filter, which the network drivers' hooks, the leader and the systemd unit run as root."""

from __future__ import annotations

import argparse
import base64
import fcntl
import json
import re
import sys
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, nullcontext
from dataclasses import asdict, replace
from pathlib import Path
from xml.etree import ElementTree

from ...module_utils._network import vm_filter
from ...module_utils._network.vm_networks import Hosts, describe_interfaces
from ...module_utils._system.mounts import find_nfs_servers
from ..lib.files import write_json
from ..lib.process import ANY_STATUS
from . import dhcp, dhcp_servers, drops, early_groups, saved_groups
from .commands import run, run_script
from .nics import Nic, find_vm, merge_nics, read_nics
from .rules import FAMILIES, WRONG, Config, render, render_deletion
from .zone import Zone

MOUNTS = Path("/proc/mounts")
# This outlasts a reboot, after which VMs may start before the leader calls.
ZONE = Path("/var/lib/nebula-vm-filter/zone.json")


def read_state(path: Path) -> dict[str, Nic]:
    """Return the recorded NICs of one VM."""
    return {tap: Nic(**nic) for tap, nic in json.loads(path.read_text()).items()} if path.exists() else {}


def record(vm: ElementTree.Element, cleaning: bool) -> None:
    """Record a VM's NICs, or forget a VM that has left. The driver also cleans after it has detached a NIC or alias."""
    number = int(vm.findtext("ID", ""))
    path = vm_filter.locate_record(number)
    if cleaning and number not in vm_filter.list_connected_vms():
        path.unlink(missing_ok=True)
    elif path.exists() or not cleaning:
        nics = merge_nics(read_state(path), read_nics(vm, detaching=cleaning))
        write_json(path, {tap: asdict(nic) for tap, nic in nics.items()})


def read_zone() -> Zone:
    """Return what the leader has last sent. A file that a power failure has damaged must not keep VMs from starting."""
    try:
        return Zone.parse(json.loads(ZONE.read_text()))
    except (FileNotFoundError, ValueError):
        return Zone()


def plan(zone: Zone) -> tuple[Config, dict[str, Nic], list[dhcp.Lease], set[str] | None]:
    """Return the node's settings, the NICs to bind, the leases to serve, and the exempt NICs if all are known."""
    config = Config(**json.loads(vm_filter.CONFIG.read_text()))
    config = replace(config, storage=[*config.storage, *find_nfs_servers(MOUNTS.read_text(errors="replace"))])
    nics = {tap: nic for path in vm_filter.STATE.glob("*.json") for tap, nic in read_state(path).items()}
    networks = {**(zone.taps or {}), **{tap: nic.network for tap, nic in nics.items()}}
    detached = {tap for tap, nic in nics.items() if nic.detached}
    exempt = {
        tap
        for tap, network in networks.items()
        if not network or config.exempts(tap, network) or (tap not in detached and zone.exempts(tap, network))
    }
    bound = nics if config.mode == vm_filter.LEASES else {}
    filtered = {tap: zone.extend(tap, nic) for tap, nic in bound.items() if tap not in exempt}
    return config, filtered, list(dhcp.list_leases(zone, bound)), None if zone.taps is None else exempt


def list_tables() -> list[bytes]:
    """Return the live tables without what traffic changes. A missing table is empty."""
    commands = (["nft", "--stateless", "list", "table", family, vm_filter.TABLE] for family in (*FAMILIES, "netdev"))
    tables = (run(*command, accepted=ANY_STATUS).data for command in commands)
    return [re.sub(rb"(?s)\tset wrong_.*?\n\t}", b"", table) for table in tables]


def load() -> None:
    """Replace the tables with the rules for all recorded VMs."""
    run_script(render(*plan(read_zone())))


def unload() -> None:
    """Remove all rules and DHCP servers."""
    run_script(render_deletion())
    dhcp_servers.serve([])
    early_groups.replace(early_groups.list_taps(), {})


def serve_dhcp() -> None:
    """Serve the VMs' leases. A failure stops no VM: health reports it, and the leader's next call tries again."""
    failure = vm_filter.STATE / vm_filter.DHCP_FAILURE
    try:
        node = Hosts(interfaces={"": describe_interfaces(json.loads(run("ip", "-json", "link").stdout))})
        dhcp_servers.serve(list(dhcp.adapt(plan(read_zone())[2], node)))
    except OSError as error:
        failure.write_text(str(error))
    else:
        failure.unlink(missing_ok=True)


def preserve_groups() -> bool:
    """Save the security groups' rules, or restore them. Return whether all rules may have been flushed.

    A failure stops no VM: health reports it, and the next call tries again.
    """
    failure = vm_filter.STATE / vm_filter.GROUPS_FAILURE
    try:
        flushed = saved_groups.preserve()
    except OSError as error:
        failure.write_text(str(error))
        return True
    failure.unlink(missing_ok=True)
    return flushed


def repair_flush() -> None:
    """Load all rules again after a flush that nftables.service has not made, such as an operator's `nft -f`."""
    if preserve_groups():
        load()
        serve_dhcp()


@contextmanager
def preserving_groups() -> Iterator[None]:
    """Restore flushed rules before a hook reads them, and save what the hook has changed."""
    repair_flush()
    yield
    repair_flush()


def hand_over_groups(vm: ElementTree.Element, action: str) -> None:
    """Apply the security groups of new NICs (`pre`) or of all (`hold`), until the driver has or they are gone."""
    devices = vm_filter.list_devices()
    early = {tap for tap in early_groups.list_taps() if find_vm(tap) == vm.findtext("ID")}
    if action == "pre":
        coming = {tap: rules for tap, rules in early_groups.read_rules(vm).items() if tap not in devices}
        early_groups.replace(early - devices, coming)
    elif action == "hold":
        early_groups.replace(early, early_groups.read_rules(vm))
    elif early:
        # Each of a VM's drivers runs the hook after its own NICs.
        early_groups.replace(early - devices if action == "clean" else early & early_groups.list_finished(), {})


def run_hook(action: str, mode: str, document: str) -> None:
    """Filter a VM's NICs. While isolation is off, only keep the records current."""
    enabled = mode != vm_filter.OFF
    vm = ElementTree.fromstring(base64.b64decode(document))
    if action in ("hold", "release"):
        if enabled:
            hand_over_groups(vm, action)
        return
    path = vm_filter.locate_record(int(vm.findtext("ID", "")))
    before = read_state(path)
    try:
        record(vm, cleaning=action == "clean")
    except ValueError:
        if mode == vm_filter.LEASES:
            raise
    if not enabled:
        return
    # A load takes long on a full node, and a failure of `post` would destroy a VM that `pre` has already filtered.
    if action == "pre" or read_state(path) != before:
        load()
    hand_over_groups(vm, action)
    if action != "pre":
        serve_dhcp()


def sync(zone: Zone) -> dict[str, str]:
    """Apply what the leader has sent, and return a message for each VM that sends from a wrong address."""
    repair_flush()
    known = read_zone()
    planned = plan(zone)
    messages = collect_drops(planned[1])
    changed = planned != plan(known)
    if changed:
        run_script(render(*planned))
    if zone != known:
        ZONE.parent.mkdir(mode=0o700, exist_ok=True)
        write_json(ZONE, asdict(zone))
    if changed or (vm_filter.STATE / vm_filter.DHCP_FAILURE).exists():
        serve_dhcp()
    write_json(vm_filter.STATE / vm_filter.REPORT, messages)
    return messages


def collect_drops(nics: dict[str, Nic]) -> dict[str, str]:
    """Remember the wrong addresses in a file, because each load empties the sets."""
    path = vm_filter.STATE / "drops"
    before = {tap: drops.Drop(**one) for tap, one in json.loads(path.read_text()).items()} if path.exists() else {}
    listings = [run("nft", "--json", "list", "set", "bridge", vm_filter.TABLE, name).stdout for name in WRONG if nics]
    found = drops.update(before, (one for text in listings for one in drops.parse_set(text)), nics, time.monotonic())
    write_json(path, {tap: asdict(drop) for tap, drop in found.items()})
    return drops.describe(found, nics)


def converge(enabled: bool) -> bool:
    """Load the tables, or delete them if isolation is off. Return whether that is a change."""
    before = list_tables()
    if enabled:
        preserve_groups()
        load()
        serve_dhcp()
        # Health takes the age of this file as the time without a call of the leader.
        if not (report := vm_filter.STATE / vm_filter.REPORT).exists():
            write_json(report, {})
    elif any(before):
        unload()
    return before != list_tables()


def main(arguments: Sequence[str]) -> int:
    """Run one action. A failure of `pre` keeps OpenNebula from starting the VM, if the node binds VMs to leases."""
    parser = argparse.ArgumentParser(prog="nebula-vm-filter", description="Bind the VMs' NICs to their addresses.")
    parser.add_argument("action", choices=("load", "unload", "sync", "pre", "post", "clean", "hold", "release"))
    action = parser.parse_args(arguments).action
    # Read before locking, because a leader may die while it sends.
    document = "" if action in ("load", "unload") else sys.stdin.read()
    mode = vm_filter.read_mode()
    try:
        vm_filter.STATE.mkdir(mode=0o700, exist_ok=True)
        with (vm_filter.STATE / "lock").open("w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            # It may have changed during the wait.
            mode = vm_filter.read_mode()
            enabled = mode != vm_filter.OFF
            if action == "unload":
                unload()
            elif action == "sync":
                json.dump(sync(Zone.parse(json.loads(document))) if enabled else {}, sys.stdout)
            elif action != "load":
                with preserving_groups() if enabled else nullcontext():
                    run_hook(action, mode, document)
            else:
                sys.stdout.write("changed\n" if converge(enabled) else "unchanged\n")
    except (OSError, ValueError, ElementTree.ParseError) as error:
        sys.stderr.write(f"nebula-vm-filter: {error}\n")
        return int(mode != vm_filter.HOSTS or action in ("load", "unload", "sync"))
    return 0
