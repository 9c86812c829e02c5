# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The tables of what `site` needs of a host, besides the ports in _network/ports.py. No I/O.

preflight_facts inspects every row, and preflight judges those of the host's groups.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass

from .._network.ports import CEPH_HOSTS, GROUPS, PACKAGED
from .._opennebula.series import EVERY_NODE_SCRIPTS, of_every


@dataclass(frozen=True)
class Account:
    """A user and a group of the same name, which a package creates with a fixed ID."""

    name: str
    id: int
    groups: tuple[str, ...]
    # If given, an existing account must have this home and the ID. Otherwise only the ID must be free.
    home: str = ""


ONEADMIN = Account("oneadmin", 9869, PACKAGED, "/var/lib/one")
ACCOUNTS = (ONEADMIN, Account("ceph", 64045, (CEPH_HOSTS,)))


@dataclass(frozen=True)
class Directory:
    """A directory that the roles write to."""

    path: str
    contents: str
    # Its part of the host's disk requirement.
    percent: int = 0
    # The groups whose hosts run programs from it.
    executed_by: tuple[str, ...] = ()
    # Whether it fills during the installation, and not afterwards.
    static: bool = False


# Logs have their own sizes, and STATE gets what is left.
LOGS = Directory("/var/log", "logs")
STATE = Directory("/var/lib", "the cloud's state")
# The nodes' drivers of every series, by path, because a host is inspected before the series is known.
DRIVERS = {path: Directory(path, "OpenNebula's drivers", executed_by=("nodes",)) for path in EVERY_NODE_SCRIPTS}
DIRECTORIES = (
    Directory("/etc", "the configuration"),
    Directory("/usr", "packages", 50, static=True),
    Directory("/usr/local", "this collection's programs", executed_by=GROUPS),
    Directory("/var/cache", "apt's downloads", 10, static=True),
    STATE,
    Directory(ONEADMIN.home, "OpenNebula's drivers", executed_by=("frontends",)),
    LOGS,
    Directory("/var/tmp", "temporary files", 5),  # noqa: S108
    *DRIVERS.values(),
)

# The system's files that the roles, or the packages' scripts, edit.
EDITED_FILES = ("/etc/fstab", "/etc/group", "/etc/hostname", "/etc/hosts", "/etc/passwd", "/etc/shadow")
# The kernel modules that load on demand, and the packaged units that the roles start, by the groups that need them.
KERNEL_MODULES = {
    "nf_tables": GROUPS,
    "fuse": ("frontends", "nodes"),
    **dict.fromkeys(("br_netfilter", "bridge", "ip_set", "nf_conntrack", "tun"), ("nodes",)),
}
UNITS = {
    "haproxy.service": ("balancers",),
    "keepalived.service": ("balancers",),
    "mariadb.service": ("frontends",),
    "memcached.service": ("caches",),
    **dict.fromkeys(("libvirtd.service", "libvirtd.socket", "libvirtd-ro.socket", "virtlogd.socket"), ("nodes",)),
}

# The packages of each group. A test compares them with the roles' defaults.
_COMMON = ("ca-certificates", "logrotate", "nftables", "tzdata")
_PACKAGES = {
    "frontends": (
        *of_every("frontend_packages"),
        *("ceph-common", "haproxy", "mariadb-server", "python3-aiohttp", "python3-pymysql", "python3-zmq", "sshfs"),
    ),
    "one_web_hosts": (*of_every("web_packages"), "haproxy"),
    "nodes": (*of_every("node_packages"), "ceph-common", "qemu-block-extra"),
    "balancers": ("haproxy", "iproute2", "keepalived", "python3-cryptography"),
    "caches": ("memcached",),
    CEPH_HOSTS: ("ceph-mds", "ceph-mgr", "ceph-mon", "ceph-osd", "udev"),
}
# apt may remove these, because a package of the table takes over their job.
SUPERSEDED = ("fuse",)


def list_packages(groups: Iterable[str]) -> list[str]:
    """Return the packages that `site` installs on a host in the given groups."""
    return sorted({*_COMMON, *(name for group in groups for name in _PACKAGES.get(group, ()))})
