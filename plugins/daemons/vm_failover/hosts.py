# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The host pool, with the HA state that the zone stores in host attributes."""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from functools import lru_cache
from xml.etree import ElementTree

from ...module_utils._api.client import Client
from ...module_utils._api.model import HostState
from ...module_utils._placement.reservations import ALL_CPUS, CLOSED_ATTRIBUTE, RESERVED_CPU
from ...module_utils._placement.scheduler import Node, parse_nodes
from ..lib.attributes import FENCE_ATTRIBUTE
from .decide.state import OFF, ON, Lease
from .env import env

# The node's watchdog lease: its name, the watchdog's timeout, and REVOKED if it is.
LEASE_ATTRIBUTE = "NEBULA_HA_WATCHDOG"
REVOKED = "revoked"
# The IDs of the VMs whose network is unfinished on the node.
NETWORK_ATTRIBUTE = "NEBULA_HA_UNFINISHED"
# The Unix time at which a node that was off was released, until it responds.
ABSENT_ATTRIBUTE = "NEBULA_HA_ABSENT"
# A VM lock that has been released (VM, level and owner), so that a new leader can restore it.
UNLOCKED_ATTRIBUTE = "NEBULA_HA_UNLOCKED"


def format_lease(lease: Lease | None) -> str:
    """Return the value of LEASE_ATTRIBUTE."""
    return f"{lease.name} {lease.timeout} {REVOKED if lease.revoked else ''}".strip() if lease else ""


def parse_numbers(words: Sequence[str]) -> tuple[int, ...]:
    """Return the words that are integers of XML-RPC. An administrator can write anything into an attribute."""
    return tuple(int(word) for word in words if re.fullmatch("-?[0-9]{1,10}", word) and abs(int(word)) < 2**31)


def _parse_lease(words: Sequence[str]) -> Lease | None:
    timeout = parse_numbers(words[1:2])
    return Lease(words[0], timeout[0], REVOKED in words) if timeout and timeout[0] > 0 and words[0].isalnum() else None


@dataclass(frozen=True)
class HostPool:
    """One reading of the host pool. The mappings are by node name."""

    nodes: Sequence[Node]
    states: Mapping[str, HostState]
    # From FENCE_ATTRIBUTE: the fencing state, the blocklisted addresses and the VMs that wait for the node.
    marks: Mapping[str, str]
    blocklisted: Mapping[str, Sequence[str]]
    waiting: Mapping[str, tuple[int, ...]]
    leases: Mapping[str, Lease]
    unfinished: Mapping[str, frozenset[int]]
    # Each node's RESERVED_CPU, and the former one of each closed node.
    reserved: Mapping[str, str]
    closed: Mapping[str, str]
    absent: Mapping[str, int]
    unlocked: Mapping[str, tuple[int, ...]]

    @classmethod
    def read(cls, oned: Client, clusters: str = "", monitoring: str = "") -> HostPool:
        """Fetch and parse the host pool. Placement requirements may refer to the two other documents."""
        return cls._parse(oned.call("one.hostpool.info"), clusters, monitoring)

    @classmethod
    @lru_cache(maxsize=1)
    def _parse(cls, document: str, clusters: str, monitoring: str) -> HostPool:
        hosts = {item.findtext("NAME", ""): item for item in ElementTree.fromstring(document).findall("HOST")}

        def read(attribute: str) -> dict[str, str]:
            return {name: item.findtext(f"TEMPLATE/{attribute}", "") for name, item in hosts.items()}

        def split(attribute: str) -> dict[str, list[str]]:
            return {name: words for name, text in read(attribute).items() if (words := text.split())}

        marks, unfinished = split(FENCE_ATTRIBUTE), split(NETWORK_ATTRIBUTE)
        return cls(
            parse_nodes(document, clusters, monitoring),
            {name: HostState(int(item.findtext("STATE", ""))) for name, item in hosts.items()},
            {name: words[0] for name, words in marks.items()},
            {name: [word for word in words[1:] if not word.isdigit()] for name, words in marks.items()},
            {name: parse_numbers(words[1:]) for name, words in marks.items()},
            {name: lease for name, words in split(LEASE_ATTRIBUTE).items() if (lease := _parse_lease(words))},
            {name: frozenset(parse_numbers(words)) for name, words in unfinished.items()},
            read(RESERVED_CPU),
            {name: saved.partition("=")[2] for name, saved in read(CLOSED_ATTRIBUTE).items() if saved},
            {name: int(released) for name, released in read(ABSENT_ATTRIBUTE).items() if released.isdecimal()},
            {name: lock for name, words in split(UNLOCKED_ATTRIBUTE).items() if len(lock := parse_numbers(words)) == 3},
        )


EMPTY_POOL = HostPool((), {}, {}, {}, {}, {}, {}, {}, {}, {}, {})


def mark(oned: Client, node: Node, value: str, *more: object) -> None:
    """Store a node's fencing state in the zone, where the next leader finds it."""
    oned.update_host(node.id, {FENCE_ATTRIBUTE: " ".join([value, *map(str, more)])})


def mark_off(oned: Client, node: Node, pool: HostPool) -> None:
    """Record that a node is off, and keep the rest of its mark."""
    mark(oned, node, OFF, *pool.blocklisted.get(node.name, ()), *pool.waiting.get(node.name, ()))


def begin_absence(oned: Client, node: Node, waiting: Sequence[int]) -> None:
    """Mark a node ON, and record that it is still off."""
    value = " ".join([ON, *map(str, waiting)])
    oned.update_host(node.id, {FENCE_ATTRIBUTE: value, ABSENT_ATTRIBUTE: str(int(env().unix_time()))})


def end_absence(oned: Client, node: Node) -> None:
    """Record that a node may have started VMs since its release."""
    oned.update_host(node.id, {ABSENT_ATTRIBUTE: ""})


def close(oned: Client, node: Node, pool: HostPool) -> None:
    """Keep the scheduler off a node."""
    oned.update_host(node.id, {CLOSED_ATTRIBUTE: f"{RESERVED_CPU}={pool.reserved[node.name]}", RESERVED_CPU: ALL_CPUS})


def reopen(oned: Client, node: Node, pool: HostPool) -> None:
    """Undo `close`. A reservation that was set meanwhile stays."""
    former = {RESERVED_CPU: pool.closed[node.name]} if pool.reserved[node.name] == ALL_CPUS else {}
    oned.update_host(node.id, {CLOSED_ATTRIBUTE: "", **former})


def list_unfinished(oned: Client, node: Node, vms: Collection[int]) -> None:
    """Store the VMs whose network is unfinished on a node, for the next leader and for the health report."""
    oned.update_host(node.id, {NETWORK_ATTRIBUTE: " ".join(map(str, sorted(vms)))})
