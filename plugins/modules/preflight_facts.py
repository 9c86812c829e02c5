#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Gather the host facts that preflight needs."""

from __future__ import annotations

DOCUMENTATION = r"""
module: preflight_facts
short_description: Gather the host facts that preflight needs
version_added: 0.1.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Gathers in one call the facts that determine whether a host meets the cloud's requirements. Changes nothing.
  - The controller's clock is read before and after the call, so that the hosts' clocks can be compared.
  - Pass the results of all hosts to M(nebula.ha.preflight_machines).
extends_documentation_fragment:
  - nebula.ha.attributes.read_only
  - nebula.ha.internal
options:
  address:
    description:
      - The address at which other hosts reach this host. Its interface is used to probe O(floating_address).
    type: str
  floating_address:
    description:
      - The virtual IP to probe with ARP on the network of O(address). Empty skips the probe. Only for IPv4 on Linux.
    type: str
    default: ""
  share:
    description:
      - A directory to check for being a mount point that UID C(9869) can write to. Empty skips the check.
    type: str
    default: ""
  database:
    description:
      - Name of OpenNebula's database.
    type: str
    default: opennebula
  source:
    description:
      - The package source. It is inspected only if it is a local directory.
    type: str
    default: upstream
  release:
    description:
      - The requested OpenNebula release. For a series, such as V(6.10), no package is reported as outdated.
    type: str
    default: ""
  oneadmin_password:
    description:
      - Password to compare with oneadmin's password on the host. Only the result of the comparison is returned.
    type: str
  db_password:
    description:
      - Password to compare with the database password on the host. Only the result of the comparison is returned.
    type: str
  root:
    description:
      - Root directory of the file system to inspect.
    type: path
    default: /
  groups:
    description:
      - The host's inventory groups. On a host without a cloud, apt is asked what their packages would remove.
    type: list
    elements: str
    default: []
    version_added: 0.9.0
  clock_only:
    description:
      - Whether to read only the clock, which leaves the facts of an earlier call as they are.
    type: bool
    default: false
    version_added: 0.7.0
"""

EXAMPLES = r"""
- name: Gather host facts
  nebula.ha.preflight_facts:
    address: "{{ one_address }}"
    oneadmin_password: "{{ one_oneadmin_password }}"
    db_password: "{{ one_db_password }}"
  register: found
"""

