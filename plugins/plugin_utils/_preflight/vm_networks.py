# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check the declared networks against the hosts, each other and the zone's. Only what is new is refused."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Any

from ansible_collections.nebula.ha.plugins.module_utils._network.gateway import UPLINK, Strings
from ansible_collections.nebula.ha.plugins.module_utils._network.vm_network_checks import find_flaws
from ansible_collections.nebula.ha.plugins.module_utils._network.vm_networks import (
    NO_CLUSTER,
    WIRING,
    Hosts,
    Network,
    inherit,
)
from ansible_collections.nebula.ha.plugins.module_utils._resources.attributes import Attributes, get_string, get_vectors
from ansible_collections.nebula.ha.plugins.module_utils._resources.ownership import DECLARED_OWNER, ONEADMIN

from .adoption import has_zone
from .findings import Finding
from .host_settings import Settings
from .trusted_addresses import warn_about_trusted

Facts = Mapping[str, Mapping[str, Any]]


def check_vm_networks(
    declared: Mapping[str, Attributes],
    found: Facts,
    settings: Settings,
    restoring: bool = False,
    placed: Strings | None = None,
) -> tuple[list[Finding], list[str]]:
    """Return the errors and the warnings.

    `found` has each host's facts, with the interfaces that it will have, and `placed` its kvm_node_cluster.
    """
    frontends = [facts for host, facts in found.items() if settings.in_group(host, "frontends")]
    pools = [facts["networks"] for facts in frontends if facts.get("networks") is not None]
    stored = [Network(**one) for one in max(pools, key=len, default=[])]
    # If the zone's networks cannot be read, any declared one may be in use.
    known = not restoring and (pools or (frontends and not any(map(has_zone, frontends))))
    wanted = {one.id: one for one in _foresee(declared, stored)}
    hosts = _describe_hosts(found, settings, any(UPLINK in one.attributes for one in wanted.values()), placed or {})
    before = find_flaws(stored, hosts)
    others = [one for one in stored if one.id not in wanted]
    after = find_flaws([*wanted.values(), *others], hosts)
    # What a network's owner has stored must not stop the operator's run.
    bare = [_keep_wiring(one, UPLINK in declared.get(one.name, {})) for one in stored]
    own = find_flaws([*_foresee(declared, bare), *others], hosts)
    errors, warnings = [], []
    for number, network in wanted.items():
        new = {cause for flaw in own[number] for cause in flaw.causes}
        new -= {cause for flaw in before.get(number, ()) for cause in flaw.causes}
        for flaw in after[number]:
            if known and new.intersection(flaw.causes):
                errors.append(Finding("one_networks", "", None, f"{network.name}: {flaw.problem}", flaw.fix))
            else:
                warnings.append(f"Warning: one_networks: {network.name}: {flaw}.")
    return errors, [*warnings, *warn_about_trusted(settings.trusted, [*wanted.values(), *others])]


def _keep_wiring(network: Network, routed: bool) -> Network:
    """Drop what an owner can edit. Ranges stay for the comparison with neighbors, unless they could fail a gateway."""
    attributes, *ranges = (
        {key: one[key] for key in (*WIRING, "IP", "SIZE", DECLARED_OWNER) if key in one}
        for one in (network.attributes, *network.all_ranges)
    )
    return replace(network, attributes=attributes, all_ranges=[] if routed else ranges)


def _describe_hosts(found: Facts, settings: Settings, gateways: bool, placed: Strings) -> Hosts:
    owners = {
        address: host for own in (settings.addresses, *settings.dedicated.values()) for host, address in own.items()
    }
    interfaces = {
        host: facts.get("interfaces") or {}
        for host, facts in found.items()
        if settings.in_group(host, "nodes") or (gateways and settings.in_group(host, "frontends"))
    }
    frontends = [host for host in found if settings.in_group(host, "frontends")]
    rows = [row for host in frontends for row in found[host].get("clusters") or ()]
    ids = {row["name"]: row["id"] for row in rows}
    clusters = {
        **{row["host"]: row["id"] for row in rows},
        **{host: ids[name] for host, name in placed.items() if name in ids},
        **{host: NO_CLUSTER for host in frontends if not settings.in_group(host, "nodes")},
    }
    return Hosts({**owners, settings.floating: "the virtual IP"}, interfaces, clusters, frontends)


def _foresee(declared: Mapping[str, Attributes], stored: Sequence[Network]) -> Iterator[Network]:
    """Yield the declared networks as `site` will leave them. It removes no attribute and no address."""
    for number, (name, given) in enumerate(declared.items(), -len(declared)):
        attributes = {key: get_string(given, key) for key in given}
        # oned names the bridge once, when it creates the network.
        bridge = {"BRIDGE": f"onebr.{attributes['VLAN_ID']}"} if attributes.get("VLAN_ID") else {}
        # Like select_declared, which ignores other users' networks.
        namesakes = [one for one in stored if one.name == name]
        own = [one for one in namesakes if one.owner == ONEADMIN or one.owner_name == attributes.get("UNAME")]
        if not own and any(one.attributes.get(DECLARED_OWNER) == one.owner_name for one in namesakes):
            # UNAME has changed. The role resources creates nothing, and explains the transfer.
            continue
        old = max(own, key=lambda one: one.owner, default=Network(number, number, name, 0, bridge, []))
        others, ranges = list(old.all_ranges), []
        for one in get_vectors(given, "AR"):
            same = [index for index, other in enumerate(others) if other.get("IP") == one.get("IP")]
            ranges.append(inherit(others.pop(same[0]) if same else {"SIZE": "1"}, one))
        yield replace(old, attributes=inherit({**old.attributes, **attributes}), all_ranges=[*ranges, *others])
