# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks that apply to every host."""

from __future__ import annotations

import json
from collections.abc import Iterator
from dataclasses import replace

from ..._network.vm_networks import describe_interfaces
from ..._system.membership import read_missed
from .. import probes
from ..cloud_view import Checks, Problem, View
from ..model import Host
from ..problems import RUN, WARNING, YOU, row

KINDS = {
    "machine_unreachable": row(
        WARNING,
        YOU,
        "unreachable",
        "Check the host's power and network. When it is back, run nebula.ha.site.",
    ),
    "machine_unknown": row(
        WARNING, YOU, "probe failed", "Fix the error and check again: nebula.ha.health --limit {name}"
    ),
    "probe_timeout": row(
        WARNING,
        YOU,
        "check timed out",
        "Check the load and the disks of {name} (vmstat 1). On a slow host, raise health_timeout_s.",
        "If /etc/hosts on {name} lacks a node, run nebula.ha.site. Otherwise check the host's load (vmstat 1).",
    ),
    "bridge_mtu_wrong": row(WARNING, YOU, "wrong MTU", "On {name}: ip link set dev {bridge} mtu {mtu}"),
    "settings_outdated": row(WARNING, RUN, "has missed a run", "Run nebula.ha.site on all hosts, without tags."),
}

# Probes whose failure the other checks ignore, so it is reported here.
UNREPORTED = {
    "addresses": "the IP addresses",
    "units": "the state of the systemd units",
    "services": "the state of the leader services",
    "ceph_crashes": "Ceph's crash reports",
    "ceph_rotation": "the marker of Ceph's key rotation",
}
# Probes whose timeout says nothing about their subject. The others ask one service, and report it as unresponsive.
INCONCLUSIVE = {
    "acme": "the certificate's renewal",
    "backup": "the backup service",
    "certificate": "the certificate",
    "gateway": "the gateways",
    "image_sandboxes": "the sandboxes of imports",
    "ldap": "the directories",
    "monitoring": "the monitoring services",
    "names": "the nodes' names",
    "processes": "the processes",
    "segments": "the tunnels",
    "vm_filter": "the VM filter",
}


def probe_addresses(_options: probes.Options) -> probes.ProbeValues:
    """List the host's interfaces and their IP addresses."""
    text = probes.output("ip", "-json", "address", "show")
    return {"addresses": interface_addresses(text), "interfaces": describe_interfaces(json.loads(text))}


def interface_addresses(text: str) -> list[str]:
    """Parse all addresses from the output of `ip -json address`."""
    return [str(item["local"]) for link in json.loads(text) for item in link.get("addr_info", ()) if "local" in item]


def reach(view: View) -> Iterator[Problem]:
    """Report hosts that are unreachable or could not be probed."""
    for host in view.machines:
        # A check may ignore a failure that another one explains, but nothing explains a crash.
        crashed = {name: f"the probe `{name}`" for name in host.looks if host.failed(name) == probes.CRASHED}
        for probe, what in {**crashed, **UNREPORTED}.items():
            why = host.failed(probe)
            if why is not None:
                yield view.problem("machine_unknown", host, None, f"Cannot read {what} on {host.name}: {why}.")
        if not host.asked or host.failure is None:
            continue
        if host.reached:
            message = f"{host.name} could not be probed: {host.failure}."
            yield view.problem("machine_unknown", host, None, message)
        else:
            message = f"{host.name} ({host.address}) is unreachable over {host.via}: {host.failure}."
            yield view.problem("machine_unreachable", host, None, message)


def bridge_mtus(view: View) -> Iterator[Problem]:
    """Report a bridge with addresses whose MTU exceeds that of all its ports, which drop the host's large packets."""
    for host in view.machines:
        interfaces = host.value("addresses", "interfaces", {})
        for name, bridge in interfaces.items():
            ports = (port for port in interfaces.values() if port.get("master") == name)
            mtu = max((port.get("mtu") or 0 for port in ports), default=0)
            if 0 < mtu < (bridge.get("mtu") or 0) and not all(one.startswith("fe80:") for one in bridge["addresses"]):
                message = f"{name} on {host.name} has the MTU {bridge['mtu']}, but its ports carry only {mtu} bytes."
                yield view.problem("bridge_mtu_wrong", host, None, message, bridge=name, mtu=mtu)


def separate_timeouts(host: Host) -> Host:
    """Move the inconclusive timeouts out of a host's results, so that no check takes one for a finding."""
    found = {probe: str(host.failed(probe)) for probe in INCONCLUSIVE if probes.is_timeout(host.failed(probe))}
    return replace(host, looks={name: one for name, one in host.looks.items() if name not in found}, timeouts=found)


def timeouts(view: View) -> Iterator[Problem]:
    """Report the checks that did not finish."""
    for host in view.machines:
        for probe, why in host.timeouts.items():
            message = f"The check of {INCONCLUSIVE[probe]} on {host.name} did not finish: {why}."
            yield view.problem("probe_timeout", host, None, message, int(probe == "names"))


def probe_missed(_options: probes.Options) -> probes.ProbeValues | None:
    """List the hosts that were absent when this one was configured."""
    names = read_missed()
    return {"hosts": names} if names else None


def outdated(view: View) -> Iterator[Problem]:
    """Report hosts that have returned after missing a run."""
    missed = {name for host in view.machines for name in host.value("missed", "hosts", ())}
    for host in view.machines:
        if host.name in missed and host.answered:
            message = f"{host.name} was absent when the other hosts were configured, so its settings may be outdated."
            yield view.problem("settings_outdated", host, None, message)


CHECKS = Checks(
    KINDS,
    problems=(reach, bridge_mtus, timeouts, outdated),
    probes=(probes.Probe("addresses", probe_addresses), probes.Probe("missed", probe_missed, in_process=True)),
)
