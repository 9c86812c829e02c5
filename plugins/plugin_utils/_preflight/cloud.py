# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validate the cloud's topology: groups, load balancers, ports, caches, storage and hosts being removed."""

from __future__ import annotations

import difflib
import re
from collections.abc import Mapping, Sequence
from collections.abc import Set as AbstractSet
from dataclasses import dataclass
from typing import Any

from ansible_collections.nebula.ha.plugins.module_utils._ceph.identity import AES256K_KEY
from ansible_collections.nebula.ha.plugins.module_utils._network.ports import (
    CEPH_HOSTS,
    GROUPS,
    VIRTUAL_IP,
    Claim,
    claims,
    collisions,
    map_host_groups,
)
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.series import NEWEST, series_of

from .findings import Finding, format_value

# Similarity above which a name is treated as a typo: one extra, missing or wrong letter.
TYPO_SIMILARITY = 0.82
# Mount options that lose data, because oned and VMs get an I/O error when they should wait.
SOFT_MOUNT_OPTIONS = ("soft", "softerr", "softreval")
# Those of NFS (nfs(5)), CIFS, OCFS2 and GFS2. QEMU locks its disks with fcntl, which local_lock=flock leaves alone.
LOCAL_LOCK_OPTIONS = ("nolock", "local_lock=posix", "local_lock=all", "nobrl", "localflocks")
# Common names of file system types, mapped to the names that mount expects.
FSTYPE_ALIASES = {"gluster": "glusterfs", "cephfs": "ceph", "nfsv3": "nfs", "nfs3": "nfs", "nfsv4": "nfs4"}
# A space before a slash means that a whole line of fstab was pasted.
NFS_WITH_SPACES = r"\S+:/(\S| (?!/))+"
CEPH_NAME = r"[A-Za-z0-9_.][A-Za-z0-9_.-]*"
# 28 bytes in base64
CEPH_KEY = rf"[A-Za-z0-9+/]{{38}}==|{AES256K_KEY.pattern}"
# The private networks from which Sunstone trusts a forwarded client address. Otherwise it binds the session to the load
# balancer's address.
PRIVATE_NETWORKS = re.compile(r"(10|192\.168|172\.(1[6-9]|2\d|3[01]))\.")


@dataclass(frozen=True)
class Cloud:
    """An inventory: its groups, each host's variables, and the values shared by all hosts.

    `unresolved` lists the shared variables that differ between hosts or cannot be rendered. Their errors have already
    been reported.
    """

    groups: Mapping[str, Sequence[str]]
    hosts: Mapping[str, Mapping[str, Any]]
    values: Mapping[str, Any]
    unresolved: AbstractSet[str] = frozenset()

    def staying(self, group: str) -> list[str]:
        """Return the hosts of a group, except those being removed."""
        leaving = self.values.get("one_leaving", ())
        return [name for name in self.groups.get(group, ()) if name not in leaving]

    def text(self, variable: str) -> str:
        """Return a shared variable if it is a string, otherwise an empty string."""
        value = self.values.get(variable)
        return value if isinstance(value, str) else ""

    @property
    def has_shared_storage(self) -> bool:
        """Whether the inventory names shared storage, or the cloud's own Ceph provides it."""
        return bool(self.text("one_datastore_source") or self.staying(CEPH_HOSTS))


def check_group_names(groups: Mapping[str, Sequence[str]]) -> list[Finding]:
    """Report probably misspelled group names whose hosts are missing from the intended group."""
    findings = []
    for name, members in groups.items():
        intended = find_intended_group(name)
        stray = [host for host in members if host not in groups.get(intended, ())] if intended else []
        if stray:
            problem = f"the collection does not use this group, whose name resembles {intended}"
            fix = f"rename it to {intended}, or to a less similar name if it is unrelated"
            findings.append(Finding(f"group {name}", ", ".join(stray), None, problem, fix))
    return findings


def find_intended_group(name: str) -> str:
    """Return the known group that a name misspells, or an empty string if the name is correct or unrelated."""
    if name in GROUPS:
        return ""
    plain = re.sub(r"[-_ ]", "", name.lower())
    close = difflib.get_close_matches(plain, GROUPS, n=1, cutoff=TYPO_SIMILARITY)
    return close[0] if close else ""


def check_topology(cloud: Cloud) -> list[Finding]:
    """Return all errors in the cloud's topology."""
    return [
        *_check_leaving(cloud),
        *_check_balancers(cloud),
        *_check_caches(cloud),
        *_check_ports(cloud),
        *_check_shared_storage(cloud),
        *_check_ceph(cloud),
    ]


