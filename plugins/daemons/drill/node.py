# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep users' VMs off the node that the drill fences, and return it to service."""

from __future__ import annotations

import json
import socket
import time
from xml.etree.ElementTree import Element

from ...module_utils._api.client import ENABLE, MERGE, CallError
from ...module_utils._api.model import template_text
from ...module_utils._health.vm_protection import PROTECTED
from ...module_utils._placement.reservations import CLOSED_ATTRIBUTE
from ...module_utils._placement.vm_pool import ACTIVE
from ..lib.attributes import FENCE_ATTRIBUTE
from ..lib.cloud.config import ZoneConfig
from ..lib.cloud.guest import ATTRIBUTE, Guest
from ..lib.cloud.model import number
from ..lib.cloud.system import CloudError, Command, run
from ..lib.cloud.zone import Zone, wait_for

HOST_MONITORED, HOST_DISABLED = 2, 4
SSH_PORT = 22
# For the node's probe, and for the HA manager to see the test VM.
SETTLE_S = 90


def _find_host(zone: Zone, name: str) -> Element:
    found = [host for host in zone.read("one.hostpool.info") if host.findtext("NAME") == name]
    if not found:
        raise CloudError(f"The zone has no host {name}")
    return zone.read("one.host.info", number(found[0], "ID"))


def reserve(config: ZoneConfig, name: str) -> None:
    """Reserve all CPUs of a node, so that the scheduler avoids it. ATTRIBUTE keeps the old value."""
    zone = Zone.of_leader(config)
    host = _find_host(zone, name)
    # The reservation of a node that the HA manager has closed is not the operator's, and must not be restored.
    if number(host, "STATE") != HOST_MONITORED or host.findtext(f"TEMPLATE/{CLOSED_ATTRIBUTE}"):
        raise CloudError(f"{name} is not in service; choose another node with drill_node")
    saved = host.findtext(f"TEMPLATE/{ATTRIBUTE}") or f"RESERVED_CPU={host.findtext('TEMPLATE/RESERVED_CPU', '')}"
    zone.call("one.host.update", number(host, "ID"), template_text({ATTRIBUTE: saved, "RESERVED_CPU": "100%"}), MERGE)


def release(config: ZoneConfig) -> None:
    """Undo `reserve` and the evacuation's disabling, on whichever node has the attribute."""
    zone = Zone.of_leader(config)
    for listed in zone.read("one.hostpool.info"):
        host = zone.read("one.host.info", number(listed, "ID"))
        if saved := host.findtext(f"TEMPLATE/{ATTRIBUTE}"):
            if number(host, "STATE") == HOST_DISABLED:
                zone.call("one.host.status", number(host, "ID"), ENABLE)
            attributes = {ATTRIBUTE: "", "RESERVED_CPU": saved.partition("=")[2]}
            zone.call("one.host.update", number(host, "ID"), template_text(attributes), MERGE)


def place_guest(config: ZoneConfig, name: str) -> None:
    """Start the test VM on the evacuated node. Fail unless it is alone there and the HA manager would restart it."""
    zone = Zone.of_leader(config)
    if not (found := _find_host(zone, name)).findtext(f"TEMPLATE/{ATTRIBUTE}"):
        raise CloudError(f"The evacuation of {name} took so long that it was returned to service. Raise drill_wait_s")
    host = number(found, "ID")
    zone.call("one.host.status", host, ENABLE)
    wait_for(
        lambda: number(zone.read("one.host.info", host), "STATE") == HOST_MONITORED, f"the probe of {name}", SETTLE_S
    )
    guest, reasons = Guest(config).create(host), [""]

    def is_protected() -> bool:
        status = json.loads(run(Command(["nebula-vm-failover", "status", "--json"], as_oneadmin=True)))
        own = [vm for vm in status["vms"] if vm["id"] == guest.id]
        reasons.extend(vm["reason"] for vm in own)
        return any(vm["state"] == PROTECTED for vm in own)

    try:
        wait_for(is_protected, "the HA manager", SETTLE_S)
    except CloudError as error:
        raise CloudError(f"The test VM is not protected: {f'it {reasons[-1]}' if reasons[-1] else error}") from None
    if others := [str(vm) for vm in zone.vms() if vm.node == name and vm.state == ACTIVE and vm.id != guest.id]:
        raise CloudError(f"{name} was not fenced, because it runs {', '.join(others)}")


def await_failover(config: ZoneConfig, name: str, timeout: float) -> float:
    """Return the time from the node's last response until the test VM runs on another node."""
    guest = Guest(config)
    vm, responded = guest.find(), [time.monotonic()]
    if vm is None:
        raise CloudError("The test VM is gone")

    def is_cut_off() -> bool:
        try:
            socket.create_connection((name, SSH_PORT), 2).close()
        except OSError:
            return True
        responded.append(time.monotonic())
        return False

    def has_moved() -> bool:
        try:
            found = Zone.of_leader(config).vm(vm.id)
        except CallError:
            return False
        return found.is_running and found.node != name

    wait_for(is_cut_off, f"the fault on {name}", SETTLE_S)
    wait_for(has_moved, "the test VM to run on another node (on the leader: journalctl -u nebula-vm-failover)", timeout)
    return time.monotonic() - responded[-1]


def await_service(config: ZoneConfig, name: str, timeout: float) -> None:
    """Wait until a node is monitored and no longer fenced."""

    def serves() -> bool:
        host = _find_host(Zone.of_leader(config), name)
        return number(host, "STATE") == HOST_MONITORED and not host.findtext(f"TEMPLATE/{FENCE_ATTRIBUTE}")

    wait_for(serves, f"{name} to return to service", timeout)
