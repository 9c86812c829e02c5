# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The command nebula-vm-filter, which the network drivers' hooks and the systemd unit run as root."""

from __future__ import annotations

import argparse
import base64
import fcntl
import json
import subprocess
import sys
from collections.abc import Sequence
from dataclasses import asdict, replace
from pathlib import Path
from xml.etree import ElementTree

from ...module_utils._network import vm_filter
from .nics import Nic, merge_nics, read_nics
from .rules import FAMILIES, Config, find_nfs_servers, render, render_deletion

CONFIG = Path("/etc/nebula-ha/vm-filter.json")
MOUNTS = Path("/proc/mounts")
NFT = "/usr/sbin/nft"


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
        temporary = path.with_suffix(".new")
        temporary.write_text(json.dumps({tap: asdict(nic) for tap, nic in nics.items()}))
        temporary.replace(path)


def run_script(script: str) -> None:
    """Apply an nft script."""
    done = subprocess.run([NFT, "--file", "-"], input=script, text=True, capture_output=True, check=False)
    if done.returncode:
        raise OSError(f"nft rejected the rules: {done.stderr.strip()}")


def list_tables() -> list[bytes]:
    """Return the live tables without their counters. A missing table is empty."""
    commands = ([NFT, "--stateless", "list", "table", family, vm_filter.TABLE] for family in FAMILIES)
    return [subprocess.run(command, capture_output=True, check=False).stdout for command in commands]


def load() -> None:
    """Replace the tables with the rules for all recorded VMs."""
    config = Config(**json.loads(CONFIG.read_text()))
    config = replace(config, storage=[*config.storage, *find_nfs_servers(MOUNTS.read_text(errors="replace"))])
    nics = {tap: nic for path in vm_filter.STATE.glob("*.json") for tap, nic in read_state(path).items()}
    run_script(render(config, nics))


def run_hook(action: str, enabled: bool) -> None:
    """Filter a VM's NICs. While isolation is off, only keep the records current, and refuse no VM."""
    vm = ElementTree.fromstring(base64.b64decode(sys.stdin.read()))
    path = vm_filter.locate_record(int(vm.findtext("ID", "")))
    before = read_state(path)
    try:
        record(vm, cleaning=action == "clean")
    except ValueError:
        if enabled:
            raise
    # A load takes long on a full node, and a failure of `post` would destroy a VM that `pre` has already filtered.
    if enabled and (action == "pre" or read_state(path) != before):
        load()


def converge(enabled: bool) -> bool:
    """Load the tables, or delete them if isolation is off. Return whether that is a change."""
    before = list_tables()
    if enabled:
        load()
    elif any(before):
        run_script(render_deletion())
    return before != list_tables()


def main(arguments: Sequence[str]) -> int:
    """Run one action. A failure of `pre` keeps OpenNebula from starting the VM on this node."""
    parser = argparse.ArgumentParser(prog="nebula-vm-filter", description="Bind the VMs' NICs to their addresses.")
    parser.add_argument("action", choices=("load", "unload", "pre", "post", "clean"))
    action = parser.parse_args(arguments).action
    try:
        vm_filter.STATE.mkdir(mode=0o700, exist_ok=True)
        with (vm_filter.STATE / "lock").open("w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            enabled = vm_filter.is_enabled()
            if action == "unload":
                run_script(render_deletion())
            elif action != "load":
                run_hook(action, enabled)
            else:
                sys.stdout.write("changed\n" if converge(enabled) else "unchanged\n")
    except (OSError, ValueError, ElementTree.ParseError) as error:
        sys.stderr.write(f"nebula-vm-filter: {error}\n")
        return 1
    return 0
