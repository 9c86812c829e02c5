# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The settings that the roles monitoring and cli write, and the files that the prober and the exporter share."""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from ....module_utils._health import store
from ....module_utils._monitoring.config import ALERTMANAGER_FILE, DIRECTORY
from ....module_utils._monitoring.settings import EXPORTER_PORT, PROMETHEUS_PORT

CONFIG = f"{DIRECTORY}/exporter.json"


@dataclass(frozen=True)
class Config:
    """The contents of the configuration file."""

    name: str
    # The address and the groups of each host, by name.
    hosts: Mapping[str, Mapping[str, Any]]
    # The options of machine_info for this host.
    probes: Mapping[str, Any]
    # The name and endpoint of the zone's servers, and the port of their health agents.
    servers: Sequence[Mapping[str, str]]
    agent_port: int
    port: int = EXPORTER_PORT
    prometheus_port: int = PROMETHEUS_PORT
    results: Path = Path("/run/nebula-probes/results.json")
    shared: str = store.DIRECTORY
    login: Path = Path("/run/nebula-probes/login.json")
    state: Path = Path("/var/lib/nebula-exporter/state.json")
    events: Path = Path("/var/lib/nebula-vm-failover/events.json")
    alertmanager: Path = Path(ALERTMANAGER_FILE)

    @classmethod
    def read(cls, path: str = CONFIG) -> Config:
        """Load the configuration from a JSON file."""
        return cls(**json.loads(Path(path).read_text(encoding="utf-8")))

    @property
    def frontends(self) -> list[str]:
        """The names of the front-ends."""
        return [name for name, host in self.hosts.items() if "frontends" in host["groups"]]

    @property
    def has_prometheus(self) -> bool:
        """Whether this host runs Prometheus."""
        return bool(self.probes["monitoring"]["servers"])