RETURN = r"""
ansible_facts:
  description: >-
    Facts that the roles would otherwise have to gather. Packages have the format of M(ansible.builtin.package_facts).
  returned: success
  type: dict
  contains:
    distribution:
      description: The distribution, such as V(Debian).
      type: str
    distribution_version:
      description: The distribution's version.
      type: str
    distribution_major_version:
      description: The distribution's major version.
      type: str
    ssh_port:
      description: The server port of this run's SSH connection, or V(0) if there is none.
      type: int
    last_system_uid:
      description: The highest UID of a system account.
      type: int
    bare_metal:
      description: Whether the host is neither a VM nor a container.
      type: bool
      version_added: 0.7.0
    virtualization_role:
      description: V(guest) in a container, else empty.
      type: str
    virtualization_type:
      description: The kind of container, such as V(lxc), else empty.
      type: str
    packages:
      description: The name and version of each installed package.
      type: dict
    packages_outdated:
      description: OpenNebula's packages that are of another release than O(release).
      type: list
      elements: str
    packages_half_installed:
      description: Whether dpkg was interrupted and must finish that operation before any other.
      type: bool
    onecfg_due:
      description: Whether an update of OpenNebula was interrupted before C(onecfg upgrade) had run.
      type: bool
    update_unfinished:
      description: Whether an update of OpenNebula was neither confirmed nor rolled back.
      type: bool
      version_added: 0.8.0
    source_release:
      description: The release whose own directory is apt's source for OpenNebula, or an empty string.
      type: str
      version_added: 0.8.0
    drivers_version:
      description: The version of a node's copy of the drivers, or an empty string.
      type: str
      version_added: 0.8.0
    adopting:
      description: Whether the host has a zone that this collection did not create, or an unfinished adoption.
      type: bool
      version_added: 0.7.0
    own_units:
      description: The systemd services of this collection that are installed, such as V(nebula-backup.service).
      type: list
      elements: str
    own_name:
      description: The host name. Empty if it would change after a reboot.
      type: str
    own_timezone:
      description: The time zone. Empty if C(/etc/timezone) and C(/etc/localtime) disagree.
      type: str
    hosts_template:
      description: The template from which cloud-init may regenerate C(/etc/hosts) at boot. Empty if there is none.
      type: str
    loopback_names:
      description: The names that C(/etc/hosts) gives to C(127.0.1.1), in lower case.
      type: list
      elements: str
    ldap_configured:
      description: Whether the host has settings for directory logins.
      type: bool
    proxy_configured:
      description: Whether the host has settings of M(nebula.ha.http_proxy).
      type: bool
facts:
  description: The facts that preflight evaluates.
  returned: success
  type: dict
  contains:
    system:
      description: ID of os-release.
      type: str
    release:
      description: VERSION_ID of os-release.
      type: str
    python:
      description: The major and minor version of Python.
      type: list
      elements: int
    init:
      description: V(systemd) if the host was booted with systemd.
      type: str
    memory_mb:
      description: Memory in MiB.
      type: int
    free_mb:
      description: Free disk space in MiB, by directory.
      type: dict
    mounts:
      description: By directory, its mount C(point), its C(device), and which of the C(options) noexec and ro it has.
      type: dict
      version_added: 0.9.0
    architecture:
      description: dpkg's architecture, such as V(amd64).
      type: str
      version_added: 0.9.0
    kvm:
      description: Whether C(/dev/kvm) is C(present), the CPU's C(flag), and the C(platform) (metal, vm or container).
      type: dict
      version_added: 0.9.0
    machine_id:
      description: A hash of the machine ID. Empty if there is none.
      type: str
      version_added: 0.9.0
    proxmox:
      description: Whether Proxmox VE is installed.
      type: bool
      version_added: 0.9.0
    removals:
      description: The manually installed packages that apt would remove for those of O(groups).
      type: list
      elements: str
      version_added: 0.9.0
    restrictions:
      description: Settings that turn off something that the cloud needs, such as C(masked_units), by kind.
      type: dict
      version_added: 0.9.0
    listeners:
      description: The listening sockets of other software, with C(program) and C(unit). Null if they cannot be listed.
      type: list
      elements: dict
      version_added: 0.9.0
    accounts:
      description: For each account that a package creates, who has its name and its ID.
      type: dict
      version_added: 0.9.0
    sshd:
      description: sshd's settings for a login of oneadmin from O(address). Null if they cannot be read.
      type: dict
      version_added: 0.9.0
    leased:
      description: The host's IP addresses that expire, as those from DHCP do.
      type: list
      elements: str
      version_added: 0.7.0
    addresses:
      description: The host's IP addresses. Null if they could not be listed.
      type: list
      elements: str
    interfaces:
      description: Interfaces by name, with C(addresses), C(mtu), their bridge or bond (C(master)) and VLAN C(parent).
      type: dict
    networks:
      description: The virtual networks in the local database. Null if they cannot be read.
      type: list
      elements: dict
      version_added: 0.8.0
    clusters:
      description: The C(id) and C(name) of each cluster in the local database, once for each C(host).
      type: list
      elements: dict
      version_added: 0.8.0
    hardware:
      description: The host's MAC addresses. Null if they could not be listed.
      type: list
      elements: str
    floating_answers:
      description: MAC addresses of other hosts that respond for O(floating_address). Null if it was not probed.
      type: list
      elements: str
    share:
      description: >-
        Whether O(share) is a mount point (mounted) and UID C(9869) can write to it (writable). The latter is null if
        the storage is not mounted or does not respond.
      type: dict
    firewalls:
      description: Third-party firewalls that can drop packets (ufw, firewalld, iptables, nftables), with their chains.
      type: list
      elements: dict
    epoch:
      description: The host's clock as a Unix time.
      type: float
    controller:
      description: The controller's clock before and after the host's was read.
      type: dict
    database:
      description: >-
        The databases in MariaDB (names), whether this collection set up MariaDB (ours), and whether OpenNebula's
        database contains a zone (populated).
      type: dict
    opennebula:
      description: >-
        The installed version (version), each package's version (packages), the packages on hold (held), whether this
        collection installed OpenNebula (ours), whether there is an SQLite zone (sqlite), whether the given passwords
        match (oneadmin_password_fits and db_password_fits, null if there is nothing to compare), whether those in
        use are weak (oneadmin_password_weak and db_password_weak), whether an adoption is unfinished (adopting),
        whether one_auth is not oneadmin's (other_login), the virtual IP of oned's Raft hook (hook_address),
        whether shared storage would hide local files (local_files), the DB section of oned.conf without the password
        (database), whether the database that it names contains a zone (populated), the zone's servers in the
        local database (servers), the API gate's mode (allow_list), the services that bypass it (ungated),
        and whether oned.conf encrypts the key of an S3 datastore (encrypts_s3).
      type: dict
    members:
      description: The address of each host of the cloud, as the last run has written it to C(/etc/hosts).
      type: dict
      version_added: 0.7.0
    upgrade:
      description: The record of an unfinished upgrade to another series, or null.
      type: dict
      version_added: 0.10.0
    missed:
      description: The hosts that were absent in a run, and have not been configured since.
      type: list
      elements: str
      version_added: 0.7.0
    clock:
      description: >-
        Whether the host can set its clock (settable), the NTP servers that this collection has given to chrony
        (servers, null before the first run), and those of a time service that chrony will replace (replaced).
      type: dict
      version_added: 0.7.0
    deployed:
      description: Whether this collection has already been deployed on the host.
      type: bool
    source_is_standin:
      description: Whether the package directory contains the lab's test double.
      type: bool
"""

