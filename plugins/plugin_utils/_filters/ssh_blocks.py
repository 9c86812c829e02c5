# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build per-host blocks for known_hosts or authorized_keys."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

from ansible_collections.nebula.ha.plugins.module_utils._api.connection import host_address

KEY_TYPES = ("ed25519", "ecdsa", "rsa")


def _format_known_hosts(name: str, variables: Mapping[str, Any]) -> str:
    """Return a host's known_hosts lines, for both its name and its address."""
    address = variables.get("oneadmin_ssh_address") or host_address(name, variables)
    facts = variables["ansible_facts"]
    keys = [f"ssh_host_key_{kind}_public" for kind in KEY_TYPES]
    return "".join(f"{name},{address} {facts[f'{key}_keytype']} {facts[key]}\n" for key in keys if key in facts)


def _format_authorized_key(name: str, variables: Mapping[str, Any]) -> str:
    """Return the authorized_keys line for a host's oneadmin user. In check mode, a new host has no key yet."""
    words = variables["__oneadmin_ssh_pair"]["public_key"].split()[:2]
    return " ".join([*(words or ["(a new key)"]), f"oneadmin@{name}"])


def ssh_blocks(names: Iterable[str], file: str, hostvars: Mapping[str, Mapping[str, Any]]) -> dict[str, str]:
    """Return the known_hosts or authorized_keys block of each host."""
    block = {"known_hosts": _format_known_hosts, "authorized_keys": _format_authorized_key}[file]
    return {name: block(name, hostvars[name]) for name in names}
