# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validate one_bridge and one_interfaces, and the hosts' addresses on the dedicated networks."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any

from ansible_collections.nebula.ha.plugins.module_utils._host_network.declaration import (
    MANAGEMENT,
    Problem,
    check_networks,
    parse,
)
from ansible_collections.nebula.ha.plugins.module_utils._network.ports import map_host_groups

from .._network.dedicated import NETWORKS
from .cloud import Cloud
from .dedicated_networks import MEMBERS
from .findings import Finding, InvalidSetting, Unrenderable, format_value

VARIABLES = ("one_bridge", "one_interfaces")


def check_declarations(cloud: Cloud) -> list[Finding]:
    """Return the errors that show without contacting the hosts, each once with all the hosts that have it."""
    hosts: dict[tuple[str, Problem], list[str]] = {}
    for name in map_host_groups(cloud.groups):
        for error in _check_host(cloud, cloud.hosts.get(name, {})):
            hosts.setdefault(error, []).append(name)
    return [
        *(
            Finding(item.variable, value, ", ".join(names), item.problem, item.fix)
            for (value, item), names in hosts.items()
        ),
        *_check_duplicates(cloud),
    ]


def _check_host(cloud: Cloud, values: Mapping[str, Any]) -> Iterator[tuple[str, Problem]]:
    for variable in VARIABLES:
        value = values.get(variable)
        if isinstance(value, InvalidSetting):
            yield value.fault.value, Problem(value.fault.problem, value.fault.fix, variable)
        elif isinstance(value, Unrenderable):
            yield "", Problem(f"it cannot be rendered ({value.reason})", "fix the expression", variable)
        elif variable == "one_interfaces":
            interfaces, problems = parse(value)
            subnets = {*cloud.unresolved, *filter(cloud.text, cloud.values)}
            known = {MANAGEMENT, *(network for network in NETWORKS if f"one_{network}_subnet" in subnets)}
            yield from (("", problem) for problem in problems + check_networks(interfaces, known))


def _check_duplicates(cloud: Cloud) -> Iterator[Finding]:
    owners: dict[str, list[str]] = {}
    for name, values in cloud.hosts.items():
        for interface in parse(values.get("one_interfaces"))[0].values():
            for address in interface.addresses:
                owners.setdefault(address, []).append(name)
    for address, names in owners.items():
        if len(set(names)) > 1:
            fix = "set addresses per host, or use networks"
            yield Finding("one_interfaces", "", ", ".join(names), f"these hosts would all get {address}", fix)


def check_plans(plans: Mapping[str, Mapping[str, Any]]) -> list[Finding]:
    """Return the errors that the module host_network found on each host."""
    findings = []
    for name, plan in plans.items():
        if plan.get("failed") or plan.get("unreachable"):
            problem = f"the host's network could not be inspected ({plan.get('msg')})"
            findings.append(Finding("network", "", name, problem, "check that `ip -json address` works there"))
        findings += [Finding(p["variable"], "", name, p["problem"], p["fix"]) for p in plan.get("problems", ())]
    return findings


def warn_about_leases(found: Mapping[str, Mapping[str, Any]], addresses: Mapping[str, str]) -> list[str]:
    """Warn about the hosts whose one_address comes from DHCP."""
    leased = [f"{name} ({own})" for name, own in addresses.items() if own in found.get(name, {}).get("leased", ())]
    message = (
        f"Warning: DHCP assigns the addresses of {', '.join(leased)}. Reserve them in the DHCP server, because a host "
        "that gets another address drops out of the cloud."
    )
    return [message] if leased else []


def warn_about_mtus(found: Mapping[str, Mapping[str, Any]], subnets: Iterable[Mapping[str, str]]) -> list[str]:
    """Warn about each subnet in which the hosts' MTUs differ. A subnet is given as each host's address in it."""
    warnings = []
    for addresses in subnets:
        places: dict[int, list[str]] = {}
        for name, address in addresses.items():
            for device, interface in (found.get(name, {}).get("interfaces") or {}).items():
                if address in interface["addresses"] and interface.get("mtu"):
                    places.setdefault(interface["mtu"], []).append(f"{name} ({device})")
        if len(places) > 1:
            summary = "; ".join(f"{mtu} on {', '.join(names)}" for mtu, names in sorted(places.items()))
            warnings.append(
                f"Warning: the hosts' MTUs differ within one subnet: {summary}. Large UDP packets, such as those of "
                "VXLAN and monitoring, are lost on the way to a smaller MTU. Give all of them the MTU of their switch "
                "ports, in one_interfaces or in the hosts' own network configuration."
            )
    return warnings


def foresee(
    found: Mapping[str, Mapping[str, Any]], plans: Mapping[str, Mapping[str, Any]]
) -> dict[str, Mapping[str, Any]]:
    """Return the hosts' facts with the planned interfaces, or with none if the plan has errors."""
    future = dict(found)
    for name, plan in plans.items():
        if name in found and "interfaces" in plan:
            future[name] = {**found[name], "interfaces": {} if plan["problems"] else plan["interfaces"]}
    return future


def check_dedicated_addresses(
    found: Mapping[str, Mapping[str, Any]],
    dedicated: Mapping[str, Mapping[str, str]],
    parts: Mapping[str, Sequence[str]],
) -> list[Finding]:
    """Report hosts that will lack their address on a dedicated network. `dedicated` is by network, then by host."""
    findings = []
    for network, addresses in dedicated.items():
        for name, facts in found.items():
            interfaces = facts.get("interfaces") or {}
            member = set(parts.get(name, ())) & set(MEMBERS[network])
            if member and interfaces and not any(addresses[name] in item["addresses"] for item in interfaces.values()):
                fix = f"add networks: [{network}] to an interface in one_interfaces, or configure the address by hand"
                value = format_value("", addresses[name])
                findings.append(Finding(f"one_{network}_address", value, name, "no interface has this address", fix))
    return findings
