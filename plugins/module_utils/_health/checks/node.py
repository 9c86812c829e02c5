# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Node checks: state in OpenNebula, libvirt, VM failover and name resolution."""

from __future__ import annotations

import os
import socket
from collections.abc import Iterator, Mapping
from dataclasses import asdict
from typing import Any
from xml.etree import ElementTree

from ..._api.client import CallError, Client, CredentialsError, endpoint_url, read_session
from ..._api.model import HostState, host_dict, parse_hosts
from ..._opennebula.host_names import (
    Node,
    Record,
    advise_deletion,
    find_duplicates,
    find_likely,
    parse_records,
    resolve_records,
)
from ..._opennebula.planned_work import MAINTENANCE_ATTRIBUTE, PAUSE_ATTRIBUTE, ZONE
from ..._punctuation import end_sentence
from .. import probes
from ..cloud_view import Checks, Problem, View
from ..model import Host
from ..problems import ADVICE, RUN, WARNING, YOU, counted, listed, row

KINDS = {
    "node_missing": row(
        WARNING,
        RUN,
        "not registered in OpenNebula",
        "Run nebula.ha.site to register the host.",
        down=True,
        after=("machine_unreachable",),
    ),
    "node_error": row(
        WARNING,
        RUN,
        "ERROR in OpenNebula",
        "Test the connection as oneadmin on the leader: ssh {host} virsh -c qemu:///system list",
        down=True,
        after=("machine_unreachable",),
    ),
    "node_unmonitored": row(
        WARNING,
        RUN,
        "not MONITORED",
        "Wait about 10 s for the first monitoring probe, then check: onehost show {id}",
        after=("machine_unreachable",),
    ),
    # The operator's choice, which nebula.ha.site keeps, must not fail that playbook.
    "node_disabled": row(ADVICE, YOU, "disabled in OpenNebula", "onehost enable {id}", after=("machine_unreachable",)),
    "hypervisor_down": row(WARNING, RUN, "libvirt unresponsive", "On {name}: systemctl restart libvirtd", down=True),
    "kvm_missing": row(
        WARNING,
        YOU,
        "cannot start VMs",
        "Enable VT-x or AMD-V (SVM) in the firmware of {name}. For the cause, run there: dmesg | grep -i kvm",
    ),
    "failover_waits": row(
        WARNING,
        YOU,
        "VM failover needs attention",
        "Follow the message. For details, run on {name}: journalctl -u nebula-vm-failover",
    ),
    "names_lost": row(WARNING, RUN, "cannot resolve node names", "Run nebula.ha.site to rewrite /etc/hosts on {name}."),
    "node_duplicate": row(WARNING, YOU, "registered twice in OpenNebula", "{remedy}"),
    "host_unknown": row(
        ADVICE, YOU, "not in the inventory", "Add the host to the group 'nodes', or remove it: onehost delete {id}"
    ),
}


# Written by the VM failover service on the leader.
FAILOVER = "/run/nebula-vm-failover/waits"
KVM_DEVICE = "/dev/kvm"


# Probes


def probe_failover(_options: probes.Options) -> probes.ProbeValues | None:
    """Read the VM failover problems that need an operator."""
    try:
        with open(FAILOVER, encoding="utf-8") as handle:
            return {"waits": handle.read().splitlines()}
    except FileNotFoundError:
        return None


def probe_libvirt(options: probes.Options) -> probes.ProbeValues:
    """Check that libvirt responds, count the running VMs, and note a lack of KVM."""
    running = len(probes.output("virsh", "--connect", options["uri"], "list", "--name").split())
    return {"running": running, "lacks_kvm": not os.path.exists(KVM_DEVICE)}


def probe_hosts(options: probes.Options) -> probes.ProbeValues:
    """Read the host pool and the zone's records of planned work from the local oned."""
    try:
        session = read_session(options["auth_file"])
        client = Client(endpoint_url(options["address"], options["port"]), session, options["timeout"])
        found, records = client.info(lambda text: (parse_hosts(text), parse_records(text)), "one.hostpool.info")
    except (CallError, CredentialsError) as error:
        raise probes.ProbeError(str(error)) from None
    resolved = resolve_records(records, options["names"])
    return {
        "hosts": [host_dict(host) for host in found],
        "records": [asdict(record) for record in resolved],
        "planned": _read_planned(client),
    }


def _read_planned(client: Client) -> dict[str, str] | None:
    try:
        zone = client.info(ElementTree.fromstring, "one.zone.info", ZONE)
    except CallError:
        # The zone's checks report that.
        return None
    attributes = {"maintenance": MAINTENANCE_ATTRIBUTE, "pause": PAUSE_ATTRIBUTE}
    return {key: zone.findtext(f"TEMPLATE/{name}", "") for key, name in attributes.items()}


def probe_names(options: probes.Options) -> probes.ProbeValues | None:
    """List the host names that this host cannot resolve."""
    lost = []
    for name in options["names"]:
        try:
            socket.getaddrinfo(name, None)
        except OSError:
            lost.append(name)
    return {"lost": lost} if options["names"] else None


# Checks


