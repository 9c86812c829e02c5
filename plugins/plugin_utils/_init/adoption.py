# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Propose the inventory with which nebula.ha.site adopts the cloud that some of the hosts run."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from ipaddress import IPv4Address, ip_address
from typing import Any

from ansible_collections.nebula.ha.plugins.module_utils._network.ports import map_host_groups
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.host_names import Node, plan_names
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.releases import packaged
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.series import NEWEST
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.survey import ZoneSurvey

from .._preflight.adoption import (
    check_federation,
    check_login_tokens,
    has_zone,
    load_zones,
    uses_sqlite,
    warn_about_local_data,
)
from .._preflight.inventory import validate_host_name
from .._preflight.releases import check_running_series
from .adopted_settings import add_settings
from .layout import FRONTENDS
from .model import Host, Member, Proposal, ProposalError, Setting
from .names import name_hosts


def propose_adoption(hosts: Sequence[Host], given: Mapping[str, Any]) -> Proposal:
    """Keep the cloud's servers and nodes, and add front-ends up to a quorum. Raise ProposalError if that fails."""
    existing = [host for host in hosts if has_zone(host.facts)]
    views = _read_zones(hosts, existing, str(given.get("one_untested_series", "")))
    zone = views[existing[0].target]
    servers = _name_servers(existing, views)
    others = [host for host in hosts if host.target not in servers]
    names = {
        **servers,
        **dict(zip((host.target for host in others), name_hosts(others, servers.values()), strict=False)),
    }
    if not servers:
        # A single front-end that has never been part of a Raft zone has no server name.
        servers = {existing[0].target: names[existing[0].target]}
    proposal = Proposal(members={names[host.target]: Member(host) for host in hosts})
    for name, member in proposal.members.items():
        if member.host.survey and name != member.host.hostname:
            member.variables["common_hostname"] = Setting(member.host.hostname, "Keeps the host's own name.")
    nodes = _find_nodes(proposal, zone)
    frontends = _choose_frontends(proposal, list(servers.values()), nodes)
    added = frontends[len(servers) :]
    proposal.groups = {
        "frontends": frontends,
        "one_web_hosts": frontends,
        "caches": frontends,
        # On a new front-end, no service of the old installation can be in the way of HAProxy's ports.
        "balancers": sorted(frontends, key=lambda name: name not in added)[:2],
        "nodes": nodes,
    }
    for name in [name for name in proposal.members if name not in map_host_groups(proposal.groups)]:
        proposal.questions.append(
            f"{proposal.members.pop(name).host.target} is left out: the cloud has enough front-ends. To make it a "
            "node later, give it the bridges and storage of the other nodes, and add it to the group nodes."
        )
    release = packaged(existing[0].facts["opennebula"]["version"])
    proposal.summary = (
        f"Adopts the OpenNebula {release} zone {zone.name} on {', '.join(servers.values())}, with "
        f"{len(nodes)} node{'' if len(nodes) == 1 else 's'}"
        + (f", and adds {' and '.join(added)} to its front-ends." if added else ".")
    )
    add_settings(proposal, existing, zone, given)
    proposal.questions += warn_about_local_data({names[target]: view for target, view in views.items()}, frontends)
    proposal.reserved = _list_vm_addresses(zone, hosts[0])
    return proposal


def _read_zones(hosts: Sequence[Host], existing: Sequence[Host], consent: str) -> dict[str, ZoneSurvey]:
    """Return each existing front-end's view of the zone, by target."""
    if not existing:
        installed = ", ".join(host.target for host in hosts if host.facts["opennebula"]["version"])
        raise ProposalError(
            f"{installed} has OpenNebula's packages, but no listed host has its database: add the front-ends' "
            "addresses to -i, or purge the packages to deploy a new cloud."
        )
    if len(existing) > 1 and (on_sqlite := [host.target for host in existing if uses_sqlite(host.facts)]):
        raise ProposalError(
            f"The zones on {', '.join(host.target for host in existing)} cannot be merged: list the hosts of one "
            f"cloud. To give up a zone in SQLite ({', '.join(on_sqlite)}), stop its oned and move /var/lib/one/one.db "
            "away."
        )
    for host in existing:
        release = packaged(host.facts["opennebula"]["version"] or "")
        if release is None:
            raise ProposalError(f"{host.target} has OpenNebula's database but not its packages: install or delete it.")
        if unsupported := check_running_series(release, consent):
            raise ProposalError(f"{host.target}: {unsupported.sentence}")
    problems = [
        f"{host.target}: oned cannot be queried ({host.survey['error']}). Make `sudo -u oneadmin onezone list` work "
        "there, for example with `systemctl start opennebula`."
        for host in existing
        if not host.survey["zone"]
    ]
    problems += [
        f"{host.target} is the zone's virtual IP: list each front-end by its own address."
        for host in existing
        if str(host.address.ip) == host.facts["opennebula"]["hook_address"]
    ]
    zones = load_zones({host.target: host.survey for host in existing})
    if problems := problems or [finding.sentence for finding in check_federation(zones) + check_login_tokens(zones)]:
        raise ProposalError(*problems)
    return zones