import glob
import hashlib
import json
import os
import re
import select
import socket
import sys
import time
from functools import partial
from pathlib import Path
from typing import Any
from xml.etree.ElementTree import ParseError

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._adoption.original import MARKER as ADOPTION_MARKER
from ansible_collections.nebula.ha.plugins.module_utils._api.model import DocumentError, parse_zone
from ansible_collections.nebula.ha.plugins.module_utils._database.mariadb import NO_TLS
from ansible_collections.nebula.ha.plugins.module_utils._network.arp import ARP, build_probe
from ansible_collections.nebula.ha.plugins.module_utils._network.packet_filter import HOOKS, foreign_filters
from ansible_collections.nebula.ha.plugins.module_utils._network.vm_networks import describe_interfaces, parse_networks
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.installation import (
    DATASTORES,
    find_hook_address,
    get_section,
    has_datastore_files,
    has_other_login,
    list_ungated_services,
    read_gate_mode,
    read_oneadmin_password,
    read_oned_conf,
)
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.node_scripts import read_node_scripts
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.passwords import is_weak
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.releases import outdated, own_packages
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.releases import parse as parse_release
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.series import SERIES
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.upgrade_record import read_record
from ansible_collections.nebula.ha.plugins.module_utils._system import inspection
from ansible_collections.nebula.ha.plugins.module_utils._system.debian_record import read_debian_record
from ansible_collections.nebula.ha.plugins.module_utils._system.dpkg import installed, is_unfinished, was_interrupted
from ansible_collections.nebula.ha.plugins.module_utils._system.facts import can_write, collect_facts, read
from ansible_collections.nebula.ha.plugins.module_utils._system.hidden_options import HiddenOptions
from ansible_collections.nebula.ha.plugins.module_utils._system.membership import parse_members, read_missed
from ansible_collections.nebula.ha.plugins.module_utils._system.prerequisites import DIRECTORIES, list_packages
from ansible_collections.nebula.ha.plugins.module_utils._system.proxy_files import has_proxy_settings
from ansible_collections.nebula.ha.plugins.module_utils._system.restrictions import find_restrictions
from ansible_collections.nebula.ha.plugins.module_utils._system.time_servers import list_replaced_servers

# These files show that this collection set up the host. The roles write them before the data that they mark.
DATABASE_MARK = "etc/mysql/mariadb.conf.d/90-opennebula.cnf"
NEBULA_MARK = "etc/systemd/system/opennebula.service.d/nebula-ha.conf"
# The firewall role creates this directory on every host of a cloud.
CLOUD_MARK = "etc/nebula-ha"
# Directories that a fresh MariaDB installation can have.
OWN_DATABASES = ("mysql", "performance_schema", "sys", "information_schema", "test", "lost+found")
# Any of these packages identifies the installed version.
NEBULA_PACKAGES = tuple(
    packages[0]
    for series in SERIES.values()
    for packages in (series.frontend_packages, series.web_packages, series.node_packages)
)
ONECFG_MARKER = "var/lib/nebula-ha-onecfg"
ROLLBACK_STATE = "var/lib/nebula-ha-rollback/packages.json"
# The template that cloud-init uses on Debian and Ubuntu.
HOSTS_TEMPLATE = "/etc/cloud/templates/hosts.debian.tmpl"
CHRONY_SOURCES = "etc/chrony/sources.d/nebula-ha.sources"
ONEADMIN = 9869
STORAGE_TIMEOUT_S = 5
ARP_SECONDS = 0.7
# Time to keep listening after the first reply, in case a second host claims the address.
ARP_OTHERS_SECONDS = 0.1
# os-release does not tell Proxmox VE from Debian, and apt's lists may be missing.
PROXMOX_PACKAGES = ("proxmox-ve", "pve-manager")


