# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether the hosts can be upgraded to the next release of Debian. No I/O."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from fnmatch import fnmatchcase
from typing import Any

from ansible_collections.nebula.ha.plugins.module_utils._opennebula.releases import packaged
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.series import NEWEST

# For apt's lists, logs, and the old files of the package that dpkg is unpacking.
MARGIN_MB = 500
# Below Ceph's mon_data_avail_crit, a monitor shuts down.
MONITOR_PERCENT = 5
BACKUP_AGE_S = 24 * 3600
# OpenNebula's packages are checked apart, and Debian drops the old kernels from its lists.
_NOT_FOREIGN = ("opennebula*", "nodejs", "linux-image-[0-9]*", "linux-headers-[0-9]*", "linux-kbuild-[0-9]*")
_NEEDED = {
    *NEWEST.frontend_packages,
    *NEWEST.node_packages,
    *NEWEST.web_packages,
    *NEWEST.ssh_packages,
    *("ceph-common", "ceph-fuse", "ceph-mds", "ceph-mgr", "ceph-mon", "ceph-osd", "glusterfs-client", "nfs-common"),
    *("chrony", "haproxy", "keepalived", "mariadb-server", "memcached", "python3", "systemd-sysv"),
    *("bridge-utils", "ifenslave", "ifupdown", "ifupdown2", "netplan.io", "network-manager", "linux-image-amd64"),
}
_PATHS = {"packages": "/usr", "downloads": "/var/cache/apt", "kernel": "/boot", "monitor": "/var/lib/ceph/mon"}


@dataclass(frozen=True)
class Survey:
    """What the module debian_survey has found on a host. See also _system/apt_rehearsal.py."""

    # The installed packages.
    versions: Mapping[str, str]
    held: Sequence[str] = ()
    incomplete: Sequence[str] = ()
    too_old: Sequence[str] = ()
    foreign: Sequence[str] = ()
    nic_problems: Sequence[str] = ()
    # Either makes grub-pc's postinst fail when it cannot ask.
    missing_grub_disks: Sequence[str] = ()
    needs_grub_disk: bool = False
    # `device`, `free_mb` and `total_mb`, by the keys of _PATHS.
    space: Mapping[str, Mapping[str, int]] = field(default_factory=dict)
    # Whether the URL of OpenNebula's repository ends like upstream's for the old release.
    names_old_release: bool = False
    apt_error: str = ""
    installs: Mapping[str, str] = field(default_factory=dict)
    removals: Sequence[str] = ()
    download_mb: int = 0
    growth_mb: int = 0
    ruby_abis: Sequence[str] = ()

    def get_future_major(self, package: str) -> int:
        """Return the first number of a package's version after the upgrade, or 0."""
        match = re.match(r"(?:\d+:)?(\d+)", self.installs.get(package) or self.versions.get(package, ""))
        return int(match[1]) if match else 0


def _check_packages(survey: Survey, step: Mapping[str, Any], accepted: Sequence[str]) -> Iterator[str]:
    if survey.held:
        yield f"packages are on hold: run `sudo apt-mark unhold {' '.join(survey.held)}`"
    if survey.incomplete:
        yield f"dpkg has not finished with {', '.join(survey.incomplete)}: run nebula.ha.site"
    for name in survey.too_old:
        yield (
            f"{name} is {survey.versions[name]}, but the upgrade needs {step['minimum_versions'][name]}: "
            f"run `sudo apt-get update && sudo apt-get install {name}`"
        )
    if survey.missing_grub_disks or survey.needs_grub_disk:
        cause = f"cannot find {', '.join(survey.missing_grub_disks)}" if survey.missing_grub_disks else "has no disk"
        yield f"grub-pc {cause} for the boot loader: run `sudo dpkg-reconfigure grub-pc`, and select the boot disks"
    patterns = (*_NOT_FOREIGN, *accepted)
    if foreign := [name for name in survey.foreign if not any(fnmatchcase(name, pattern) for pattern in patterns)]:
        yield (
            f"packages that are not Debian's can break the upgrade ({', '.join(foreign)}): "
            "remove them, or accept them in upgrade_debian_foreign_packages"
        )


def _check_rehearsal(survey: Survey, step: Mapping[str, Any]) -> Iterator[str]:
    target, (old, new) = step["target"], step["codenames"]
    own = {name: version for name, version in survey.versions.items() if name.startswith("opennebula")}
    fix = f"point one_source at the build for Debian {target} of the same release"
    if own and (survey.names_old_release or (survey.ruby_abis and step["ruby_abi"] not in survey.ruby_abis)):
        yield f"one_source has OpenNebula's packages for another system: {fix}"
    if survey.apt_error:
        yield f"apt cannot plan the upgrade to {new} ({survey.apt_error}): correct that source or package"
        return
    if (major := survey.get_future_major("base-files")) != int(target):
        yield f"apt would install Debian {major}: name {old} in its sources, and remove pins and APT::Default-Release"
        return
    if lacking := [name for name in own if packaged(survey.installs.get(name, "")) != packaged(own[name])]:
        yield f"apt cannot install {', '.join(lacking)} of OpenNebula {packaged(own[lacking[0]])} again: {fix}"
    if needed := sorted(_NEEDED.intersection(survey.removals).difference(own)):
        yield f"apt would remove {', '.join(needed)}: remove the package or the pin that conflicts with {new}"


def _check_space(survey: Survey, boot_mb: int) -> Iterator[str]:
    needs = {"packages": survey.growth_mb + MARGIN_MB, "downloads": survey.download_mb, "kernel": boot_mb}
    totals: Counter[int] = Counter()
    for use, space in survey.space.items():
        totals[space["device"]] += needs.get(use, space["total_mb"] * MONITOR_PERCENT // 100)
    for use, space in survey.space.items():
        if (needed := totals.pop(space["device"], 0)) > space["free_mb"]:
            yield f"{_PATHS[use]} has {space['free_mb']} MB free, but the upgrade needs {needed} MB: free some space"


def check_surveys(surveys: Mapping[str, Survey], step: Mapping[str, Any], accepted: Sequence[str]) -> list[str]:
    """Return a sentence for each obstacle, with all hosts that have it. `accepted` are patterns of foreign packages."""
    hosts: dict[str, list[str]] = {}
    for name, survey in surveys.items():
        packages = (*_check_packages(survey, step, accepted), *_check_rehearsal(survey, step))
        for problem in (*packages, *_check_space(survey, step["boot_mb"]), *survey.nic_problems):
            hosts.setdefault(problem, []).append(name)
    return [f"{', '.join(names)}: {problem}." for problem, names in hosts.items()]


def check_backup(backups: Mapping[str, Any] | None) -> list[str]:
    """Require a recent backup, given the entry `backups` of the cloud's health."""
    if backups and backups["age"] is not None and backups["age"] <= BACKUP_AGE_S:
        return []
    fix = (
        "run nebula.ha.backup" if backups else "set one_backup_repository, and run nebula.ha.site and nebula.ha.backup"
    )
    other = "If you have your own, pass `-e upgrade_debian_require_backup=false`."
    return [f"There is no backup of the last {BACKUP_AGE_S // 3600} hours: {fix}. {other}"]
