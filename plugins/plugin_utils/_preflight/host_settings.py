# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The settings that the checks of the hosts share."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ansible_collections.nebula.ha.plugins.module_utils._opennebula.series import NEWEST, Series, inherit, series_of

from .other_firewall import Network


@dataclass(frozen=True)
class Settings:
    """The selected release and the inventory settings against which the hosts are checked."""

    version: str = ""
    source: str = ""
    allow_standin: bool = False
    adopt: bool = False
    database: str = "opennebula"
    database_user: str = "oneadmin"
    floating: str = ""
    share: str = ""
    share_options: str = ""
    images_without_share: bool = False
    addresses: Mapping[str, str] = field(default_factory=dict)
    # The collection's groups that each host is in.
    parts: Mapping[str, Sequence[str]] = field(default_factory=dict)
    subnet: str = ""
    # The values of configurable ports and of the variables that enable ports, by variable name.
    ports: Mapping[str, Any] = field(default_factory=dict)
    # The subnet of each dedicated network, and each host's address in it.
    subnets: Mapping[str, str] = field(default_factory=dict)
    dedicated: Mapping[str, Mapping[str, str]] = field(default_factory=dict)
    ntp_servers: Sequence[str] = ()
    # Each node's kvm_node_cluster and kvm_node_emulation.
    clusters: Mapping[str, str] = field(default_factory=dict)
    emulation: Mapping[str, str] = field(default_factory=dict)
    # The declared VM networks.
    networks: Mapping[str, Any] = field(default_factory=dict)
    # Whether the front-ends run gateways.
    gateways: bool = False
    # The variables that list trusted addresses, by name.
    trusted: Mapping[str, Any] = field(default_factory=dict)
    # Whether the run is one of nebula.ha.upgrade, in which hosts may have an earlier series.
    upgrading: bool = False

    @property
    def series(self) -> Series:
        """The series of the selected release."""
        return series_of(self.version) or inherit(self.version) or NEWEST

    @property
    def network(self) -> Network:
        """The network settings from which the required connections are derived."""
        return Network(
            self.series.ports,
            self.addresses,
            self.parts,
            self.subnet,
            self.floating,
            self.ports,
            self.subnets,
            self.dedicated,
        )

    def in_group(self, name: str, part: str) -> bool:
        """Return whether a host is in a group."""
        return part in self.parts.get(name, ())
