# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validate the hosts using the facts gathered by preflight_facts."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ansible_collections.nebula.ha.plugins.module_utils._api.model import ZoneServer, endpoint_key
from ansible_collections.nebula.ha.plugins.module_utils._ceph.layout import CEPHFS_SOURCE
from ansible_collections.nebula.ha.plugins.module_utils._monitoring import settings as monitoring
from ansible_collections.nebula.ha.plugins.module_utils._network.ports import PACKAGED
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.releases import Release, packaged, parse
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.series import series_of
from ansible_collections.nebula.ha.plugins.module_utils._raft.endpoints import find_moved_servers
from ansible_collections.nebula.ha.plugins.module_utils._runtime.layout import MIN_PYTHON
from ansible_collections.nebula.ha.plugins.module_utils._system.debian_record import INSTALLING

from .addresses import parse_address
from .adoption import (
    SECRETS_IN_USE,
    check_installations,
    has_zone,
    may_hold_virtual_ip,
    warn_about_hook_address,
    warn_about_weak_passwords,
)
from .cloud import PRIVATE_NETWORKS
from .file_systems import EXHAUSTED_MB, check_space, divide_space
from .findings import Finding, format_value
from .host_needs import check_needs, is_in_service
from .host_platform import warn_about_clones
from .host_settings import Settings
from .other_firewall import check_firewalls

# Maximum clock skew in seconds. Raft timers and expiring credentials are affected before a person would notice.
CLOCK_TOLERANCE = 2.0
# The largest skew that is left to chrony. apt runs first, and rejects a repository that is dated in the host's future.
CORRECTABLE_SKEW = 300.0


# Minimum resources for the base system, plus an amount for each group that a host is in.
MEMORY_MB = {"system": 150, "frontends": 750, "one_web_hosts": 300, "nodes": 350, "caches": 100, "balancers": 50}
DISK_MB = {"system": 300, "frontends": 1900, "one_web_hosts": 850, "nodes": 700, "caches": 100, "balancers": 100}
# The part of DISK_MB that OpenNebula's logs can use under the rotation rules of the logs role.
LOGS_MB = {"frontends": 200, "one_web_hosts": 150}
JOURNAL_MB = 50


@dataclass(frozen=True)
class Limits:
    """The minimum memory and disk space by group, and the maximum clock skew."""

    memory_mb: Mapping[str, int] = field(default_factory=lambda: MEMORY_MB)
    disk_mb: Mapping[str, int] = field(default_factory=lambda: DISK_MB)
    clock_tolerance: float = CLOCK_TOLERANCE

    @staticmethod
    def needed(by_part: Mapping[str, int], parts: Iterable[str]) -> int:
        """Return the total requirement of the base system and the given groups."""
        return by_part.get("system", 0) + sum(by_part.get(part, 0) for part in parts)


# Matches mount options that select NFS 3.
NFS3 = re.compile(r"(^|,)(v|vers=|nfsvers=)3(,|$)")


def check_hosts(found: Mapping[str, Mapping[str, Any]], settings: Settings, limits: Limits = Limits()) -> list[Finding]:
    """Return the errors of all hosts. `found` has each host's facts, or a reason under `unreachable` or `failed`."""
    findings = [finding for name, facts in found.items() for finding in _check_reachable(name, facts, settings)]
    found = {name: facts for name, facts in found.items() if not {"unreachable", "failed"} & set(facts)}
    known = {
        key
        for facts in found.values()
        for key in SECRETS_IN_USE
        if facts.get("database", {}).get("populated") and facts.get("opennebula", {}).get(key)
    }
    for name, facts in found.items():
        findings += _check_system(name, facts, settings)
        findings += _check_memory(name, facts, settings, limits)
        findings += _check_disk_space(name, facts, settings, limits, EXHAUSTED_MB if _is_installed(facts) else None)
        findings += _check_host_address(name, facts, settings.addresses.get(name))
        installed = packaged(str(facts.get("opennebula", {}).get("version") or ""))
        findings += _check_version(name, installed, parse(settings.version), settings.upgrading)
        findings += _check_test_double(name, facts, settings)
        findings += _check_mounted_storage(name, facts, settings)
        if not facts.get("deployed"):
            findings += check_firewalls(name, facts.get("firewalls") or (), settings.network)
    findings += check_needs(found, settings)[0]
    findings += check_installations(found, settings, known)
    findings += _check_image_storage(found, settings)
    findings += _check_virtual_ip(found, settings)
    findings += check_clocks(found, limits.clock_tolerance, awaits_time_sync(found, settings))
    return findings


