# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that the nodes bind their VMs to the leased addresses and serve them, and that security groups apply."""

from __future__ import annotations

import json
import time
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace

from ..._network import vm_filter
from ..._network.vm_security_groups import DRIVER
from .. import probes
from ..cloud_view import Checks, Problem, View
from ..problems import ADVICE, RUN, WARNING, YOU, listed, row

# The leader calls every minute.
STALE_S = 600
RESTART_S = 1.0
KINDS = {
    "vm_filter_down": row(WARNING, RUN, "VMs can spoof addresses", "On {name}: nebula-vm-filter load"),
    "vm_disconnected": row(
        WARNING, YOU, "VMs have lost their network", "Migrate them: onevm migrate --live {vms} OTHER_NODE"
    ),
    "vm_unfiltered": row(
        ADVICE,
        YOU,
        "VMs without a spoofing filter",
        "Migrate each VM, or power it off and resume it. The drivers dummy and ovswitch get no filter.",
    ),
    "vm_filter_stale": row(
        ADVICE, YOU, "VM filter not updated", "On the leader: systemctl status nebula-vm-filter-sync"
    ),
    "vm_dhcp_down": row(
        WARNING,
        RUN,
        "no DHCP for VMs",
        "Run nebula.ha.site. If the problem stays, run on {name}: journalctl -u 'nebula-dhcp@*'",
    ),
    "vm_wrong_address": row(
        ADVICE, YOU, "VM sends from a wrong address", "Correct the address in the guest, or see vm_filter_exempt_vms."
    ),
    "vm_security_groups_ineffective": row(
        ADVICE,
        YOU,
        "security groups have no effect",
        "If the driver ignores them, give the network VN_MAD fw. Then detach the NIC (onevm nic-detach), and attach "
        "it with the same address (onevm nic-attach --ip) and groups (onevm sg-attach).",
        "If one group admits everything, as default (0) does, detach it (onevm sg-detach).",
    ),
}


def probe_filter(_options: probes.Options) -> probes.ProbeValues | None:
    """Check that the rules are loaded, and list the VMs for which no hook has run."""
    if not vm_filter.is_enabled():
        return None
    if "drop" not in probes.output("nft", "list", "chain", "bridge", vm_filter.TABLE, "any_nic"):
        raise probes.ProbeError("its rules were flushed")
    if (failure := vm_filter.STATE / vm_filter.GROUPS_FAILURE).exists():
        raise probes.ProbeError("its security groups may be lost: " + failure.read_text().partition("\n")[0])
    report = vm_filter.STATE / vm_filter.REPORT
    to_bind = vm_filter.list_connected_vms() if vm_filter.read_mode() == vm_filter.LEASES else ()
    return {
        "unfiltered": [vm for vm in to_bind if not vm_filter.locate_record(vm).exists()],
        "disconnected": _list_disconnected_vms(),
        "drops": json.loads(report.read_text()) if report.exists() else {},
        "stale": report.exists() and time.time() - report.stat().st_mtime > STALE_S,
        "dhcp_failure": _find_dhcp_failure(),
    }


def _list_disconnected_vms() -> list[int]:
    """Return the VMs with a tap device that has left its bridge. The records omit the NICs that never had one."""
    bridged = set()
    for vm in vm_filter.list_connected_vms():
        with suppress(FileNotFoundError):
            bridged |= set(json.loads(vm_filter.locate_record(vm).read_text()))
    links = json.loads(probes.output("ip", "-json", "link", "show", "up")) if bridged else ()
    taps = (link["ifname"] for link in links if link.get("ifname") in bridged and "master" not in link)
    return sorted({int(tap.split("-")[1]) for tap in taps})


def _find_dhcp_failure() -> str:
    failure = vm_filter.STATE / vm_filter.DHCP_FAILURE
    if failure.exists():
        return failure.read_text().partition("\n")[0]
    # A server restarts whenever a VM comes or leaves.
    deadline = time.monotonic() + RESTART_S
    while units := [vm_filter.DHCP_UNIT.format(number) for number in vm_filter.list_dhcp_servers()]:
        down = [f"{unit} is {state}" for unit, state in probes.units(units).items() if state != "active"]
        if not down or time.monotonic() >= deadline:
            return ", ".join(down)
        time.sleep(RESTART_S / 4)
    return ""


def filters(view: View) -> Iterator[Problem]:
    """Report nodes whose rules are missing, and VMs that have none."""
    for node in view.of("nodes"):
        if (why := node.failed("vm_filter")) is not None:
            yield view.problem("vm_filter_down", node, "nodes", f"The VM filter of {node.name} is not loaded: {why}.")
        elif vms := node.value("vm_filter", "unfiltered"):
            message = f"{node.name} does not filter the VMs with these IDs: {listed([str(vm) for vm in vms])}."
            yield view.problem("vm_unfiltered", node, "nodes", message)


def ports(view: View) -> Iterator[Problem]:
    """Report VMs whose bridge has lost their ports. A migration also restores their VLAN tags and tunnels."""
    for node in view.of("nodes"):
        if vms := [str(vm) for vm in node.value("vm_filter", "disconnected", ())]:
            message = (
                f"The VMs with these IDs are no longer connected to their bridge on {node.name}, as after an ifdown: "
                f"{listed(vms)}."
            )
            yield view.problem("vm_disconnected", node, "nodes", message, vms=",".join(vms))


def services(view: View) -> Iterator[Problem]:
    """Report failed DHCP servers, nodes that the leader does not update, and VMs with wrong addresses."""
    for node in view.of("nodes"):
        if why := node.value("vm_filter", "dhcp_failure"):
            yield view.problem("vm_dhcp_down", node, "nodes", f"{node.name} does not answer its VMs' DHCP: {why}.")
        if node.value("vm_filter", "stale"):
            message = f"The leader has not told {node.name} of new networks and routers for {STALE_S // 60} minutes."
            yield view.problem("vm_filter_stale", node, "nodes", message)
        elif drops := node.value("vm_filter", "drops"):
            message = " ".join(f"VM {vm} on {node.name}: {text}" for vm, text in drops.items())
            yield view.problem("vm_wrong_address", node, "nodes", message)


def security_groups(view: View) -> Iterator[Problem]:
    """Report each VM whose security groups have no effect. The HA manager's status has read the VMs."""
    leader = view.by_name.get(view.leader or "")
    status = leader.value("protection", "status") if leader else None
    for item in (status or {}).get("ineffective_groups", ()):
        ignored = [nic for nic, cause in item["nics"] if cause == DRIVER]
        nics = listed(ignored or [nic for nic, _cause in item["nics"]])
        why = "the network driver ignores them" if ignored else "one of them admits everything"
        message = f"The security groups of VM {item['vm']} have no effect on NIC {nics}: {why}."
        problem = view.problem("vm_security_groups_ineffective", None, "nodes", message, int(not ignored))
        yield replace(problem, vm=item["vm"])


CHECKS = Checks(
    KINDS,
    problems=(filters, ports, services, security_groups),
    probes=(probes.Probe("vm_filter", probe_filter, of="node"),),
)
