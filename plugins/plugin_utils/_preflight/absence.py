# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether a run can proceed without the hosts that it does not reach. No I/O.

A host is absent if the others know it at its inventory address and cannot reach it either, or if it is a front-end that
--limit excludes. It may return at any time with its old settings, so changes that those would break are refused.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ansible_collections.nebula.ha.plugins.module_utils._ceph.layout import select_monitors
from ansible_collections.nebula.ha.plugins.module_utils._network.ports import CEPH_HOSTS

from .findings import Finding, format_value
from .host_settings import Settings

# The hosts of these groups accept only the peers that they were configured with.
CONTROL_GROUPS = frozenset(("frontends", "balancers", "one_web_hosts", "caches"))
CEPH_USERS = frozenset(("frontends", "nodes", CEPH_HOSTS))


@dataclass(frozen=True)
class Run:
    """What preflight has observed, and what the run is asked to do."""

    # Each host's preflight facts, or a reason under `unreachable` or `failed`. Excluded hosts have no entry.
    found: Mapping[str, Mapping[str, Any]]
    settings: Settings
    # Hosts without facts whose SSH port accepts another host's connection.
    responding: Collection[str] = ()
    # The group ceph_hosts in inventory order, and its reachable hosts that have a monitor.
    ceph_hosts: Sequence[str] = ()
    monitors: Collection[str] = ()
    leaving: Collection[str] = ()
    s3_backups: bool = False

    @property
    def present(self) -> dict[str, Mapping[str, Any]]:
        """The facts of the hosts that have responded."""
        return {name: facts for name, facts in self.found.items() if not {"unreachable", "failed"} & set(facts)}

    def select(self, names: Collection[str], *groups: str) -> list[str]:
        """Return the given hosts that are in any of the groups."""
        return [name for name in names if any(self.settings.in_group(name, group) for group in groups)]

    def list_known_addresses(self, name: str) -> set[str]:
        """Return the addresses at which the responding hosts know a host."""
        return {facts["members"][name] for facts in self.present.values() if name in facts.get("members", {})}

    def is_member(self, name: str) -> bool:
        """Return whether the cloud has the host at its inventory address."""
        address = self.settings.addresses.get(name)
        if address not in self.list_known_addresses(name):
            return False
        zones = [one for facts in self.present.values() if (one := facts.get("opennebula", {}).get("servers"))]
        if not zones or not self.settings.in_group(name, "frontends"):
            return True
        endpoint = f"http://{address}:{self.settings.ports.get('one_rpc_port', 2633)}/RPC2"
        return any(server["endpoint"] == endpoint for servers in zones for server in servers)


@dataclass
class Absence:
    """The hosts that a run leaves out, and the errors that prevent it."""

    absent: list[str] = field(default_factory=list)
    # Absent hosts whose OSDs must not start, because their old firewall would reject a new host's Ceph traffic.
    held: list[str] = field(default_factory=list)
    # Hosts of this run that have missed an earlier one.
    returned: list[str] = field(default_factory=list)
    findings: list[Finding] = field(default_factory=list)
    # Hosts without facts that need no further error.
    explained: list[str] = field(default_factory=list)


def evaluate_absence(run: Run) -> Absence:
    """Tell absent members from inventory mistakes, and check the run against the absence."""
    present = run.present
    missed = {name for facts in present.values() for name in facts.get("missed", ())}
    result = Absence(returned=[name for name in present if name in missed])
    deployed = any(facts.get("members") for facts in present.values())
    frontends = run.select(run.settings.parts, "frontends") if run.select(run.found, "frontends") else []
    result.explained = [name for name, facts in run.found.items() if "unreachable" in facts and deployed]
    result.explained += [name for name in frontends if name not in run.found and name not in run.leaving]
    for name in result.explained:
        if finding := _check_membership(name, run):
            result.findings.append(finding)
        else:
            result.absent.append(name)
    if result.absent:
        new = [name for name in present if not run.is_member(name)]
        result.findings += [*_check_quorum(result.absent, run), *_check_changes(result.absent, new, run)]
        if run.select([*new, *(name for name in present if not present[name].get("deployed"))], *CEPH_USERS):
            result.held = run.select(result.absent, CEPH_HOSTS)
    return result


