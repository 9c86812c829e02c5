# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Judge whether the hosts have what `site` needs, and never refuse a cloud for something with which it runs."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import replace
from typing import Any

from .file_systems import check_mount_options
from .findings import Finding
from .host_logins import check_accounts, check_logins
from .host_platform import check_architecture, check_kvm, check_software
from .host_ports import check_ports, find_shielded
from .host_restrictions import check_restrictions
from .host_settings import Settings
from .other_firewall import check_forwarding, check_gateways, check_outbound

Facts = Mapping[str, Any]


def _check_traffic(name: str, facts: Facts, settings: Settings) -> list[Finding]:
    filters = facts.get("firewalls") or ()
    forwarding = check_forwarding(name, filters, settings.networks) if settings.in_group(name, "nodes") else []
    return forwarding + check_outbound(name, filters, settings.network)


def _check_gateways(name: str, facts: Facts, settings: Settings) -> list[Finding]:
    """Only nodes filter bridged traffic. A chain that also drops the VMs' is reported once."""
    filters = facts.get("firewalls") or ()
    routes = settings.gateways and settings.in_group(name, "frontends") and settings.in_group(name, "nodes")
    return list(check_gateways(name, filters)) if routes and not _check_traffic(name, facts, settings) else []


CHECKS = (
    check_architecture,
    check_software,
    check_accounts,
    check_logins,
    check_ports,
    check_mount_options,
    check_restrictions,
    _check_traffic,
)


def is_in_service(facts: Facts) -> bool:
    """Return whether a host already belongs to a cloud, this collection's or one to adopt."""
    return bool(facts.get("deployed") or facts.get("opennebula", {}).get("version"))


def check_needs(found: Mapping[str, Facts], settings: Settings) -> tuple[list[Finding], list[Finding]]:
    """Return the errors and the warnings. What a host in service has is a warning, also on a host that joins it."""
    results = [(one, True) for name, facts in found.items() for check in CHECKS for one in check(name, facts, settings)]
    results += check_kvm(found, settings)
    results += [(one, False) for name, facts in found.items() for one in _check_gateways(name, facts, settings)]
    new = {name: facts for name, facts in found.items() if not facts.get("deployed")}
    results += [(one, False) for name, facts in new.items() for one in find_shielded(name, facts, settings)]
    tolerated = {(one.variable, one.problem) for one, _error in results if is_in_service(found[one.host or ""])}
    errors = [one for one, error in results if error and (one.variable, one.problem) not in tolerated]
    return _merge(errors), _merge(one for one, _error in results if one not in errors)


def _merge(findings: Iterable[Finding]) -> list[Finding]:
    """Report each finding once, with all the hosts that have it."""
    hosts: dict[Finding, dict[str, None]] = {}
    for finding in findings:
        hosts.setdefault(replace(finding, host=None), {})[finding.host or ""] = None
    return [replace(finding, host=", ".join(names)) for finding, names in hosts.items()]
