# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The settings that the role writes, for the manager and the node agent."""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, fields
from pathlib import Path

from ...module_utils._gray.model import Networks
from .agent.protocol import PORT
from .ceph import Ceph
from .decide.state import Policy

CALL_TIMEOUT_S = 10.0
CONFIG = "/etc/nebula-ha/vm-failover.json"
RUNTIME_DIRECTORY = "/run/nebula-vm-failover"
# oned copies this script to the nodes.
DEPLOY_SCRIPT = "/var/lib/one/remotes/vmm/kvm/deploy"
# Messages for the operator, which the health report reads.
WAITS = f"{RUNTIME_DIRECTORY}/waits"
# The measures against gray failures that the node agent requests, which the health report reads too.
RELIEF_REQUEST = "/run/nebula-vm-agent/relief.json"
ADDRESS_BOOK = "/var/lib/nebula-vm-failover/addresses.json"


@dataclass(frozen=True)
class Config:
    """The contents of the configuration file."""

    endpoint: str
    leads: Path
    # Each node's address and BMC settings, by its name in the zone.
    addresses: Mapping[str, str]
    bmcs: Mapping[str, Mapping[str, str]]
    # The other front-ends, and the path of this program on them.
    witnesses: tuple[str, ...]
    program: str
    policy: Policy
    # None in a cloud without Ceph.
    ceph: Ceph | None = None
    waits: str = WAITS
    # The other front-ends' addresses by name, and addresses that move between hosts.
    frontends: Mapping[str, str] = field(default_factory=dict)
    virtual_ips: tuple[str, ...] = ()
    address_book: str = ADDRESS_BOOK
    # This host's name, and the mount point of the shared storage if there is any.
    name: str = ""
    share: str = ""
    agent_port: int = PORT
    watchdog: bool = False
    # Whether Ceph is the cloud's own cluster, and whether the shared storage is that cluster's CephFS.
    own_ceph: bool = False
    cephfs: bool = False
    # The port of the front-ends' health agents, or 0 to skip them.
    health_port: int = 0
    # The addresses of all the cloud's hosts on each of its networks.
    networks: Networks = field(default_factory=dict)
    # The limits of a live migration: the guest's pause, and the time without progress.
    migration_pause_ms: int = 2000
    migration_stall_s: float = 300
    # Whether gray failures are acted on, and the units that each kind of measure stops on this host.
    relieves: bool = False
    relief_units: Mapping[str, Sequence[str]] = field(default_factory=dict)
    relief_request: str = RELIEF_REQUEST
    deploy_script: str = DEPLOY_SCRIPT
    removes_stale_domains: bool = False

    @classmethod
    def read(cls, path: str) -> Config:
        """Load the configuration from a JSON file."""
        values = json.loads(Path(path).read_text(encoding="utf-8"))
        values |= {
            "leads": Path(values["leads"]),
            "bmcs": values["boards"],
            "witnesses": tuple(values["witnesses"]),
            "policy": Policy(**values["policy"]),
            "ceph": Ceph(**values["ceph"]) if values.get("ceph") else None,
            "virtual_ips": tuple(values.get("virtual_ips", ())),
        }
        return cls(**{one.name: values[one.name] for one in fields(cls) if one.name in values})

    @property
    def cloud_addresses(self) -> set[str]:
        """The addresses of all hosts on all the cloud's networks."""
        return {address for addresses in self.networks.values() for address in addresses.values()}

    @property
    def agent_keys(self) -> Path:
        """The directory for the keys of the node agents."""
        return Path(self.address_book).with_name("keys")

    @property
    def events(self) -> Path:
        """The file in which fencing and restarts are recorded for monitoring."""
        return Path(self.address_book).with_name("events.json")

    @property
    def fenced_nodes(self) -> Path:
        """The directory in which a file names each fenced node, for oneadmin's SSH configuration."""
        return Path(self.waits).with_name("fenced")

    @property
    def stalls(self) -> Path:
        """The file in which the manager lists the operations that make no progress."""
        return Path(self.waits).with_name("stalls")

    @property
    def running(self) -> Path:
        """The file that tells the API gate on which nodes each VM runs."""
        return Path(self.waits).with_name("running.json")

    @property
    def status_socket(self) -> Path:
        """The socket on which the manager offers the output of `status --json`."""
        return Path(self.waits).with_name("status.sock")

    @property
    def acts(self) -> Path:
        """The file that tells the patch `lost_stops` on which nodes this manager recovers operations."""
        return Path(self.waits).with_name("acts")

    @property
    def alive(self) -> Path:
        """The file that the manager touches whenever it makes progress."""
        return Path(self.waits).with_name("alive")
