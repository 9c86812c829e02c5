# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide from the hosts' releases and records what is left of an upgrade of Debian. No I/O."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import asdict, dataclass, field
from typing import Any

from ansible_collections.nebula.ha.plugins.module_utils._opennebula.releases import declared, packaged
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.series import NEWEST, series_of
from ansible_collections.nebula.ha.plugins.module_utils._system import debian_record as phases

from .._settings.distributions import SYSTEMS

TARGETS = {release: system for (name, release), system in SYSTEMS.items() if name == "debian" and system.upgrade}
_AFTER_SITE = (phases.CONFIGURED, phases.REBOOTING, phases.REBOOTED)
_BEFORE_REBOOT = (phases.INSTALLED, phases.CONFIGURED)
_TURNS = {
    phases.LEAVING: "packages",
    phases.INSTALLING: "packages",
    phases.RETURNING: "resume",
    phases.REBOOTING: "reboot",
}


@dataclass(frozen=True)
class Host:
    """A reachable host."""

    system: str
    release: str
    opennebula: str = ""
    deployed: bool = True
    # From its record.
    phase: str = ""
    target: str = ""


@dataclass(frozen=True)
class Cloud:
    """What the inventory and the zone say."""

    # All hosts, including unreachable ones.
    names: Sequence[str]
    frontends: Sequence[str] = ()
    ceph_hosts: Sequence[str] = ()
    leader: str = ""
    # The value of one_version.
    version: str = ""


@dataclass(frozen=True)
class Plan:
    """The work that is left. The lists of hosts are in the order of their turns."""

    # With one of these, nothing may be done.
    errors: list[str] = field(default_factory=list)
    # With one of these, only the hosts in `interrupted` may be finished.
    refusals: list[str] = field(default_factory=list)
    # The two releases, and the new one's values in distributions.py.
    step: dict[str, Any] = field(default_factory=dict)
    opennebula: str = ""
    is_resumed: bool = False
    # Whether Ceph has been upgraded and the inventory applied.
    is_configured: bool = False
    # The hosts that an earlier run may have left out of service, each with one of _TURNS, or `return`.
    interrupted: dict[str, str] = field(default_factory=dict)
    packages: list[str] = field(default_factory=list)
    reboots: list[str] = field(default_factory=list)


def _describe_step(target: str) -> dict[str, Any]:
    source, system = str(int(target) - 1), TARGETS[target]
    codenames = [SYSTEMS["debian", source].codename, system.codename]
    values = {"source": source, "target": target, "codenames": codenames, "ceph_release": system.ceph_release}
    return {**values, **asdict(system)["upgrade"]}


def _check_releases(hosts: Mapping[str, Host], cloud: Cloud, source: str, target: str) -> Iterator[str]:
    for name, host in hosts.items():
        if host.target not in ("", target):
            yield f"{name}: an upgrade to Debian {host.target} is unfinished: set upgrade_debian to {host.target}."
        elif host.system != "debian" or (host.release not in (source, target) and host.phase != phases.INSTALLING):
            yield f"{name} runs {host.system} {host.release}, but only Debian {source} can be upgraded to {target}."
    wanted = declared(cloud.version)
    for release in sorted({found for host in hosts.values() if (found := packaged(host.opennebula))}):
        if target not in (series_of(str(release)) or NEWEST).systems["debian"]:
            yield (
                f"OpenNebula {release.series} is not packaged for Debian {target}. First upgrade it to {NEWEST.name}: "
                "set one_version, and run nebula.ha.upgrade without upgrade_debian."
            )
        elif wanted and (wanted.series != release.series or not (wanted.is_series or wanted == release)):
            yield (
                f"one_version is {wanted}, but the cloud runs {release}, and one run changes either Debian or "
                f"OpenNebula: set one_version to '{release}', or change OpenNebula first."
            )


def _check_members(hosts: Mapping[str, Host], cloud: Cloud, target: str, is_resumed: bool) -> Iterator[str]:
    replace = f", or replace it with a blank host with Debian {target} and run nebula.ha.site" if is_resumed else ""
    for name in cloud.names:
        if name not in hosts:
            yield f"{name} is unreachable: bring it back{replace}."
        elif not hosts[name].deployed:
            yield f"{name} is not deployed yet: run nebula.ha.site."


def plan_debian_upgrade(typed: object, hosts: Mapping[str, Host], cloud: Cloud) -> Plan:
    """Plan the upgrade to the release that the operator has typed."""
    if (target := str(typed)) not in TARGETS:
        return Plan(
            [f"upgrade_debian is '{typed}', but must be the number of the new release: write {' or '.join(TARGETS)}."]
        )
    step = _describe_step(target)
    is_resumed = any(host.phase for host in hosts.values())
    interrupted = {name: _TURNS[host.phase] for name, host in hosts.items() if host.phase in _TURNS}
    unrecorded = [name for name, host in hosts.items() if not host.phase]
    # The zone and Ceph still have a replaced host in maintenance.
    replaced = (name for name in unrecorded if is_resumed and hosts[name].release == target and hosts[name].deployed)
    order = sorted(hosts, key=lambda name: (name == cloud.leader, name in cloud.frontends, name))
    outdated = [name for name in unrecorded if hosts[name].release != target]
    releases = (packaged(hosts[name].opennebula) for name in cloud.frontends if name in hosts)
    return Plan(
        errors=list(_check_releases(hosts, cloud, step["source"], target)),
        refusals=list(_check_members(hosts, cloud, target, is_resumed)),
        step=step,
        opennebula=str(next(filter(None, releases), "")),
        is_resumed=is_resumed,
        is_configured=any(host.phase in _AFTER_SITE for host in hosts.values()),
        interrupted={**interrupted, **dict.fromkeys(replaced, "return")},
        packages=[name for name in order if hosts[name].phase == phases.PLANNED or name in outdated],
        reboots=[name for name in order if hosts[name].phase in _BEFORE_REBOOT and name in cloud.ceph_hosts],
    )
