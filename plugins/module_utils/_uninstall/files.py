# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Recognize the collection's files on a host, and delete files without leaving their file system."""

from __future__ import annotations

import os
import re
from collections.abc import Collection, Iterator
from pathlib import Path

from .._opennebula.series import EVERY_NODE_SCRIPTS

# Where the roles put files among those of others. A copy of the collection or an inventory elsewhere is never searched.
SEARCHED = (
    *("etc/apparmor.d", "etc/apt", "etc/ceph", "etc/chrony", "etc/haproxy", "etc/keepalived", "etc/libvirt/hooks"),
    *("etc/memcached.conf", "etc/mysql", "etc/needrestart", "etc/ssh", "etc/sysctl.d", "etc/systemd/system"),
    *("etc/systemd/system-preset", "etc/tmpfiles.d", "etc/udev", "usr/lib/one/sunstone/routes", "usr/local/bin"),
    *(
        "usr/local/sbin",
        "usr/local/share/bash-completion",
        "usr/local/share/ca-certificates",
        "usr/share/keyrings",
        "usr/lib/one/ruby",
        "usr/lib/one/mads",
    ),
)
# Files and directories that have neither the header nor the collection's name. The patterns are globs.
UNMARKED = (
    *("etc/apt/keyrings/opennebula.asc", "etc/haproxy/one.pem*", "var/lib/one/.ssh/id_rsa", "var/tmp/sunstone"),
    *("var/lib/one/.ssh/id_rsa.pub", "run/nebula-guard", "run/nebula-restore", "run/nebula-drill*"),
    *(
        "usr/local/lib/nebula-ha",
        "var/lib/nebula-ha-onecfg",
        "var/lib/nebula-ha-rollback",
        "var/lib/nebula-ha-debian",
        "var/lib/nebula-ha-updating",
        "var/lib/nebula-ha-upgrade",
        "var/lib/nebula-ha-remounting",
        "var/lib/nebula-ha-ceph-rotation.json",
        "var/lib/nebula-ha-adoption",
    ),
    *("var/lib/nebula-ha-conversion", "var/lib/one/.nebula-logs.status", "var/lib/nebula-vm-filter"),
    *("run/nebula-vm-filter", "etc/sudoers.d/nebula-ha-vm-filter", "etc/sudoers.d/nebula-ha-backup"),
    *("var/cache/nebula-guestfs", "run/nebula-alive"),
    *("var/tmp/nebula-scratch", "var/tmp/.nebula-staging-*", "run/nebula-image"),
    *(path.lstrip("/") for path in EVERY_NODE_SCRIPTS),
)
# Files of others that get marked blocks. The block in /etc/hosts stays, because sudo resolves the host name.
WITH_BLOCKS = (
    *("etc/ssh/ssh_known_hosts", "etc/libvirt/qemu.conf", "etc/libvirt/libvirtd.conf", "etc/default/libvirt-guests"),
    *("etc/apparmor.d/local/abstractions/libvirt-qemu", "var/lib/one/.ssh/authorized_keys", "var/lib/one/.curlrc"),
)
# These files show which data is the cloud's, so they stay as long as it does.
CEPH_CONF = "etc/ceph/ceph.conf"
MARIADB_CONF = "etc/mysql/mariadb.conf.d/90-opennebula.cnf"
ONED_DROP_IN = "etc/systemd/system/opennebula.service.d/nebula-ha.conf"
# The host needs its network configuration to stay reachable.
_BOOT_WAIT = "etc/systemd/system/systemd-networkd-wait-online.service.d/20-nebula-ha.conf"
_BRIDGE_MTU = (
    "etc/systemd/system/nebula-bridge-mtu.service",
    "etc/systemd/system/systemd-networkd.service.d/nebula-bridge-mtu.conf",
)
_KEPT = (CEPH_CONF, MARIADB_CONF, ONED_DROP_IN, _BOOT_WAIT, *_BRIDGE_MTU)
# The roles' programs and units all have the header, so one that has only the collection's name is the operator's.
_HEADER_ONLY = ("etc/systemd/system", "usr/local/bin", "usr/local/sbin")
HEADER_LINES = 4
# Names alone would not do: the overlay network Nebula has programs such as nebula-cert.
_NAME = re.compile(r"(\w+-)?nebula-ha([-.].*)?")
_HEADER = re.compile(rb"(#|--) (A libvirt hook, w|W)ritten by nebula\.ha\b")
_BLOCK = re.compile(r"(?m)^# BEGIN (.+, written by nebula\.ha\.\w+)\n(?:(?!# BEGIN ).*\n)*?# END \1$\n?")


def has_header(path: Path) -> bool:
    """Return whether a file begins with the comment that the roles write."""
    if path.is_symlink() or not path.is_file():
        return False
    with path.open("rb") as handle:
        return any(map(_HEADER.match, handle.read(1024).split(b"\n")[:HEADER_LINES]))


def find_own(root: Path) -> list[Path]:
    """Return the files that have the collection's header or name, except those that must stay."""
    found = (path for top in SEARCHED for path in (root / top, *sorted((root / top).rglob("*"))))
    files = (path for path in found if not path.is_dir() and str(path.relative_to(root)) not in _KEPT)
    return [path for path in files if has_header(path) or _has_name(path, root)]


def _has_name(path: Path, root: Path) -> bool:
    eligible = not path.is_symlink() and str(path.parent.relative_to(root)) not in _HEADER_ONLY
    return eligible and bool(_NAME.fullmatch(path.name))


def list_unit_directories(unit: str) -> Iterator[str]:
    """Yield the directories that systemd creates for a unit, given the unit's text."""
    for kind, name in re.findall(r"(?m)^(State|Runtime)Directory=(nebula-[\w-]+)$", unit):
        yield f"{'var/lib' if kind == 'State' else 'run'}/{name}"


def remove_blocks(text: str) -> str:
    """Return a file's text without the collection's marked blocks."""
    return _BLOCK.sub("", text)


def remove_mount(fstab: str, path: str) -> str:
    """Return fstab without the lines that mount something at a path."""
    return "".join(line for line in fstab.splitlines(keepends=True) if line.partition("#")[0].split()[1:2] != [path])


def delete(path: Path, mounts: Collection[str], check_mode: bool) -> bool:
    """Delete a file or tree, except for mounts and the targets of links. Return whether there was something."""
    real = path.parent.resolve() / path.name
    if str(real) in mounts or not os.path.lexists(real):
        return False
    if real.is_symlink() or not real.is_dir():
        if not check_mode:
            real.unlink()
        return True
    deleted = [delete(child, mounts, check_mode) for child in real.iterdir()]
    if any(point.startswith(f"{real}/") for point in mounts):
        return any(deleted)
    if not check_mode:
        real.rmdir()
    return True