def _check_membership(name: str, run: Run) -> Finding | None:
    """Return why a host without facts does not count as absent."""
    address, known = run.settings.addresses.get(name), run.list_known_addresses(name)
    reason = run.found.get(name, {}).get("unreachable")
    state = "--limit excludes the host" if reason is None else f"the host is unreachable ({reason})"
    if known and address not in known:
        problem = f"{state}, and the cloud knows it at {', '.join(sorted(known))}"
        return Finding("address", format_value("", address), name, problem, "correct ansible_host or one_address")
    if not run.is_member(name):
        problem = f"{state}, and the cloud has no such member"
        fix = "a new host must take part in the run, so check its address and SSH access, or delete its inventory entry"
        if known:
            problem = f"{state}, and the zone has no server at this address and one_rpc_port"
            fix = "restore one_rpc_port if you have changed it, or else start the host and include it in the run"
        return Finding("address", format_value("", address), name, problem, fix)
    if reason is not None and name in run.responding:
        problem = f"{state}, but the other hosts reach its SSH port at {address}"
        fix = f"check ansible_host, the user and the host key, or leave it out with --limit '!{name}'"
        return Finding("ssh", "", name, problem, fix)
    return None


def _check_quorum(absent: Sequence[str], run: Run) -> Iterator[Finding]:
    if down := run.select(absent, "frontends"):
        members = [name for name in run.select(run.settings.parts, "frontends") if run.is_member(name)]
        left = [name for name in members if run.present.get(name, {}).get("database", {}).get("populated")]
        if 2 * len(left) <= len(members):
            problem = f"without {', '.join(down)}, only {len(left)} of {len(members)} servers are left"
            fix = "start the hosts that are down, or run nebula.ha.recover if they are permanently lost"
            yield Finding("the zone's quorum", "", None, problem, fix)
    members = select_monitors([name for name in run.ceph_hosts if run.is_member(name)])
    if down := [name for name in members if name in absent]:
        # A monitor that --limit excludes is assumed to run.
        left = [name for name in members if name in run.monitors or name not in (*run.found, *absent)]
        if 2 * len(left) <= len(members):
            problem = f"without {', '.join(down)}, only {len(left)} of {len(members)} monitors are left"
            fix = "start the hosts that are down, or see docs/runbook.md if they are permanently lost"
            yield Finding("Ceph's quorum", "", None, problem, fix)


def _check_changes(absent: Sequence[str], new: Sequence[str], run: Run) -> Iterator[Finding]:
    """Refuse the changes that would do harm now, or when the absent hosts return."""
    names = ", ".join(absent)
    repair = f"first bring {names} back, or reinstall a server with the same name and address, and run nebula.ha.site"
    monitors = select_monitors(run.ceph_hosts)
    for name in new:
        if running := ", ".join(one for one in absent if one in run.responding):
            yield Finding("new host", "", name, f"the firewall of {running} would reject it", "run without --limit")
        elif run.select([name], *CONTROL_GROUPS) and run.select(absent, *CONTROL_GROUPS):
            problem = f"{names} would not accept it as a peer after returning"
            yield Finding("new host", "", name, problem, f"add it only to nodes and {CEPH_HOSTS} for now, or {repair}")
        elif name in monitors and run.select(absent, CEPH_HOSTS):
            problem = f"it would run a Ceph monitor, which {names} would not accept after returning"
            fix = f"list it last in {CEPH_HOSTS} and add no fifth host for now, or {repair}"
            yield Finding("new host", "", name, problem, fix)
    for name in run.leaving:
        if shared := [group for group in run.settings.parts[name] if group != "nodes" and run.select(absent, group)]:
            problem = f"the group {shared[0]} already lacks {', '.join(run.select(absent, shared[0]))}"
            yield Finding("remove_host", f"'{name}'", None, problem, repair)
    installed = [run.present[name].get("opennebula", {}) for name in run.select(run.present, "frontends")]
    if run.s3_backups and run.select(absent, "frontends") and not any(one.get("encrypts_s3") for one in installed):
        problem = f"all users could read the S3 key until oned restarts, which must wait for {names}"
        yield Finding("one_backup_repository", "", None, problem, f"use SFTP for now, or {repair}")
