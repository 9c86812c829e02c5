# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The settings that the role writes, for the manager and the node agent."""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, fields
from functools import cached_property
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


def _beside(setting: str, name: str) -> cached_property[Path]:
    """Return an attribute for a file in the same directory as that of a setting."""
    return cached_property(lambda config: Path(getattr(config, setting)).with_name(name))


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

    # The directory for the keys of the node agents, and the record of fencing and restarts for monitoring.
    agent_keys, events = _beside("address_book", "keys"), _beside("address_book", "events.json")
    # The directory in which a file names each fenced node, for oneadmin's SSH configuration.
    fenced_nodes = _beside("waits", "fenced")
    # The operations that make no progress.
    stalls = _beside("waits", "stalls")
    # Tells the API gate on which nodes each VM runs.
    running = _beside("waits", "running.json")
    # Offers the output of `status --json`.
    status_socket = _beside("waits", "status.sock")
    # Tells the patch `lost_stops` on which nodes this manager recovers operations.
    acts = _beside("waits", "acts")
    # The manager touches this file whenever it makes progress.
    alive = _beside("waits", "alive")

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