def os_release(text: str) -> dict[str, str]:
    """Parse the variables of os-release."""
    values = {}
    for line in text.splitlines():
        name, equals, value = line.partition("=")
        if equals and not line.startswith("#"):
            values[name.strip()] = value.strip().strip("\"'")
    return values


def memory_mb(meminfo: str) -> int | None:
    """Return MemTotal in MiB."""
    for line in meminfo.splitlines():
        words = line.split()
        if len(words) >= 2 and words[0] == "MemTotal:" and words[1].isdigit():
            return int(words[1]) // 1024
    return None


def free_mb(path: str) -> int | None:
    """Return the disk space available to unprivileged users, in MiB."""
    try:
        status = os.statvfs(path)
    except OSError:
        return None
    return status.f_bavail * status.f_frsize // (1024 * 1024)


def links(module: AnsibleModule) -> list[dict[str, Any]] | None:
    """Return all network interfaces with their addresses."""
    try:
        found = json.loads(run_tool(module, "ip", "-json", "address", "show"))
    except ValueError:
        return None
    return found if isinstance(found, list) else None


def addresses(link: dict[str, Any]) -> list[str]:
    """Return the IP addresses of an interface."""
    return [info["local"] for info in link.get("addr_info", []) if "local" in info]


def probe_arp(interface: str, address: str) -> list[str] | None:
    """Return the MAC addresses of other hosts that claim an address. The RFC 5227 probe updates no ARP cache."""
    try:
        target = socket.inet_aton(address)
        with socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(ARP)) as raw_socket:
            raw_socket.bind((interface, 0))
            own = raw_socket.getsockname()[4]
            if len(own) != 6:
                return None
            raw_socket.send(build_probe(own, address))
            found = set()
            end = time.monotonic() + ARP_SECONDS
            while select.select([raw_socket], [], [], max(0.0, end - time.monotonic()))[0]:
                frame = raw_socket.recv(128)
                sender, claimed = frame[22:28], frame[28:32]
                if claimed == target and sender != own:
                    found.add(sender.hex(":"))
                    end = min(end, time.monotonic() + ARP_OTHERS_SECONDS)
    except OSError:
        return None
    return sorted(found)


def run_tool(module: AnsibleModule, name: str, *arguments: str) -> str:
    """Return a program's output in the C locale, or an empty string if the program is missing or fails."""
    program = module.get_bin_path(name)
    if program is None:
        return ""
    code, out, _error = module.run_command([program, *arguments], environ_update={"LC_ALL": "C"})
    return str(out) if code == 0 else ""


def inspect_running_system(module: AnsibleModule, in_service: bool) -> dict[str, Any]:
    """Return the facts that come from the system's own tools. apt takes seconds, so only a new host asks it."""
    run = partial(run_tool, module)
    saved = [run("iptables-save"), run("ip6tables-save")]
    architecture = run("dpkg", "--print-architecture").strip()
    groups = () if in_service else module.params["groups"]
    return {
        "architecture": architecture,
        "firewalls": foreign_filters(saved, run("nft", "--json", "list", "ruleset"), HOOKS),
        "listeners": inspection.list_listeners(run),
        "accounts": inspection.describe_accounts(),
        "sshd": inspection.describe_sshd(run, module.params["address"] or ""),
        "removals": inspection.list_removals(run, list_packages(groups), architecture) if groups else [],
    }


def hash_machine_id(root: str) -> str:
    """Return a hash of the machine ID, which machine-id(5) calls confidential."""
    found = read(os.path.join(root, "etc/machine-id")).strip()
    return hashlib.sha256(f"nebula.ha {found}".encode()).hexdigest()[:16] if len(found) == 32 else ""


def is_mounted(path: str, mountinfo: str) -> bool:
    """Return whether a path is a mount point, without accessing it, which could hang."""
    return any(line.split()[4:5] == [path] for line in mountinfo.splitlines())


