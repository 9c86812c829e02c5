# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare a host's listening sockets with the port table."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from ansible_collections.nebula.ha.plugins.module_utils._network.ports import SYSTEM, Claim, claims, listening

from .findings import Finding
from .host_settings import Settings

Listener = Mapping[str, Any]


def check_ports(name: str, facts: Mapping[str, Any], settings: Settings) -> Iterator[Finding]:
    """Report each program that holds a port which a role will bind."""
    groups, address = set(settings.parts.get(name, ())), settings.addresses.get(name, "")
    wanted = claims(settings.series.ports, groups, address, settings.floating, settings.ports)
    wanted = [claim for claim in wanted if claim.port.service not in SYSTEM]
    # The roles reconfigure a packaged service that is already running, such as MariaDB.
    managed = {f"{claim.port.service.lower()}.service" for claim in wanted if claim.port.role != "loopback_proxy"}
    for listener in facts.get("listeners") or ():
        claim = next((claim for claim in wanted if _blocks(listener, claim)), None)
        if claim and listener["unit"] not in managed:
            port = claim.port
            problem = f"{describe_listener(listener)} listens on it, and {port.service} needs it ({port.purpose})"
            fix = suggest_stopping(listener)
            if port.variable not in ("", "one_rpc_port"):
                fix += f", or set {port.variable} to a free port"
            yield Finding(f"port {claim.number}/{listener['protocol']}", "", name, problem, fix)


def find_shielded(name: str, facts: Mapping[str, Any], settings: Settings) -> Iterator[Finding]:
    """Report each program within a port range of the cloud, which the role firewall will close to other clients."""
    ranges = [
        port for port in settings.series.ports if port.last and listening(port, set(settings.parts.get(name, ())))
    ]
    for listener in facts.get("listeners") or ():
        number = listener["port"]
        if listener["protocol"] != "tcp" or listener["address"].startswith("127.") or listener["program"] == "sshd":
            continue
        if port := next((one for one in ranges if (one.number or 0) <= number <= (one.last or 0)), None):
            problem = (
                f"{describe_listener(listener)} listens on it, and the cloud's firewall will restrict the range "
                f"{port.number}-{port.last} ({port.purpose})"
            )
            yield Finding(f"port {number}/tcp", "", name, problem, "list its clients in one_trusted_sources")


def _blocks(listener: Listener, claim: Claim) -> bool:
    same_address = claim.address is None or listener["address"] in ("", claim.address)
    return listener["port"] == claim.number and listener["protocol"] in claim.port.protocols and same_address


def describe_listener(listener: Listener) -> str:
    """Name the program behind a socket."""
    return str(listener["unit"] if listener["unit"].endswith(".socket") else listener["program"] or "the kernel")


def suggest_stopping(listener: Listener) -> str:
    """Return how to free a socket's port for good."""
    if listener["program"] == "docker-proxy":
        return f"remove the container that `sudo docker ps --filter publish={listener['port']}` shows"
    if listener["unit"].endswith((".service", ".socket")):
        return f"run `sudo systemctl disable --now {listener['unit']}`"
    return "stop that program"