def _check_leaving(cloud: Cloud) -> list[Finding]:
    known = {name for members in cloud.groups.values() for name in members}
    unknown = [name for name in cloud.values.get("one_leaving", ()) if name not in known]
    if not unknown:
        return []
    fix = "use inventory host names, and keep each host in the inventory until it has been removed"
    return [Finding("one_leaving", ", ".join(unknown), None, "the inventory has no such host", fix)]


def _check_balancers(cloud: Cloud) -> list[Finding]:
    findings = []
    names = cloud.staying("balancers")
    floating = cloud.values.get("one_virtual_ip")
    if len(names) > 2:
        problem = "the virtual IP supports at most two load balancers"
        findings.append(Finding("group balancers", ", ".join(names), None, problem, "keep two hosts in the group"))
    if len(names) > 1 and not floating and "one_virtual_ip" not in cloud.unresolved:
        problem = f"{' and '.join(names)} are load balancers, and need a virtual IP to fail over"
        fix = "set it to an unused address in one_subnet, or keep only one load balancer"
        findings.append(Finding("one_virtual_ip", "", None, problem, fix))
    if floating and not names:
        fix = "add one or two hosts to the group balancers, or leave the variable empty"
        findings.append(
            Finding(
                "one_virtual_ip",
                format_value("", floating),
                None,
                "there is no load balancer to hold the virtual IP",
                fix,
            )
        )
    return findings


def _check_caches(cloud: Cloud) -> list[Finding]:
    if not cloud.staying("one_web_hosts") or cloud.staying("caches"):
        return []
    problem = f"the web interface on {', '.join(cloud.staying('one_web_hosts'))} needs a cache for its sessions"
    fix = "add a host to the group, or two for redundancy"
    return [Finding("group caches", "empty", None, problem, fix)]


def _check_ports(cloud: Cloud) -> list[Finding]:
    """Report each port conflict between two services once, with all affected hosts."""
    conflicts: dict[tuple[str, str, int], tuple[Claim, Claim, list[str]]] = {}
    table = (series_of(cloud.text("one_version")) or NEWEST).ports
    for name, parts in map_host_groups({group: cloud.staying(group) for group in GROUPS}).items():
        address = str(cloud.hosts[name].get("one_address", name))
        bindings = claims(table, set(parts), address, cloud.text("one_virtual_ip"), cloud.values)
        for one, other in collisions(bindings):
            key = (_describe_listener(one), _describe_listener(other), one.number)
            conflicts.setdefault(key, (one, other, []))[2].append(name)
    return [_describe_conflict(one, other, names, cloud) for one, other, names in conflicts.values()]


def _describe_listener(claim: Claim) -> str:
    return f"{claim.port.service} (role {claim.port.role})"


def _describe_conflict(one: Claim, other: Claim, names: Sequence[str], cloud: Cloud) -> Finding:
    wanted = f"{_describe_listener(one)} and {_describe_listener(other)}"
    address = one.address or other.address
    where = f" on {address}" if address and len(names) == 1 else ""
    # Do not suggest changing one_rpc_port, which preflight would reject.
    variables = [claim.port.variable for claim in (one, other) if claim.port.variable not in ("", "one_rpc_port")]
    fixes = [f"set {' or '.join(dict.fromkeys(variables))} to another port"] if variables else []
    if VIRTUAL_IP in (one.port.listens, other.port.listens) and not cloud.text("one_virtual_ip"):
        fixes.append("give the load balancer a virtual IP with one_virtual_ip")
    fixes.append("run the services on different hosts")
    problem = f"{wanted} both use it{where}"
    return Finding(f"port {one.number}", "", ", ".join(names), problem, ", or ".join(fixes))


def _check_shared_storage(cloud: Cloud) -> list[Finding]:
    source = cloud.values.get("one_datastore_source")
    if not source:
        return []
    findings = []
    fstype = cloud.values.get("one_datastore_fstype")
    if re.search(r"\s", source) and not (fstype in ("nfs", "nfs4") and re.fullmatch(NFS_WITH_SPACES, source)):
        problem = "it contains whitespace, and only the directory names of an NFS export may contain plain spaces"
        fix = "write only the source, such as storage1:/export/one"
        findings.append(Finding("one_datastore_source", format_value("", source), None, problem, fix))
    elif fstype in ("nfs", "nfs4", "glusterfs") and not re.match(r"(?!\w+://)([^:/]+(:.*)?|\[.+\]):/", source):
        fix = f"use the form server:/directory for {fstype}"
        problem = "it does not specify a server and a directory"
        findings.append(Finding("one_datastore_source", format_value("", source), None, problem, fix))
    if fstype is not None and not (isinstance(fstype, str) and re.fullmatch(r"[a-z][a-z0-9._-]*", fstype)):
        fix = "use a type that mount supports, such as nfs or glusterfs"
        findings.append(
            Finding("one_datastore_fstype", format_value("", fstype), None, "it is not a file system type", fix)
        )
    elif fstype in FSTYPE_ALIASES:
        problem = "mount uses a different name for this file system type"
        findings.append(
            Finding("one_datastore_fstype", format_value("", fstype), None, problem, f"write {FSTYPE_ALIASES[fstype]}")
        )
    return findings + _check_mount_options(cloud.values.get("one_datastore_options"))


