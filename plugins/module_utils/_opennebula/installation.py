# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read how OpenNebula is installed on a host, from the files below a root directory."""

from __future__ import annotations

import ipaddress
import os
import re

from .._api.client import Client, endpoint_url, read_session
from .._api.model import DEFAULT_PORT
from .._system.facts import read
from .oned_conf import ConfError, Entry, parse
from .paths import ONE_AUTH

DATASTORES = "/var/lib/one/datastores"


def read_oned_conf(root: str) -> dict[str, Entry]:
    """Return the first entry of each name in oned.conf, by upper-case name. Empty if the file is missing or invalid."""
    try:
        entries = parse(read(os.path.join(root, "etc/one/oned.conf")))
    except ConfError:
        return {}
    return {entry.name.upper(): entry for entry in reversed(entries)}


def get_section(conf: dict[str, Entry], name: str) -> dict[str, str]:
    """Return a vector of oned.conf with upper-case keys. Empty if there is none."""
    return {item.key.upper(): item.value for item in conf[name].items} if name in conf else {}


def get_value(conf: dict[str, Entry], name: str) -> str:
    """Return a single value of oned.conf, or an empty string."""
    return conf[name].value or "" if name in conf else ""


def connect_locally(root: str, conf: dict[str, Entry], timeout: float) -> Client:
    """Return a client for this host's oned, whoever has configured it."""
    address, port = get_value(conf, "LISTEN_ADDRESS"), get_value(conf, "PORT")
    endpoint = endpoint_url(
        "127.0.0.1" if address in ("", "0.0.0.0") else address,  # noqa: S104 - compared, not bound
        int(port) if port.isdecimal() else DEFAULT_PORT,
    )
    return Client(endpoint, read_session(os.path.join(root, ONE_AUTH[1:])), timeout)


def read_gate_mode(root: str) -> str:
    """Return the mode of this host's allow-list, or an empty string if it has none."""
    found = re.search(r'"allow_list": "(\w+)"', read(os.path.join(root, "etc/nebula-ha/api-gate.json")))
    return found[1] if found else ""


def list_ungated_services(root: str) -> list[str]:
    """Name OneForm's and OneKS's units if they are enabled or running."""
    links = ("etc/systemd/system/multi-user.target.wants/", "run/systemd/units/invocation:")
    return [
        unit
        for unit in ("opennebula-form", "opennebula-ks")
        if any(os.path.lexists(os.path.join(root, f"{link}{unit}.service")) for link in links)
    ]


def read_oneadmin_password(root: str) -> str | None:
    """Return oneadmin's password from one_auth."""
    line = read(os.path.join(root, ONE_AUTH[1:])).split("\n", 1)[0].strip()
    _user, colon, password = line.partition(":")
    return password if colon else None


def has_other_login(root: str) -> bool:
    """Return whether one_auth has anything but oneadmin's credentials. The roles would overwrite that."""
    text = read(os.path.join(root, ONE_AUTH[1:])).strip()
    return bool(text) and not text.startswith("oneadmin:")


def find_hook_address(conf: dict[str, Entry]) -> str:
    """Return the virtual IP that a Raft hook gives to the leader, as in `leader eth0 192.0.2.10/24`. Empty if none."""
    for word in get_section(conf, "RAFT_LEADER_HOOK").get("ARGUMENTS", "").split():
        try:
            return str(ipaddress.IPv4Interface(word).ip)
        except ValueError:
            continue
    return ""


def has_datastore_files(root: str) -> bool:
    """Return whether the datastore directory has images, VM files or links. It must not be a mount, which may hang."""
    top = os.path.join(root, DATASTORES[1:])
    if os.path.islink(top):
        return True
    # OpenNebula leaves .monitor in empty datastores.
    return any(
        set(files) - {".monitor"} or any(os.path.islink(os.path.join(path, name)) for name in directories)
        for path, directories, files in os.walk(top)
    )