def gather_storage_facts(path: str) -> dict[str, Any] | None:
    """Check, without writing, whether the shared storage is mounted and writable by oneadmin."""
    if not path:
        return None
    mounted = is_mounted(path, read("/proc/self/mountinfo"))
    return {"mounted": mounted, "writable": writable(path) if mounted else None}


def writable(path: str) -> bool | None:
    """Return whether oneadmin can write to a directory, or None if the check times out."""
    return can_write(path, ONEADMIN, STORAGE_TIMEOUT_S)


def package_rows(module: AnsibleModule) -> list[list[str]]:
    """Return the state, name and version of every package in dpkg's database."""
    out = run_tool(module, "dpkg-query", "--show", "--showformat=${db:Status-Abbrev} ${Package} ${Version}\\n")
    return [line.split() for line in out.splitlines()]


def installed_packages(rows: list[list[str]]) -> dict[str, list[dict[str, str]]]:
    """Return installed and held packages in the format of the much slower package_facts module."""
    return {row[1]: [{"name": row[1], "version": row[2]}] for row in rows if len(row) == 3 and installed(row[0])}


def half_installed(rows: list[list[str]], root: str) -> bool:
    """Return whether dpkg was interrupted, leaving a partly installed package or an open journal."""
    return was_interrupted(root) or any(is_unfinished(row[0]) for row in rows if row)


def own_units(root: str) -> list[str]:
    """Return the names of the collection's service units that are installed."""
    return sorted(map(os.path.basename, glob.glob(os.path.join(root, "etc/systemd/system/nebula-*.service"))))


def own_name(root: str) -> str:
    """Return the host name if it persists across reboots, otherwise an empty string."""
    name = read(os.path.join(root, "etc/hostname")).strip()
    return name if name == os.uname().nodename else ""


def own_timezone(root: str) -> str:
    """Return the time zone if /etc/timezone and /etc/localtime agree, otherwise an empty string."""
    name = read(os.path.join(root, "etc/timezone")).strip()
    try:
        link = os.readlink(os.path.join(root, "etc/localtime"))
    except OSError:
        return ""
    return name if link == f"/usr/share/zoneinfo/{name}" else ""


def loopback_names(root: str) -> list[str]:
    """Return the names of 127.0.1.1 in /etc/hosts, in lower case."""
    rows = (line.partition("#")[0].lower().split() for line in read(os.path.join(root, "etc/hosts")).splitlines())
    return [name for row in rows if row[:1] == ["127.0.1.1"] for name in row[1:]]


def ntp_servers(root: str) -> list[str] | None:
    """Return the servers that the role common has given to chrony, or None if it has not configured chrony."""
    text = read(os.path.join(root, CHRONY_SOURCES))
    return re.findall(r"(?m)^server (\S+)", text) if text else None


def database_facts(root: str, name: str) -> dict[str, Any]:
    """Inspect MariaDB's data directory directly, because the server may not be running."""
    directory = os.path.join(root, "var/lib/mysql")
    try:
        names = sorted(item for item in os.listdir(directory) if os.path.isdir(os.path.join(directory, item)))
    except OSError:
        names = []
    tables = [os.path.join(directory, name, "zone_pool" + ending) for ending in (".ibd", ".frm")]
    return {
        "names": [item for item in names if item not in OWN_DATABASES and not item.startswith("#")],
        "ours": os.path.exists(os.path.join(root, DATABASE_MARK)),
        "populated": any(os.path.exists(path) for path in tables),
    }


def compare_passwords(wanted: str | None, used: str | None) -> bool | None:
    """Return whether two passwords are equal, or None if either is unknown."""
    return None if not wanted or used is None else wanted == used


def query_database(module: AnsibleModule, statement: str) -> str | None:
    """Return the output of a query to the local MariaDB, or None if it fails."""
    program = module.get_bin_path("mariadb")
    if program is None:
        return None
    query = ["--default-character-set=utf8mb4", "--batch", "--raw", "--skip-column-names", "--execute", statement]
    code, out, _err = module.run_command([program, *NO_TLS, *query, module.params["database"]])
    return out if code == 0 else None


def zone_servers(module: AnsibleModule) -> list[dict[str, str]] | None:
    """Return the zone's servers, or None if they cannot be read."""
    out = query_database(module, "SELECT body FROM zone_pool WHERE oid = 0")
    try:
        return [{"name": item.name, "endpoint": item.endpoint} for item in parse_zone(out).servers] if out else None
    except DocumentError:
        return None