def _check_reachable(name: str, facts: Mapping[str, Any], settings: Settings) -> list[Finding]:
    """Report a host from which no facts could be gathered."""
    alternative = f"or exclude it from this run with --limit '!{name}'"
    if settings.in_group(name, "frontends"):
        alternative = "because the zone needs this front-end"
    if "unreachable" in facts:
        problem = f"the host is unreachable ({facts['unreachable']})"
        return [Finding("ssh", "", name, problem, f"restore SSH access, {alternative}")]
    if "failed" in facts:
        problem = f"they could not be gathered ({facts['failed']})"
        fix = (
            f"make sure that Ansible can run {_describe_python(MIN_PYTHON)} or later as root on the host, {alternative}"
        )
        return [Finding("facts", "", name, problem, fix)]
    return []


def _check_system(name: str, facts: Mapping[str, Any], settings: Settings) -> list[Finding]:
    findings = []
    problem = "" if facts.get("deployed") else _validate_system(facts, settings, name)
    if problem:
        fix = f"install {_describe_systems(settings.series.tried)}"
        if settings.series.untested:
            fix += f", or {_describe_systems(settings.series.untested)} (untested)"
        findings.append(Finding("system", _describe_system(facts), name, problem, fix))
    # A deployed host may keep an unsupported system, but not if the programs could not start on it.
    if (python := tuple(facts.get("python", MIN_PYTHON))) < MIN_PYTHON:
        problem = f"the collection's programs require {_describe_python(MIN_PYTHON)} or later"
        fix = f"install {_describe_systems(settings.series.tried)}"
        findings.append(Finding("python", _describe_python(python), name, problem, fix))
    if facts.get("init") != "systemd":
        fix = "use a host or container that boots with systemd"
        findings.append(
            Finding("init", format_value("", facts.get("init") or "unknown"), name, "the services require systemd", fix)
        )
    return findings


def _describe_python(version: Sequence[int]) -> str:
    return f"Python {version[0]}.{version[1]}"


def _describe_system(facts: Mapping[str, Any]) -> str:
    return f"{facts.get('system') or 'unknown'} {facts.get('release', '')}".strip()


def _describe_systems(known: Mapping[str, Sequence[str]]) -> str:
    return ", ".join(f"{system} {'/'.join(releases)}" for system, releases in known.items())


def _validate_system(facts: Mapping[str, Any], settings: Settings, name: str) -> str:
    """Return why a host's operating system is unsupported, or an empty string."""
    system, release = str(facts.get("system", "")), str(facts.get("release", ""))
    needs_packages = any(settings.in_group(name, part) for part in PACKAGED)
    if needs_packages and release not in settings.series.systems.get(system, ()):
        return f"OpenNebula {settings.series.name} is not packaged for it"
    if release not in settings.series.tried.get(system, ()) and not _is_untested(facts, settings):
        return "this collection has not been tested on it"
    return ""


