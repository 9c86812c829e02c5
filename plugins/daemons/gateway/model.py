# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The service's settings, and the description of a gateway. No I/O."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

DOMAIN = "vm.internal"


@dataclass(frozen=True)
class Config:
    """The settings from the inventory."""

    # The front-ends' API endpoints. The first is this host's.
    endpoints: list[str]
    uplinks: list[str]
    # The destinations that tenants must not reach, except for `open_ports` of `service_address`.
    blocked: list[str]
    service_address: str
    open_ports: list[int]
    # The addresses of the hosts, the virtual IP and the storage, which no gateway takes.
    addresses: list[str] = field(default_factory=list)


@dataclass(frozen=True)
class Segment:
    """How a host connects to a virtual network."""

    driver: str
    bridge: str
    device: str = ""
    vlan: int = 0
    mtu: int = 1500
    # A VXLAN's multicast group.
    group: str = ""

    @property
    def port(self) -> str:
        """The name that OpenNebula's drivers give to the VLAN or VXLAN interface. Empty without one."""
        return f"{self.device}.{self.vlan}" if self.vlan else ""


@dataclass(frozen=True)
class Side:
    """One of a gateway's two interfaces. `address` has a prefix length."""

    segment: Segment
    mac: str
    address: str

    @property
    def ip(self) -> str:
        """The address without its prefix length."""
        return self.address.partition("/")[0]


@dataclass(frozen=True)
class Gateway:
    """The gateway of the private network with this ID. It is the same on every host, down to the MAC addresses."""

    id: int
    inside: Side
    outside: Side
    router: str = ""
    resolvers: list[str] = field(default_factory=list)
    # Private addresses by public address, and host names by private address.
    public: dict[str, str] = field(default_factory=dict)
    names: dict[str, str] = field(default_factory=dict)
    domains: list[str] = field(default_factory=lambda: [DOMAIN])

    @property
    def sides(self) -> dict[str, Side]:
        """Both sides, by the name of their interface."""
        return {"inside": self.inside, "outside": self.outside}

    @classmethod
    def from_dict(cls, saved: Mapping[str, Any]) -> Gateway:
        """Reverse dataclasses.asdict."""
        values = dict(saved)
        for name in ("inside", "outside"):
            values[name] = Side(Segment(**saved[name]["segment"]), saved[name]["mac"], saved[name]["address"])
        return cls(**values)