def zone_networks(module: AnsibleModule) -> list[dict[str, Any]] | None:
    """Return the zone's virtual networks, or None if they cannot be read."""
    out = query_database(module, "SELECT body FROM network_pool")
    try:
        networks = parse_networks(f"<POOL>{out}</POOL>").values() if out is not None else None
        return None if networks is None else [{**one.summarize(), "floating": one.floating} for one in networks]
    except (ParseError, ValueError):
        return None


def zone_clusters(module: AnsibleModule) -> list[dict[str, str]]:
    """Return the zone's clusters with their hosts, as far as they can be read."""
    statement = "SELECT c.oid, c.name, IFNULL(h.name, '') FROM cluster_pool c LEFT JOIN host_pool h ON h.cid = c.oid"
    keys, lines = ("id", "name", "host"), (query_database(module, statement) or "").splitlines()
    rows = (line.split("\t") for line in lines)
    return [dict(zip(keys, row, strict=False)) for row in rows if len(row) == len(keys)]


def is_standin(source: str) -> bool:
    """Return whether a local package directory contains the lab's test double."""
    if not source.startswith("/"):
        return False
    lines = read(os.path.join(source, "Packages")).splitlines()
    return any(line.startswith("Version:") and "standin" in line for line in lines)


def update_facts(root: str) -> dict[str, Any]:
    """Return what updates of OpenNebula have left on the host."""
    source = re.search(r"/(\d+\.\d+\.\d+)/", read(os.path.join(root, "etc/apt/sources.list.d/opennebula.sources")))
    version = f"{root}{read_node_scripts(root)}/VERSION"
    drivers = re.match(r"[0-9.]+", read(version) if os.path.isfile(version) else "")
    return {
        "onecfg_due": os.path.exists(os.path.join(root, ONECFG_MARKER)),
        "update_unfinished": os.path.exists(os.path.join(root, ROLLBACK_STATE)),
        "source_release": source[1] if source else "",
        "drivers_version": drivers[0] if drivers else "",
    }


class Module(HiddenOptions, AnsibleModule):
    """Hides the source, whose URL may have a login."""

    hidden = ("source",)


