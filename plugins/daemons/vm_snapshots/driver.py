# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The snapshot actions of the KVM driver, which run on the leader (`one_vmm_exec --local`).

The arguments are the domain, the snapshot, the VM's ID and its node. oned's message comes on stdin, in base64.
"""

from __future__ import annotations

import base64
import os
import secrets
import shlex
import subprocess
import sys
from collections.abc import Collection
from xml.etree.ElementTree import Element, fromstring, tostring

from ...module_utils._api.client import CallError, Client, CredentialsError, read_session
from ...module_utils._opennebula.node_scripts import read_node_scripts
from ...module_utils._opennebula.patch_table import is_switched_off
from ...module_utils._system.ssh_command import ssh_command
from ..lib.disks.rbd import DiskError
from ..lib.disks.snapshot_quota import count_usage, find_room, uses_ceph, write_query
from . import rules

NODE_PROGRAM = "/usr/local/lib/nebula-ha/vm-snapshots/node"
DATASTORES = "/var/lib/one/datastores"
# The defaults of OpenNebula's own drivers.
ENDPOINT, AUTH_FILE = "http://localhost:2633/RPC2", "/var/lib/one/.one/one_auth"
PATCHES = {"create": "snapshot_pause", "revert": "disk_switch"}


def ask(method: str, *arguments: int | str) -> Element:
    """Read an object or a pool from oned."""
    client = Client(os.environ.get("ONE_XMLRPC", ENDPOINT), read_session(AUTH_FILE), timeout=60)
    return fromstring(client.call(method, *arguments))


def run_on(host: str, command: list[str], stdin: str) -> str:
    """Return the output of a command on a node. The HA manager recognizes a driver's work by the shell `bash -s`."""
    end = secrets.token_hex(16)
    script = f"{shlex.join(command)} <<'{end}'\n{stdin}\n{end}\n"
    ssh = ssh_command(host, "bash -s")
    return subprocess.run(ssh, input=script, stdout=subprocess.PIPE, encoding="utf-8", check=True).stdout


def check_quotas(vm: Element, keys: Collection[str]) -> None:
    """Apply these quotas of the VM's owner and group. oneadmin and its group have none."""
    for kind, key in (("user", "UID"), ("group", "GID")):
        number = int(vm.findtext(key, ""))
        if number and (rooms := find_room(account := ask(f"one.{kind}.info", number), keys)):
            found, extended = ask("one.system.sqlquery", write_query({kind: number})), True
            pool = ask("one.vmpool.infoset", ",".join(one.text or "" for one in found.iter("N")), extended)
            rules.check_quota(vm, account, pool, rooms)


def perform(message: str, arguments: list[str]) -> str:
    """Carry out the action that oned has noted in the snapshot, and return the result for oned."""
    vm, host = fromstring(message).findall("VM")[0], arguments[-1]
    number, snapshot = int(vm.findtext("ID", "")), rules.find_active(vm)
    action = snapshot.findtext("ACTION", "").lower()
    if not uses_ceph(vm, snapshot):
        return run_on(host, [f"{read_node_scripts()}/vmm/kvm/snapshot_{action}", *arguments], message)
    if action in PATCHES and is_switched_off(PATCHES[action]):
        raise DiskError(f"Cannot {action} a snapshot on Ceph while one_workarounds_off lists {PATCHES[action]}.")
    if action == "create":
        rules.check_disks(vm)
        check_quotas(vm, count_usage([vm]))
    directory = f"{DATASTORES}/{vm.findtext(f'{rules.HISTORY}/DS_ID')}/{number}"
    output = run_on(host, [NODE_PROGRAM, action, directory], tostring(vm).decode())
    if action != "revert":
        return output
    # A rollback can take minutes. Whoever has ended the operation meanwhile may start the VM on another node.
    if not rules.is_unchanged(vm, ask("one.vm.info", number)):
        raise DiskError("The disks are reverted, but the operation was ended before the VM could boot.")
    return run_on(host, [NODE_PROGRAM, "boot", directory], output)


def main(arguments: list[str]) -> int:
    """Run one action. oned shows stderr as the VM's error."""
    try:
        sys.stdout.write(perform(base64.b64decode(sys.stdin.read()).decode(errors="replace"), arguments))
    except subprocess.CalledProcessError as error:
        return error.returncode
    except (DiskError, CallError, CredentialsError, OSError) as error:
        sys.stderr.write(f"{error}\n")
        return 1
    return 0