def _name_servers(existing: Sequence[Host], views: Mapping[str, ZoneSurvey]) -> dict[str, str]:
    """Return the name of each of the zone's servers, by target."""
    names, problems = {}, []
    for host in existing:
        for server in views[host.target].servers:
            # Debian resolves a host's own name to 127.0.1.1.
            own = [one for one in server.addresses if one in host.facts["addresses"] or ip_address(one).is_loopback]
            if not own:
                continue
            names[host.target] = server.name
            if str(host.address.ip) not in own and not ip_address(own[0]).is_loopback:
                problems.append(
                    f"The zone reaches {server.name} at {own[0]}, not at {host.address.ip}: pass that network with "
                    "-e one_subnet=CIDR"
                )
            if reason := validate_host_name(server.name):
                problems.append(
                    f"The zone's server {server.name} needs a host name as its name, and {reason}. While it is a "
                    "follower, remove it with `onezone server-del`, and add it under a valid name as OpenNebula's "
                    "guide to high availability describes."
                )
    listed = [{server.name for server in view.servers} for view in views.values()]
    if len(existing) > 1 and (len(names) < len(existing) or any(one != listed[0] for one in listed)):
        raise ProposalError(
            f"{', '.join(views)} are not the servers of one zone: list the hosts of one cloud, and blank hosts."
        )
    problems += [
        f"The zone's server {server.name} ({', '.join(server.addresses) or 'no address'}) is not among the hosts: add "
        "it to -i, or remove it with `onezone server-del` if it is gone."
        for server in views[existing[0].target].servers
        if server.name not in names.values()
    ]
    if problems:
        raise ProposalError(*problems)
    return names


def _find_nodes(proposal: Proposal, zone: ZoneSurvey) -> list[str]:
    """Return the members that oned has as KVM hosts, by the rule with which nebula.ha.site finds them."""
    candidates = [
        Node(name, tuple(one for one in host.facts["addresses"] if not ip_address(one).is_loopback), (host.hostname,))
        for name, host in ((name, member.host) for name, member in proposal.members.items())
        if NEWEST.node_packages[0] in host.facts["opennebula"]["packages"]
    ]
    plan = plan_names(zone.nodes, candidates, [node.name for node in candidates])
    if plan.errors:
        raise ProposalError(*plan.errors.values())
    for record in zone.nodes:
        if record in plan.records.values():
            continue
        if record.id in zone.unmonitored and not record.vms:
            proposal.questions.append(f"The node {record} is down, and is left out. Add it to the group nodes later.")
        else:
            # The front-ends' firewall would drop its monitoring data.
            proposal.problems.append(f"The node {record} is not among the hosts: add its address to -i.")
    if renamed := [f"{record} to {name}" for name, record in plan.records.items() if record.name != name]:
        proposal.questions.append(
            f"nebula.ha.site will rename the hosts {', '.join(renamed)} in OpenNebula. Their IDs and VMs stay."
        )
    return list(plan.records)


def _choose_frontends(proposal: Proposal, servers: Sequence[str], nodes: Sequence[str]) -> list[str]:
    """Complete the servers to an odd number, with blank hosts first and then with nodes."""
    wanted = max(FRONTENDS, len(servers) + 1 - len(servers) % 2)
    spare = sorted((name for name in proposal.members if name not in servers), key=lambda name: name in nodes)
    added = spare[: wanted - len(servers)]
    if missing := wanted - len(servers) - len(added):
        raise ProposalError(
            f"The zone needs {wanted} front-ends to survive the loss of one: add {missing} more "
            f"blank host{'' if missing == 1 else 's'} to -i."
        )
    if shared := [name for name in added if name in nodes]:
        proposal.questions.append(
            f"There are too few blank hosts, so front-ends will also run beside the VMs of {' and '.join(shared)}. "
            "Check that they have the memory for that, or add blank hosts to -i."
        )
    return [*servers, *added]


def _list_vm_addresses(zone: ZoneSurvey, host: Host) -> set[str]:
    """Return the addresses of the hosts' subnet that OpenNebula may lease to VMs."""
    network = host.address.network
    ranges = [(int(IPv4Address(first)), size) for first, size in zone.ranges]
    return {
        str(IPv4Address(number))
        for first, size in ranges
        for number in range(max(first, int(network[0])), min(first + size, int(network[-1])))
    }