def _check_ceph(cloud: Cloud) -> list[Finding]:
    if not cloud.values.get("one_ceph_monitors") and not cloud.staying(CEPH_HOSTS):
        return []
    findings = []
    for variable in ("one_ceph_pool", "one_ceph_user"):
        name = cloud.values.get(variable)
        if name is not None and not re.fullmatch(CEPH_NAME, str(name)):
            problem, fix = "it is not a valid Ceph name", "use only letters, digits, periods, hyphens and underscores"
            findings.append(Finding(variable, format_value("", name), None, problem, fix))
    if cloud.staying(CEPH_HOSTS):
        return findings
    user = cloud.text("one_ceph_user") or "one"
    if not re.fullmatch(CEPH_KEY, cloud.text("one_ceph_key")):
        problem = "it is not a valid Ceph key" if cloud.values.get("one_ceph_key") else "it is not set"
        fix = f"store the output of `ceph auth print-key client.{user}` in the vault"
        findings.append(Finding("one_ceph_key", "", None, problem, fix))
    if not cloud.values.get("one_datastore_source"):
        problem = "Ceph stores the VMs' disks, but their other files need shared storage"
        fix = "set it, for example to a CephFS of the same cluster (one_datastore_fstype: ceph)"
        findings.append(Finding("one_datastore_source", "", None, problem, fix))
    return findings


def _check_mount_options(options: Any | None) -> list[Finding]:
    variable = "one_datastore_options"
    if not options:
        return []
    if not isinstance(options, str) or re.search(r"\s", options):
        fix = "write one comma-separated string without spaces"
        return [Finding(variable, format_value("", options), None, "it is not a valid list of mount options", fix)]
    named = {option.split("=")[0] for option in options.split(",")}
    for wrong in (*SOFT_MOUNT_OPTIONS, "ro"):
        if wrong in named:
            problem = f"the option {wrong} can corrupt the disks of running VMs or make them unwritable"
            return [Finding(variable, format_value("", options), None, problem, f"remove {wrong}")]
    for wrong in LOCAL_LOCK_OPTIONS:
        if wrong in options.split(","):
            problem = f"the option {wrong} keeps file locks on each host, so two nodes could write to one disk"
            return [Finding(variable, format_value("", options), None, problem, f"remove {wrong}")]
    if "x-systemd.automount" in named:
        problem = "x-systemd.automount hides whether the shared storage is mounted"
        fix = "remove that option: storage that is unavailable at boot is mounted as soon as it responds"
        return [Finding(variable, format_value("", options), None, problem, fix)]
    return []


def warn_about_topology(cloud: Cloud) -> list[str]:
    """Return warnings about configurations that work but are less safe or less available."""
    found = []
    if cloud.staying("nodes") and not cloud.has_shared_storage:
        found.append(
            "The nodes have no shared storage (one_datastore_source): a VM is lost with its node, and an image "
            "with the front-end that was the leader when the image was created."
        )
    if re.search(r"(^|,)(secret|pass|password)=", cloud.text("one_datastore_options")):
        found.append(
            "one_datastore_options contains a secret, which all users can read in /etc/fstab: put it into a file on "
            "the hosts and use the option secretfile (CephFS) or credentials (CIFS)."
        )
    for group, consequence in (
        ("balancers", "the web interface and the API are unavailable"),
        ("caches", "users cannot stay logged in"),
    ):
        names = cloud.staying(group)
        if len(names) == 1 and (group == "balancers" or cloud.staying("one_web_hosts")):
            found.append(f"The group {group} has only one host: while {names[0]} is down, {consequence}.")
    if cloud.staying("one_web_hosts") and not cloud.staying("balancers"):
        found.append("The web interface has no load balancer to provide TLS: passwords are sent unencrypted.")
    return found