def collect_host_warnings(
    found: Mapping[str, Mapping[str, Any]], settings: Settings, limits: Limits = Limits()
) -> list[str]:
    """Return warnings about hosts that work but could be improved.

    On a deployed cloud, an unsupported operating system or a blocking firewall is only a warning, because the cloud is
    in service, though perhaps without one of its hosts.
    """
    systems: dict[tuple[str, str], list[str]] = {}
    for name, facts in found.items():
        problem = _validate_system(facts, settings, name) if facts.get("deployed") else ""
        if problem:
            systems.setdefault((_describe_system(facts), problem), []).append(name)
    return (
        [
            f"{', '.join(names)}: the system is {system}, and {problem}; reinstall the hosts with "
            f"{_describe_systems(settings.series.tried)}, as docs/series.md describes."
            for (system, problem), names in systems.items()
        ]
        + [
            finding.sentence
            for name, facts in found.items()
            if facts.get("deployed")
            for finding in check_firewalls(name, facts.get("firewalls") or (), settings.network)
        ]
        + [f"Warning: {finding.sentence}" for finding in check_needs(found, settings)[1]]
        + [
            f"Warning: {finding.sentence}"
            for name, facts in found.items()
            for finding in _check_disk_space(name, facts, settings, limits)
        ]
        + warn_about_clones(found)
        + _warn_about_untested(found, settings)
        + _warn_about_mixed_frontends(found, settings)
        + _warn_about_mixed_nodes(found, settings)
        + _warn_about_moved_frontends(found, settings)
        + warn_about_weak_passwords(found, settings)
        + warn_about_hook_address(found, settings)
        + _warn_about_hung_cephfs(found, settings)
        + _warn_about_time_servers(found, settings)
        + _warn_about_sunstone_sessions(settings)
    )


def _is_untested(facts: Mapping[str, Any], settings: Settings) -> bool:
    return str(facts.get("release", "")) in settings.series.untested.get(str(facts.get("system", "")), ())


def _hosts_by_system(found: Mapping[str, Mapping[str, Any]], names: Iterable[str]) -> dict[str, list[str]]:
    systems: dict[str, list[str]] = {}
    for name in names:
        if found[name].get("system"):
            systems.setdefault(_describe_system(found[name]), []).append(name)
    return systems


def _warn_about_untested(found: Mapping[str, Mapping[str, Any]], settings: Settings) -> list[str]:
    """Warn once for each system that is accepted but untested."""
    untested = (name for name, facts in found.items() if _is_untested(facts, settings))
    return [
        f"Warning: {system} on {', '.join(names)} is untested. Its support is based on documentation only, so test "
        f"failover before production use, or install {_describe_systems(settings.series.tried)}."
        for system, names in _hosts_by_system(found, untested).items()
    ]


def _describe_mix(found: Mapping[str, Mapping[str, Any]], settings: Settings, group: str) -> str:
    """List a group's hosts by system; empty if all run the same system."""
    systems = _hosts_by_system(found, (name for name in found if settings.in_group(name, group)))
    return "; ".join(f"{', '.join(names)}: {system}" for system, names in systems.items()) if len(systems) > 1 else ""


def _warn_about_mixed_nodes(found: Mapping[str, Mapping[str, Any]], settings: Settings) -> list[str]:
    """Warn that VMs cannot move freely between nodes with different systems."""
    mix = _describe_mix(found, settings, "nodes")
    message = (
        f"The nodes run different systems ({mix}), with different QEMU releases and UEFI firmware: live migration "
        "between them can fail, and a UEFI VM can lose its boot entries. Keep each system in its own cluster "
        "(kvm_node_cluster)."
    )
    return [message] if mix else []


def _warn_about_mixed_frontends(found: Mapping[str, Mapping[str, Any]], settings: Settings) -> list[str]:
    """Warn if the front-ends run different operating systems, as they do during a rolling replacement."""
    summary = _describe_mix(found, settings, "frontends")
    if not summary:
        return []
    message = (
        f"The front-ends run different systems ({summary}), with different releases of MariaDB and of the libraries "
        "that OpenNebula uses. Give them the same system, as docs/series.md describes."
    )
    return [message]


def _warn_about_moved_frontends(found: Mapping[str, Mapping[str, Any]], settings: Settings) -> list[str]:
    """Warn if the zone has outdated server addresses, which keep the servers apart until site.yml has run."""
    port = settings.ports.get("one_rpc_port", 2633)
    endpoints = {name: f"http://{address}:{port}/RPC2" for name, address in settings.addresses.items()}
    moved: dict[str, str] = {}
    for facts in found.values():
        listed = enumerate(facts.get("opennebula", {}).get("servers") or ())
        servers = [ZoneServer(number, server["name"], server["endpoint"]) for number, server in listed]
        # An adopted zone may list its servers by host name, which does not show that they have moved.
        servers = [server for server in servers if parse_address(endpoint_key(server.endpoint)[1]) is not None]
        old = {server.name: server.endpoint for server in servers}
        moved.update({name: old[name] for name in find_moved_servers(servers, endpoints)})
    if not moved:
        return []
    summary = ", ".join(f"{name} at {old} (now {endpoints[name]})" for name, old in moved.items())
    message = (
        f"The zone has outdated front-end addresses: {summary}. Run nebula.ha.site with this inventory to update "
        "them on all front-ends without data loss."
    )
    return [message]