def main() -> None:
    """Gather the facts and exit."""
    module = Module(
        argument_spec={
            "address": {"type": "str"},
            "floating_address": {"type": "str", "default": ""},
            "share": {"type": "str", "default": ""},
            "database": {"type": "str", "default": "opennebula"},
            "source": {"type": "str", "default": "upstream"},
            "oneadmin_password": {"type": "str", "no_log": True},
            "db_password": {"type": "str", "no_log": True},
            "release": {"type": "str", "default": ""},
            "root": {"type": "path", "default": "/"},
            "groups": {"type": "list", "elements": "str", "default": []},
            "clock_only": {"type": "bool", "default": False},
        },
        supports_check_mode=True,
    )
    params = module.params
    if params["clock_only"]:
        module.exit_json(changed=False, facts={"epoch": time.time()})
    root = params["root"]
    release = os_release(read(os.path.join(root, "etc/os-release")))
    free_space = {one.path: free_mb(one.path) for one in DIRECTORIES if not one.executed_by}
    rows = package_rows(module)
    packages = installed_packages(rows)
    own = {name: packages[name][0]["version"] for name in own_packages(packages)}
    wanted = parse_release(params["release"])
    database = database_facts(root, params["database"])
    conf = read_oned_conf(root)
    block = get_section(conf, "DB")
    oneadmin = read_oneadmin_password(root)
    ours = os.path.exists(os.path.join(root, NEBULA_MARK))
    sqlite = os.path.exists(os.path.join(root, "var/lib/one/one.db"))
    adopting = os.path.lexists(os.path.join(root, ADOPTION_MARKER))
    # Beside a configured MariaDB, one.db is a leftover.
    has_zone = database["populated"] or (sqlite and block.get("BACKEND", "").lower() != "mysql")
    # In a deployed cloud without shared storage, the directory may contain the operator's own mounts, which can hang.
    awaits_mount = bool(params["share"] or not ours) and not is_mounted(DATASTORES, read("/proc/self/mountinfo"))
    found = links(module)
    interface = next((link["ifname"] for link in found or [] if params["address"] in addresses(link)), "")
    virtual_ip = params["floating_address"]
    system = collect_facts(root)
    deployed = os.path.isdir(os.path.join(root, CLOUD_MARK))
    facts = {
        "system": release.get("ID", ""),
        "release": release.get("VERSION_ID", ""),
        "python": list(sys.version_info[:2]),
        "init": "systemd" if os.path.isdir(os.path.join(root, "run/systemd/system")) else "",
        "memory_mb": memory_mb(read("/proc/meminfo")),
        "free_mb": {path: free for path, free in free_space.items() if free is not None},
        "addresses": None if found is None else [address for link in found for address in addresses(link)],
        "leased": [info["local"] for link in found or [] for info in link.get("addr_info", []) if info.get("dynamic")],
        "interfaces": describe_interfaces(found or []),
        "networks": zone_networks(module) if database["populated"] else None,
        "clusters": zone_clusters(module) if database["populated"] else [],
        "hardware": None if found is None else [link["address"] for link in found if link.get("address")],
        "floating_answers": probe_arp(interface, virtual_ip) if virtual_ip and interface else None,
        "share": gather_storage_facts(params["share"]),
        "mounts": inspection.describe_file_systems(read("/proc/self/mountinfo")),
        "kvm": inspection.describe_kvm(root, bool(system["virtualization_type"]), system["bare_metal"]),
        "restrictions": find_restrictions(root),
        "machine_id": hash_machine_id(root),
        "proxmox": any(name in packages for name in PROXMOX_PACKAGES),
        **(inspect_running_system(module, deployed or bool(own)) if root == "/" else {"firewalls": []}),
        "database": database,
        "opennebula": {
            "version": next((packages[name][0]["version"] for name in NEBULA_PACKAGES if name in packages), None),
            "packages": own,
            "held": own_packages(row[1] for row in rows if len(row) == 3 and row[0][0] == "h"),
            "ours": ours,
            "sqlite": sqlite,
            "oneadmin_password_fits": compare_passwords(params["oneadmin_password"], oneadmin),
            "db_password_fits": compare_passwords(params["db_password"], block.get("PASSWD")),
            "oneadmin_password_weak": is_weak(oneadmin),
            "other_login": has_other_login(root),
            "db_password_weak": is_weak(block.get("PASSWD")),
            "populated": "DB_NAME" in block and database_facts(root, block["DB_NAME"])["populated"],
            "adopting": adopting,
            "encrypts_s3": "RESTIC_S3_SECRET_ACCESS_KEY" in read(os.path.join(root, "etc/one/oned.conf")),
            "allow_list": read_gate_mode(root),
            "ungated": list_ungated_services(root),
            "hook_address": find_hook_address(conf),
            "local_files": awaits_mount and has_datastore_files(root),
            "database": {key: value for key, value in block.items() if key != "PASSWD"},
            "servers": zone_servers(module) if database["populated"] else None,
        },
        "members": parse_members(read(os.path.join(root, "etc/hosts"))),
        "missed": read_missed(root),
        "upgrade": read_record(root),
        "debian_upgrade": read_debian_record(root),
        "clock": {
            "settable": not system["virtualization_type"],
            "servers": ntp_servers(root),
            "replaced": list_replaced_servers(Path(root)),
        },
        "deployed": deployed,
        "source_is_standin": is_standin(params["source"]),
        "epoch": time.time(),
    }
    module.exit_json(
        changed=False,
        facts=facts,
        ansible_facts={
            **system,
            "distribution": release.get("ID", "").capitalize(),
            "distribution_version": release.get("VERSION_ID", ""),
            "distribution_major_version": release.get("VERSION_ID", "").split(".")[0],
            "packages": packages,
            "packages_outdated": [] if wanted is None or wanted.is_series else outdated(own, wanted),
            "packages_half_installed": half_installed(rows, root),
            **update_facts(root),
            "adopting": adopting or (bool(block) and not ours and has_zone),
            "own_units": own_units(root),
            "own_name": own_name(root),
            "own_timezone": own_timezone(root),
            "hosts_template": HOSTS_TEMPLATE if os.path.isfile(os.path.join(root, HOSTS_TEMPLATE[1:])) else "",
            "loopback_names": loopback_names(root),
            "ldap_configured": os.path.lexists(os.path.join(root, "etc/nebula-ha/ldap")),
            "proxy_configured": has_proxy_settings(root),
        },
    )


if __name__ == "__main__":
    main()
