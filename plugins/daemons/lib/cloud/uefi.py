# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Put a restored VM's UEFI variables where its first start finds them, and later remove the unused copies."""

from __future__ import annotations

import re
import shlex
from xml.etree.ElementTree import Element

from ..journal import WARNING, log
from .config import DATASTORES, ZoneConfig
from .model import DONE, Vm, number
from .system import CloudError, remote, run
from .zone import Zone

SYSTEM_DATASTORE = 1
QCOW2_MAGIC = b"QFI\xfb"
# A store that exists is from a node that shares the directory, or from a start.
SCRIPT = """set -e
[ ! -e "$1/$2" ] || exec cat >/dev/null
mkdir -p "$(dirname "$1/$2")"
touch "$1/.restored-uefi"
cat >"$1/.variables"
sync "$1/.variables"
mv "$1/.variables" "$1/$2"
"""
# A directory in which a VM has been deployed only loses its mark.
REMOVE = """cd "$1" || exit
if ! ls | grep -qE '^(disk|deployment)[.]'; then
    rm -f -- nvram/one-*_VARS.* *_VARS.fd .*_VARS.fd .variables
    rmdir nvram
fi
rm -f .restored-uefi
rmdir --ignore-fail-on-non-empty "$1"
"""
LIST_MARKS = 'for mark in {}/*/*/.restored-uefi; do [ ! -e "$mark" ] || echo "$mark"; done'
# The STATE and LCM_STATE of VMs that have started and whose files are at rest: running, suspended and powered off.
SETTLED = ((3, 3), (5, 0), (8, 0))


def name_store(record: Element, vm: Vm, variables: bytes) -> str:
    """Return the path of the variable store within a VM's directory."""
    if record.findtext("TEMPLATE/OS/FIRMWARE", "").upper() != "UEFI":
        # OpenNebula copies an empty store there unless the file exists.
        return f"{vm.name}_VARS.fd"
    # The hook of the role kvm_node gives this copy to libvirt.
    return f"nvram/one-{vm.id}_VARS.{'qcow2' if variables.startswith(QCOW2_MAGIC) else 'fd'}"


def restore_variables(config: ZoneConfig, zone: Zone, record: Element, vm: Vm, variables: bytes) -> None:
    """Write the store to each system datastore on each node, because the scheduler has yet to choose them."""
    name = name_store(record, vm, variables)
    stores = [oid for oid, one in zone.datastores().items() if number(one, "TYPE") == SYSTEM_DATASTORE]
    errors = []
    for node in config.nodes:
        try:
            for store in stores:
                script = shlex.join(["sh", "-c", SCRIPT, "sh", f"{DATASTORES}/{store}/{vm.id}", name])
                run(remote(node, script), given=variables)
        except CloudError as error:
            errors.append(str(error))
    if errors and len(errors) == len(config.nodes):
        raise CloudError(f"The UEFI variables of VM {vm} were not restored: {errors[0]}")


def remove_unused(config: ZoneConfig, zone: Zone) -> None:
    """Remove the copies that started or terminated VMs do not use. An unreachable node keeps them until next time."""
    for node in config.nodes:
        try:
            marks = run(remote(node, LIST_MARKS.format(DATASTORES)))
            for store, oid in re.findall(r"/([0-9]+)/([0-9]+)/\.restored-uefi", marks.decode(errors="replace")):
                vm = zone.vm(int(oid))
                if vm.state == DONE or (vm.state, vm.lcm_state) in SETTLED:
                    run(remote(node, shlex.join(["sh", "-c", REMOVE, "sh", f"{DATASTORES}/{store}/{oid}"])))
        except CloudError as error:
            log(f"Unused copies of restored UEFI variables may stay on {node}: {error}", WARNING)
