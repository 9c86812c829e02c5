# SPDX-License-Identifier: Apache-2.0
"""A zone of large servers, whose hosts count their capacity as HostShare.cc of OpenNebula 7.4.0 does."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, field, replace

from ansible_collections.nebula.ha.plugins.module_utils._placement.memory import Services
from ansible_collections.nebula.ha.plugins.module_utils._placement.reservations import (
    Load,
    Request,
    Reservations,
    plan_reservations,
)
from ansible_collections.nebula.ha.plugins.module_utils._placement.scheduler import Guest, Node, parse_nodes

from .model.api import tags
from .states import GIB, record, vm

# A server with all roles and four OSDs.
HYPERCONVERGED = Services(26061, ceph=True)


def subtract(total: int, reserved: str) -> int:
    """Apply a value of RESERVED_MEM or RESERVED_CPU."""
    return int(total * (1 - int(reserved[:-1]) / 100)) if reserved.endswith("%") else total - int(reserved or 0)


@dataclass
class Site:
    """Three nodes, named as in states.py. Memory is in KiB."""

    memory: int = 256 * GIB
    threads: int = 64
    templates: dict[int, dict[str, str]] = field(default_factory=lambda: {1: {}, 2: {}, 3: {}})
    cluster_reserve: str = ""
    guests: dict[int, Guest] = field(default_factory=dict)
    waiting: list[int] = field(default_factory=list)

    def add(self, node: int, gib: float, cpus: int = 1, count: int = 1) -> None:
        for number in range(len(self.guests), len(self.guests) + count):
            self.guests[number] = replace(vm(number, record(node=node)), memory=int(gib * GIB), cpu=100 * cpus)

    def on(self, node: int) -> list[Guest]:
        return [guest for guest in self.guests.values() if guest.node == node]

    def move(self, moves: Iterable[tuple[Guest, Node]]) -> None:
        for guest, target in moves:
            history = (*guest.history, replace(record(node=target.id), seq=len(guest.history)))
            self.guests[guest.id] = replace(self.guests[guest.id], node=target.id, history=history)

    def document(self) -> str:
        hosts = ""
        for number, template in self.templates.items():
            own = self.on(number)
            share = {
                "TOTAL_MEM": self.memory,
                "MAX_MEM": subtract(self.memory, template.get("RESERVED_MEM") or self.cluster_reserve),
                "MAX_CPU": subtract(100 * self.threads, template.get("RESERVED_CPU", "")),
                "MEM_USAGE": sum(guest.memory for guest in own),
                "CPU_USAGE": sum(guest.cpu for guest in own),
            }
            head = tags(ID=number, NAME=f"node{number}", STATE=2, CLUSTER_ID=0)
            vms = "".join(tags(ID=guest.id) for guest in own)
            hosts += tags(HOST=head + tags(HOST_SHARE=tags(**share), VMS=vms, TEMPLATE=tags(**template)))
        return f"<HOST_POOL>{hosts}</HOST_POOL>"

    @property
    def nodes(self) -> list[Node]:
        return parse_nodes(self.document())

    @property
    def reserves_mb(self) -> list[int]:
        return [int(template["RESERVED_MEM"]) // 1024 for template in self.templates.values()]

    def configure(self, request: Request) -> Reservations:
        """Apply the reservations as a run of site does."""
        template = f"<TEMPLATE><RESERVED_MEM>{self.cluster_reserve}</RESERVED_MEM></TEMPLATE>"
        found = plan_reservations(
            self.document(),
            f"<CLUSTER_POOL><CLUSTER><ID>0</ID>{template}</CLUSTER></CLUSTER_POOL>",
            {f"node{number}": request for number in self.templates},
            lambda: Load(list(self.guests.values()), (), self.waiting),
        )
        for name, changes in found.changes.items():
            self.templates[int(name[-1])].update({key: new for key, (_old, new) in changes.items()})
        return found
