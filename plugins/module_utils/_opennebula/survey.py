# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What an existing cloud consists of, and the parsers for oned's pools and apt's sources. No I/O."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from typing import Any
from urllib.parse import unquote

from .._api.model import root_of
from .host_names import Record

# File systems that several hosts can mount at once.
SHARED_FILE_SYSTEMS = ("nfs", "nfs4", "ceph", "fuse.ceph-fuse", "fuse.glusterfs", "cifs", "gfs2", "ocfs2")
# The transfer drivers that keep a VM's disks on its node.
LOCAL_DRIVERS = ("local", "ssh")


@dataclass(frozen=True)
class Peer:
    """A zone server, or a host with another hypervisor than KVM, under its name in oned."""

    name: str
    # What a server's endpoint or a host's name resolves to on the surveyed front-end.
    addresses: list[str]


@dataclass(frozen=True)
class Store:
    """A datastore, with its datastore and transfer drivers."""

    id: int
    name: str
    ds_mad: str
    tm_mad: str


@dataclass(frozen=True)
class ZoneSurvey:
    """A zone as one of its front-ends reports it."""

    name: str
    federated: bool = False
    # Whether one_auth has one of oneadmin's login tokens instead of the password.
    uses_token: bool = False
    servers: list[Peer] = field(default_factory=list)
    nodes: list[Record] = field(default_factory=list)
    # The IDs of the hosts that are in error or offline.
    unmonitored: list[int] = field(default_factory=list)
    other_hosts: list[Peer] = field(default_factory=list)
    datastores: list[Store] = field(default_factory=list)
    networks: list[str] = field(default_factory=list)
    # The first address and the size of each IPv4 address range.
    ranges: list[tuple[str, int]] = field(default_factory=list)
    # The images on this front-end's own disk, and the VMs on their nodes' disks, each as `NAME (ID)`.
    local_images: list[str] = field(default_factory=list)
    local_vms: list[str] = field(default_factory=list)

    @classmethod
    def load(cls, data: Mapping[str, Any]) -> ZoneSurvey:
        """Rebuild a survey from a module result."""
        kinds: dict[str, Any] = {"servers": Peer, "nodes": Record, "other_hosts": Peer, "datastores": Store}
        return cls(**{**data, **{key: [kind(**item) for item in data[key]] for key, kind in kinds.items()}})


def parse_tokens(text: str) -> list[str]:
    """Return the login tokens in the document of one.user.info."""
    return [item.text or "" for item in root_of(text, "USER").findall("LOGIN_TOKEN/TOKEN")]


def parse_networks(text: str) -> tuple[list[str], list[tuple[str, int]]]:
    """Return the names and the IPv4 address ranges in the document of one.vnpool.info."""
    networks = root_of(text, "VNET_POOL").findall("VNET")
    ranges = [
        (item.findtext("IP", "").strip(), item.findtext("SIZE", "").strip())
        for network in networks
        # Until a network is ready, its ranges are in its template.
        for item in network.iter("AR")
    ]
    names = sorted(network.findtext("NAME", "") for network in networks)
    return names, [(first, int(size)) for first, size in ranges if first and size.isdecimal()]


def parse_image_files(text: str) -> dict[str, tuple[str, str]]:
    """Return the datastore ID and the path of each image in the document of one.imagepool.info that is a file."""
    return {
        f"{item.findtext('NAME')} ({item.findtext('ID')})": (item.findtext("DATASTORE_ID", ""), source)
        for item in root_of(text, "IMAGE_POOL").findall("IMAGE")
        if (source := item.findtext("SOURCE", "").strip()).startswith("/")
    }


def parse_local_vms(text: str, datastores: Iterable[Store]) -> list[str]:
    """Return the VMs in the document of one.vmpool.info whose system datastore is local to their node."""
    local = {str(store.id) for store in datastores if store.tm_mad in LOCAL_DRIVERS}
    return [
        f"{item.findtext('NAME')} ({item.findtext('ID')})"
        for item in root_of(text, "VM_POOL").findall("VM")
        if item.findtext("HISTORY_RECORDS/HISTORY[last()]/DS_ID") in local
    ]


def find_repository(sources: Mapping[str, str]) -> tuple[str, str]:
    """Return the URI of OpenNebula's repository and the credentials in it, from apt's source files by name."""
    for name, text in sorted(sources.items(), key=lambda item: ("opennebula" not in item[0], item[0])):
        lines = "\n".join(line.partition("#")[0].rstrip() for line in text.splitlines() if not line.startswith("#"))
        for entry in lines.split("\n\n" if name.endswith(".sources") else "\n"):
            found = re.search(r"(?im)^\s*(?:deb\s+(?:\[[^]]*]\s*)?|URIs:\s*)(\w+:(?://)?)(?:(\S*)@)?(\S+)", entry)
            if found and "opennebula" in name + entry and not re.search(r"(?im)^Enabled:\s*no", entry):
                return found[1] + found[3].rstrip("/"), unquote(found[2] or "")
    return "", ""


def find_login(auth_conf: str, uri: str) -> str:
    """Return `user:password` for a repository from text in the format of apt_auth.conf(5). Empty if there is none."""
    for machine, entry in re.findall(r"(?s)\bmachine\s+(\S+)(.*?)(?=\smachine\s|\Z)", auth_conf):
        user, password = (re.search(rf"\s{key}\s+(\S+)", entry) for key in ("login", "password"))
        if user and password and uri.rpartition("://")[2].startswith(machine.rpartition("://")[2].rstrip("/")):
            return f"{user[1]}:{password[1]}"
    return ""