def _runs_monitoring(name: str, settings: Settings) -> bool:
    return settings.in_group(name, "frontends") and monitoring.runs_servers(settings.ports)


def _check_memory(name: str, facts: Mapping[str, Any], settings: Settings, limits: Limits) -> list[Finding]:
    parts, monitors = settings.parts.get(name, ()), _runs_monitoring(name, settings)
    memory, needed = facts.get("memory_mb"), limits.needed(limits.memory_mb, parts) + monitors * monitoring.MEMORY_MB
    if memory is None or memory >= needed:
        return []
    subject = f"the host's groups ({', '.join(parts) or 'none'})" + " and monitoring" * monitors
    problem = f"{subject} require at least {needed} MiB"
    return [Finding("memory", f"{memory} MiB", name, problem, "add memory to the host")]


def _is_installed(facts: Mapping[str, Any]) -> bool:
    return is_in_service(facts) or has_zone(facts)


def _check_disk_space(
    name: str, facts: Mapping[str, Any], settings: Settings, limits: Limits, below_mb: int | None = None
) -> list[Finding]:
    parts = settings.parts.get(name, ())
    needs = divide_space(
        limits.needed(limits.disk_mb, parts),
        JOURNAL_MB + limits.needed(LOGS_MB, parts),
        _runs_monitoring(name, settings) * monitoring.DISK_MB,
        _is_installed(facts),
    )
    return list(check_space(name, facts, needs, below_mb))


def _check_host_address(name: str, facts: Mapping[str, Any], address: Any) -> list[Finding]:
    addresses = facts.get("addresses")
    if not address or not addresses or address in addresses:
        return []
    others = ", ".join(sorted(item for item in addresses if not item.startswith(("127.", "::1", "fe80:"))))
    fix = f"set one_address to an address of the host ({others or 'only loopback'}), or configure this address"
    return [Finding("one_address", format_value("", address), name, "no interface of the host has this address", fix)]


def _check_version(name: str, installed: Release | None, wanted: Release | None, upgrading: bool) -> list[Finding]:
    if installed is None or wanted is None or (upgrading and installed < wanted):
        return []
    if installed.series == wanted.series and (wanted.is_series or installed <= wanted):
        return []  # a later release of the same series is a rolling upgrade
    problem = f"the cloud is set to {wanted}, but only upgrades within a series are supported"
    fix = f"set one_version to '{installed}', or reinstall the host"
    if series_of(str(installed)) is None:
        fix = f"upgrade the host to {wanted.series} first, or reinstall it"
    elif installed < wanted:
        fix = f"run nebula.ha.upgrade, {fix}"
    return [Finding("OpenNebula", str(installed), name, problem, fix)]


def check_unfinished_upgrade(found: Mapping[str, Mapping[str, Any]], settings: Settings) -> list[Finding]:
    """Refuse all other playbooks while a front-end has the record of an upgrade, or a host is between two releases.

    At other times, Debian's upgrade must allow the replacement of a host.
    """
    for name, facts in found.items():
        if (record := facts.get("debian_upgrade")) and record["phase"] == INSTALLING:
            fix = f"run `nebula.ha.upgrade -e upgrade_debian={record['target']}`, which finishes it"
            return [Finding("Debian", "", name, "the upgrade of its packages is unfinished", fix)]
    names = [name for name, facts in found.items() if facts.get("upgrade")]
    if settings.upgrading or not names:
        return []
    problem = "an upgrade of OpenNebula is unfinished"
    return [Finding("OpenNebula", "", ", ".join(names), problem, "run nebula.ha.upgrade, which finishes or undoes it")]


