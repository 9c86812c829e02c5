# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep the virtual IP of Raft hooks on its host during an adoption, then release it for keepalived.

A running oned keeps the hooks that it started with. With restarted and original servers side by side, they would move
the address to two hosts or to none, so their programs are suspended.
"""

from __future__ import annotations

import contextlib
import json
import os
from collections.abc import Sequence
from typing import Any

from .._network.packet_filter import OWN_TABLE_PREFIX
from .._system.atomic_file import write_atomically
from .._system.systemd import unit_state
from .._system.text_file import read_or_empty
from .original import MARKER

TABLE = ("ip", f"{OWN_TABLE_PREFIX}adoption")
ORIGINAL = ".original"
# A copy of this program on a front-end that joins the zone runs the original.
SUSPENDED = f"""#!/bin/sh
# Written by nebula.ha.adoption: the virtual IP stays on its host until keepalived takes it over.
[ -L /{MARKER} ] || exec "$0{ORIGINAL}" "$@"
"""


def suspend_hook(path: str) -> bool:
    """Replace a hook's program atomically by one that does nothing. Return whether that is a change."""
    if read_or_empty(path) in ("", SUSPENDED):
        return False
    with contextlib.suppress(FileNotFoundError):
        os.unlink(path + ORIGINAL)
    os.link(path, path + ORIGINAL)
    write_atomically(path, SUSPENDED.encode(), mode=0o755)
    return True


def restore_hook(path: str) -> None:
    """Put a hook's program back, unless a package upgrade has done so."""
    if read_or_empty(path) == SUSPENDED:
        os.rename(path + ORIGINAL, path)
    with contextlib.suppress(FileNotFoundError):
        os.unlink(path + ORIGINAL)


def find_assignments(module: Any, address: str) -> list[tuple[str, str]]:
    """Return the interfaces that have the address from a hook, each with the address and its prefix length."""
    if unit_state(module, "keepalived.service").get("ActiveState") == "active":
        return []
    _code, out, _error = module.run_command(["ip", "-json", "address", "show"], check_rc=True)
    return [
        (link["ifname"], f"{address}/{info['prefixlen']}")
        for link in json.loads(out)
        for info in link.get("addr_info", [])
        if info.get("local") == address
    ]


def forward_ports(module: Any, virtual_ip: str, address: str, ports: Sequence[int]) -> None:
    """Forward ports of the virtual IP to the host's own address, on which the services listen after their restart."""
    table = " ".join(TABLE)
    rule = f"ip daddr {virtual_ip} tcp dport {{ {', '.join(map(str, ports))} }} dnat to {address}"
    chains = "".join(
        f"chain {hook} {{ type nat hook {hook} priority -100; {rule}; }}\n" for hook in ("prerouting", "output")
    )
    rules = f"add table {table}\ndelete table {table}\ntable {table} {{\n{chains}}}\n"
    module.run_command(["nft", "--file", "-"], data=rules, check_rc=True)


def release(module: Any, virtual_ip: str) -> bool:
    """Remove the address and its forwarding from this host. Return whether that is a change."""
    assignments = find_assignments(module, virtual_ip)
    for interface, address in assignments:
        module.run_command(["ip", "address", "delete", address, "dev", interface], check_rc=True)
    forwards = module.run_command(["nft", "list", "table", *TABLE])[0] == 0
    if forwards:
        module.run_command(["nft", "delete", "table", *TABLE], check_rc=True)
    return bool(assignments) or forwards
