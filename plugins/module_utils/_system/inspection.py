# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Inspect a host for the prerequisites in prerequisites.py. Changes nothing; what cannot be read is None."""

from __future__ import annotations

import contextlib
import glob
import grp
import os
import pwd
import re
from collections.abc import Callable, Sequence
from typing import Any

from .facts import read
from .prerequisites import ACCOUNTS, DIRECTORIES, ONEADMIN, SUPERSEDED, Account

# Runs a program in the C locale. Returns its output, which is empty if it is missing or fails.
Run = Callable[..., str]

# The units of the cloud's services and of VMs. Their sockets are no obstacle, and a node has hundreds.
OWN_UNITS = ("nebula-", "opennebula", "ceph-", "machine-qemu", "libvirtd")
WILDCARDS = ("*", "0.0.0.0")  # noqa: S104
SSHD_KEYWORDS = (
    *("allowusers", "denyusers", "allowgroups", "denygroups", "pubkeyauthentication", "authenticationmethods"),
    *("authorizedkeysfile", "forcecommand", "chrootdirectory", "usedns", "usepam"),
    *("disableforwarding", "allowtcpforwarding", "permitopen"),
)


def describe_file_systems(mountinfo: str) -> dict[str, dict[str, Any]]:
    """Return the mount of each directory. `mountinfo` has the format of proc_pid_mountinfo(5)."""
    mounts = [words for words in map(str.split, mountinfo.splitlines()) if len(words) > 5]
    found = {}
    for directory in DIRECTORIES:
        if mount := _find_mount(mounts, os.path.realpath(directory.path)):
            options = [option for option in mount[5].split(",") if option in ("noexec", "ro")]
            found[directory.path] = {"point": mount[4], "device": mount[2], "options": options}
    return found


def _find_mount(mounts: Sequence[list[str]], path: str) -> list[str]:
    """Descend from parent to child as the kernel does, because the table also lists mounts that others hide."""
    above = [one for one in reversed(mounts) if f"{path}/".startswith(f"{one[4].rstrip('/')}/")]
    children = [one for one in above if not any(other[0] == one[1] for other in above if other is not one)]
    found: list[str] = []
    while children:
        found = min(children, key=lambda one: len(one[4]))
        above.remove(found)
        children = [one for one in above if one[1] == found[0]]
    return found


def list_listeners(run: Run, processes: str = "/proc") -> list[dict[str, Any]] | None:
    """Return the listening sockets that accept IPv4, except the cloud's own."""
    output = run("ss", "--no-header", "--listening", "--numeric", "--tcp", "--udp", "--processes")
    found, activated = [], None
    for protocol, local, rest in re.findall(r"(?m)^(tcp|udp) +\S+ +\d+ +\d+ +(\S+:\d+) (.*)", output):
        host, _colon, port = local.rpartition(":")
        address = host.partition("%")[0].strip("[]").removeprefix("::ffff:")
        # ss prints * for a socket of both families, and :: for one that is limited to IPv6.
        if ":" in address:
            continue
        programs = {int(pid): name for name, pid in re.findall(r'\("(.*?)",pid=(\d+),', rest)}
        pid = min(programs, default=0)
        if pid == 1:
            activated = activated or run("systemctl", "list-sockets", "--no-legend", "--full")
            units = re.findall(rf"(?m)^\S*:{port} +(\S+)", activated)
        else:
            units = re.findall(r"(?m)/([^/\n]+\.(?:service|scope))(?=/|$)", read(f"{processes}/{pid}/cgroup"))
        unit = units[-1] if units else ""
        if not unit.startswith(OWN_UNITS):
            place = {"protocol": protocol, "address": "" if address in WILDCARDS else address, "port": int(port)}
            found.append({**place, "program": programs.get(pid, ""), "unit": unit})
    return found if output else None


def describe_sshd(run: Run, address: str, directory: str = "/etc/ssh") -> dict[str, Any] | None:
    """Return the values of the settings that apply when oneadmin logs in from an address, which may be empty."""
    output = run("sshd", "-T", "-C", f"user={ONEADMIN.name}" + (f",host={address},addr={address}" if address else ""))
    settings: dict[str, list[str]] = {}
    for keyword, *values in filter(None, map(str.split, output.splitlines())):
        if keyword.lower() in SSHD_KEYWORDS:
            settings.setdefault(keyword.lower(), []).extend(values)
    # sshd -T lists addresses whether or not they are configured.
    files = (f"{directory}/sshd_config", *glob.glob(f"{directory}/sshd_config.d/*.conf"))
    binds = any(re.search(r"(?im)^\s*ListenAddress\b", read(path)) for path in files)
    return {**settings, "has_listen_address": binds} if output else None


def describe_accounts() -> dict[str, dict[str, Any]]:
    """Return who has each account's name and ID, locally or in a directory."""
    return {account.name: _describe_account(account) for account in ACCOUNTS}


def _describe_account(account: Account) -> dict[str, Any]:
    found: dict[str, Any] = {}
    with contextlib.suppress(KeyError):
        user = pwd.getpwnam(account.name)
        found.update(uid=user.pw_uid, home=user.pw_dir, shell=user.pw_shell)
        found["groups"] = [grp.getgrgid(gid).gr_name for gid in os.getgrouplist(account.name, user.pw_gid)]
    with contextlib.suppress(KeyError):
        found["gid"] = grp.getgrnam(account.name).gr_gid
    with contextlib.suppress(KeyError):
        found["uid_owner"] = pwd.getpwuid(account.id).pw_name
    with contextlib.suppress(KeyError):
        found["gid_owner"] = grp.getgrgid(account.id).gr_name
    return found


def describe_kvm(root: str, container: bool, bare_metal: bool) -> dict[str, Any]:
    """Return whether the host has KVM, and what explains its absence."""
    # The first processor is enough, and the file is slow to read on a large server.
    with open("/proc/cpuinfo", encoding="utf-8", errors="replace") as handle:
        flags = next((line.split() for line in handle if line.startswith("flags")), [])
    return {
        "present": os.path.exists(os.path.join(root, "dev/kvm")),
        "flag": next((flag for flag in ("vmx", "svm") if flag in flags), ""),
        "platform": "container" if container else "metal" if bare_metal else "vm",
    }


def list_removals(run: Run, packages: Sequence[str], architecture: str) -> list[str]:
    """Return the manually installed packages that apt would remove for these, as far as its lists are known."""
    # A pattern may match nothing, whereas an unknown name is an error. With the empty paths, apt writes no cache.
    names = ",".join(f"?exact-name({name})" for name in packages)
    wanted = f"?and(?or(?architecture({architecture}),?architecture(all)),?or({names}))"
    uncached = ("--option=Dir::Cache::pkgcache=", "--option=Dir::Cache::srcpkgcache=")
    # --simulate would also order the installation, which takes several times as long.
    options = ("--print-uris", "--yes", "--no-install-recommends", "--no-upgrade")
    plan = re.search(r"will be REMOVED:\n((?: .*\n)+)", run("apt-get", *uncached, *options, "install", wanted))
    removed = set(re.findall(r" ([^\s:*]+)", plan[1] if plan else "")) - set(SUPERSEDED)
    return sorted(removed & set(run("apt-mark", *uncached, "showmanual").split())) if removed else []