def _check_test_double(name: str, facts: Mapping[str, Any], settings: Settings) -> list[Finding]:
    if settings.allow_standin:
        return []
    findings = []
    nebula = facts.get("opennebula", {})
    fix = "use OpenNebula's own packages, or set one_allow_standin: true in a lab inventory"
    if "standin" in str(nebula.get("version") or ""):
        problem = "it is the lab's test double, which cannot run VMs"
        findings.append(Finding("OpenNebula", str(nebula["version"]), name, problem, fix))
    if facts.get("source_is_standin"):
        problem = "it contains the lab's test double, which cannot run VMs"
        findings.append(Finding("one_source", format_value("", settings.source), name, problem, fix))
    return findings


def _has_hung_cephfs(facts: Mapping[str, Any], settings: Settings) -> bool:
    """Return whether the cloud's own CephFS is unresponsive. The stage `storage` rechecks it after Ceph's repair."""
    share = facts.get("share") or {}
    return settings.share == CEPHFS_SOURCE and bool(share.get("mounted")) and share.get("writable") is None


def _warn_about_hung_cephfs(found: Mapping[str, Mapping[str, Any]], settings: Settings) -> list[str]:
    names = ", ".join(name for name, facts in found.items() if _has_hung_cephfs(facts, settings))
    if not names:
        return []
    return [f"{names}: CephFS is unresponsive. nebula.ha.site tries to repair Ceph, and stops if that does not help."]


def _warn_about_sunstone_sessions(settings: Settings) -> list[str]:
    """Check the load balancers' addresses. The inventory alone does not show whether a cloud has Ruby Sunstone."""
    if settings.series.web != "sunstone" or not any("one_web_hosts" in groups for groups in settings.parts.values()):
        return []
    public = ", ".join(
        name
        for name, address in settings.addresses.items()
        if "balancers" in settings.parts.get(name, ()) and not PRIVATE_NETWORKS.match(address)
    )
    if not public:
        return []
    problem = f"Sunstone trusts forwarded client addresses only from private networks, not from {public}"
    return [f"{problem}: all users must log in again when the virtual IP fails over."]


def _check_mounted_storage(name: str, facts: Mapping[str, Any], settings: Settings) -> list[Finding]:
    """Check shared storage that is already mounted. Otherwise the datastore role checks it after mounting."""
    share = facts.get("share") or {}
    if not settings.share or not share.get("mounted") or share.get("writable") or _has_hung_cephfs(facts, settings):
        return []
    problem = describe_storage_error(share.get("writable"))
    return [Finding("one_datastore_source", format_value("", settings.share), name, *problem)]


def _check_image_storage(found: Mapping[str, Mapping[str, Any]], settings: Settings) -> list[Finding]:
    """Reject storage with which a new cloud would not survive a host failure. Running clouds only get advice."""
    frontends = [facts for name, facts in found.items() if settings.in_group(name, "frontends")]
    new = frontends and not any(map(has_zone, frontends))
    guests = any("nodes" in parts for parts in settings.parts.values())
    if not new or not guests:
        return []
    if settings.share and NFS3.search(settings.share_options):
        problem = "NFS 3 keeps the locks of a failed node, so its VMs may not restart on another node"
        options = format_value("", settings.share_options)
        return [Finding("one_datastore_options", options, None, problem, "use vers=4.2, or omit the version")]
    if settings.share or settings.images_without_share:
        return []
    problem = "without shared storage, each image is stored on only one front-end and is lost if that host fails"
    fix = (
        "set it to storage for all front-ends and nodes, add the group ceph_hosts, or accept the risk with "
        "one_allow_local_images: true"
    )
    return [Finding("one_datastore_source", "", None, problem, fix)]


def describe_storage_error(writable: bool | None) -> tuple[str, str]:
    """Return the problem and fix for unusable mounted storage. `writable` is None if it did not respond."""
    if writable is None:
        return "it is mounted but unresponsive", "check the storage server and the network path to it"
    return (
        "oneadmin (9869) cannot write to it",
        "change the directory's owner to 9869:9869 on the server, and export it read-write without all_squash",
    )