def nodes(view: View) -> Iterator[Problem]:
    """Check that each node runs libvirt and is monitored by OpenNebula."""
    hosts = read_pool(view)
    for machine in view.of("nodes"):
        why = machine.failed("libvirt")
        if why is not None:
            message = f"libvirt on {machine.name} does not respond: {why}."
            yield view.problem("hypervisor_down", machine, "nodes", message)
        if hosts is None or not machine.asked:
            continue
        host = _host_of(view, machine)
        if host is None:
            message = f"{machine.name} is not registered in OpenNebula: no VMs are scheduled on it."
            yield view.problem("node_missing", machine, "nodes", message)
            continue
        if machine.value("libvirt", "lacks_kvm") and host["vm_mad"] == "kvm":
            message = f"{machine.name} is registered with the driver kvm, but has no {KVM_DEVICE}: no VM starts on it."
            yield view.problem("kvm_missing", machine, "nodes", message)
        state = HostState[host["state"]]
        if state.failed:
            why = (str(host.get("error") or "").strip() or "no error message").rstrip(".")
            message = f"OpenNebula reports {machine.name} as {state.name}: {why}."
            yield view.problem("node_error", machine, "nodes", message, host=host["name"])
        elif not state.monitored:
            message = f"{machine.name} is {state.name} in OpenNebula: no VMs are scheduled on it."
            code = "node_disabled" if state.disabled else "node_unmonitored"
            yield view.problem(code, machine, "nodes", message, id=host["id"])


def duplicates(view: View) -> Iterator[Problem]:
    """Report nodes that are registered more than once."""
    for machine, records in _find_duplicates(view):
        if not machine.asked:
            continue
        message = (
            f"{machine.name} is registered as {' and '.join(map(str, records))}: its capacity is counted more than "
            "once, and VMs under another name than the inventory's are not protected."
        )
        yield view.problem("node_duplicate", machine, "nodes", message, remedy=advise_deletion(records))


def failover(view: View) -> Iterator[Problem]:
    """Report why VMs of a failed node have not been restarted."""
    for host in view.of("frontends"):
        result = host.get_result("failover")
        for message in () if result is None else result.values.get("waits", ()):
            yield view.problem("failover_waits", host, "nodes", end_sentence(message))


def unknown_hosts(view: View) -> Iterator[Problem]:
    """Report OpenNebula hosts that are not in the inventory."""
    ours = {value for machine in view.of("nodes") for value in (machine.name, machine.address)}
    ours |= {host["name"] for machine in view.of("nodes") if (host := _host_of(view, machine))}
    ours |= {record.name for _machine, records in _find_duplicates(view) for record in records}
    for host in read_pool(view) or ():
        if host["name"] not in ours:
            message = f"OpenNebula's host {host['name']} ({host['state']}) is not in the inventory."
            yield view.problem("host_unknown", None, "nodes", message, id=host["id"])


def names(view: View) -> Iterator[Problem]:
    """Check that node names resolve on the hosts that deploy or migrate VMs."""
    for host in view.machines:
        result = host.get_result("names")
        lost = [] if result is None else result.values.get("lost", [node.name for node in view.of("nodes")])
        if lost:
            yield view.problem(
                "names_lost",
                host,
                "frontends" if "frontends" in host.parts else "nodes",
                f"{host.name} cannot resolve {listed(lost)}, so it cannot deploy or migrate VMs there.",
            )


def summarize_state(view: View, machine: Host) -> str:
    """Summarize a node's state in OpenNebula and its number of VMs."""
    host = _host_of(view, machine)
    return "runs libvirt" if host is None else f"{host['state']}, {counted(len(host['vms']), 'VM')}"


def _find_duplicates(view: View) -> Iterator[tuple[Host, list[Record]]]:
    records = [Record(**values) for values in read_pool(view, "records") or ()]
    names = {machine.name for machine in view.of("nodes")}
    for machine in view.of("nodes"):
        if found := find_duplicates(records, Node(machine.name, (machine.address,)), names):
            yield machine, found


def read_pool(view: View, key: str = "hosts") -> Any:
    """Return a value of the probe `hosts` from the leader, or else from any front-end. None if none returned it."""
    for host in sorted(view.of("frontends"), key=lambda host: host.name != view.leader):
        found = host.value("hosts", key)
        if found is not None:
            return found
    return None


def is_enabled(view: View, machine: Host) -> bool:
    """Return whether a host is a node that is known not to be disabled."""
    host = _host_of(view, machine) if "nodes" in machine.parts else None
    return host is not None and not HostState[host["state"]].disabled


def _host_of(view: View, machine: Host) -> Mapping[str, Any] | None:
    """Return a node's entry in the host pool, where kvm_node_name may have given it another name."""
    hosts: dict[str, Mapping[str, Any]] = {host["name"]: host for host in read_pool(view) or ()}
    if named := hosts.get(machine.name) or hosts.get(machine.address):
        return named
    records = [Record(**values) for values in read_pool(view, "records") or ()]
    found = find_likely(records, Node(machine.name, (machine.address,)), {one.name for one in view.of("nodes")})
    return hosts.get(found[0].name) if found else None


CHECKS = Checks(
    KINDS,
    problems=(nodes, duplicates, failover, unknown_hosts, names),
    probes=(
        probes.Probe("libvirt", probe_libvirt, of="node"),
        probes.Probe("hosts", probe_hosts, of="frontend"),
        probes.Probe("failover", probe_failover, of="frontend", in_process=True),
        probes.Probe("names", probe_names),
    ),
    does={"nodes": summarize_state},
)