def _check_virtual_ip(found: Mapping[str, Mapping[str, Any]], settings: Settings) -> list[Finding]:
    """Report a virtual IP that is in use by a host that is not one of the cloud's load balancers."""
    variable, value = "one_virtual_ip", format_value("", settings.floating)
    fix = "remove the address from that host, or choose an unused address"
    balancers = [name for name in settings.parts if settings.in_group(name, "balancers")]
    findings = []
    foreign_macs = set()
    owners = {mac: name for name, facts in found.items() for mac in facts.get("hardware") or ()}
    for name, facts in found.items():
        allowed = name in balancers or may_hold_virtual_ip(name, found, settings)
        if settings.floating and settings.floating in (facts.get("addresses") or ()) and not allowed:
            findings.append(Finding(variable, value, name, "this host has the address but is not a load balancer", fix))
        foreign_macs |= {mac for mac in facts.get("floating_answers") or () if mac not in owners}
    # An unknown MAC address is foreign only if the facts of all load balancers are available.
    if foreign_macs and set(balancers) <= set(found):
        problem = f"it is in use by a host that is not one of the load balancers ({', '.join(sorted(foreign_macs))})"
        findings.append(Finding(variable, value, None, problem, fix))
    return findings


def _warn_about_time_servers(found: Mapping[str, Mapping[str, Any]], settings: Settings) -> list[str]:
    """Warn before chrony, with the distribution's pool, replaces a service that has the site's own servers."""
    clocks = {name: facts["clock"] for name, facts in found.items() if facts.get("clock", {}).get("replaced")}
    losing = {name: clock["replaced"] for name, clock in clocks.items() if clock["settable"]}
    if settings.ntp_servers or not losing:
        return []
    servers = ", ".join(dict.fromkeys(f'"{server}"' for own in losing.values() for server in own))
    message = (
        f"{', '.join(losing)}: chrony will replace the time service, and ask public servers. "
        f"To keep the current ones, set one_ntp_servers: [{servers}]"
    )
    return [message]


def awaits_time_sync(found: Mapping[str, Mapping[str, Any]], settings: Settings) -> bool:
    """Return whether site.yml is about to give a host chrony or other NTP servers, which may remove a clock skew."""
    clocks = [facts["clock"] for facts in found.values() if "clock" in facts]
    return any(clock["settable"] and clock["servers"] != list(settings.ntp_servers) for clock in clocks)


def check_clocks(found: Mapping[str, Mapping[str, Any]], tolerance: float, awaits_sync: bool = False) -> list[Finding]:
    """Report hosts whose clock skew is certain to exceed the tolerance, unless the awaited sync can correct it.

    Each host's time was read between two readings of the controller's clock, so its offset is known only as an
    interval. Only a gap between two intervals proves skew.
    """
    intervals: dict[str, tuple[float, float]] = {}
    for name, facts in found.items():
        epoch, readings = facts.get("epoch"), facts.get("controller")
        if epoch is not None and readings:
            intervals[name] = (float(epoch) - float(readings["after"]), float(epoch) - float(readings["before"]))
    if len(intervals) < 2:
        return []
    # Compare with the median host, so that the outlier is reported and not its peers.
    median = sorted(intervals, key=lambda name: sum(intervals[name]))[len(intervals) // 2]
    low, high = intervals[median]
    findings = []
    for name, (own_low, own_high) in intervals.items():
        gap = max(own_low - high, low - own_high)
        if gap > tolerance and (gap > CORRECTABLE_SKEW or not awaits_sync):
            way = "ahead of" if own_low > high else "behind"
            problem = f"it is {gap:.1f} s or more {way} {median}, and {tolerance:g} s is the limit"
            fix = (
                "set one_ntp_servers to servers that both hosts reach and run nebula.ha.site, or, if `chronyc sources` "
                "shows a working server, run `chronyc makestep` on the host whose time is wrong"
            )
            if gap > CORRECTABLE_SKEW:
                fix = (
                    "run `date -u -s 'YYYY-MM-DD hh:mm:ss'` with the current UTC time on the host whose time is wrong, "
                    f"because apt needs it before chrony is configured; then {fix}"
                )
            findings.append(Finding("clock", "", name, problem, fix))
    return findings
