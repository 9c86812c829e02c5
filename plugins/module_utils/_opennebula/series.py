# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The table of all differences between OpenNebula release series. No I/O.

Roles read it with the of_series filter. Every field is in use, and every series defines all fields.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass, replace
from typing import Any

from .._network.ports import ITSELF, LOOPBACK, OWN, PORTS, YIELDING, Port

# Operating system releases, oldest first, by the ID in os-release.
Systems = Mapping[str, tuple[str, ...]]
# The directory of the nodes' drivers up to 7.4, and so of every cloud that has no record of it yet.
FIRST_NODE_SCRIPTS = "/var/tmp/one"  # noqa: S108


@dataclass(frozen=True)
class Service:
    """An OpenNebula service that runs only on the leader."""

    name: str
    unit: str
    package: str
    # The HTTP port, or 0 if the service has none.
    port: int = 0


@dataclass(frozen=True)
class Series:
    """A release series: X.Y."""

    name: str
    # The operating systems for which OpenNebula provides packages.
    systems: Systems
    # The operating systems on which this collection has been tested with the series.
    tried: Systems
    # Systems that preflight accepts with a warning: distributions.py has their values, which are untested.
    untested: Systems
    # The packages that the roles install. Each list starts with OpenNebula's own package.
    frontend_packages: tuple[str, ...]
    node_packages: tuple[str, ...]
    web_packages: tuple[str, ...]
    leader_packages: tuple[str, ...]
    ssh_packages: tuple[str, ...]
    leader_services: tuple[Service, ...]
    # The name of OneGate's listen address setting.
    gate_address: str
    # The protocols of oned's API.
    api_protocols: tuple[str, ...]
    # The role that installs the web interface.
    web: str
    # Ports in addition to those common to all series (_network/ports.py).
    own_ports: tuple[Port, ...]
    # Whether oned has the optimizer OneDRS.
    has_drs: bool = False
    # Whether the role backup supports the series.
    has_backups: bool = False
    # Whether a volatile disk is known to keep its DISK_TYPE when that of its datastore changes.
    keeps_disk_types: bool = False
    # Whether the KVM driver knows TPM, a disk's SERIAL, and FIRMWARE = UEFI.
    has_modern_devices: bool = False
    # The default of one_allow_list. The list is made from the source of the newest series.
    allow_list: str = "record"
    # The machine type of a VM that names none.
    machine_type: str = "pc"
    # The releases that this collection has been tested with, oldest first.
    tested_releases: tuple[str, ...] = ()
    # Where the leader copies the drivers on a node. Programs on the hosts get it from node_scripts.py.
    node_scripts: str = FIRST_NODE_SCRIPTS
    # Where a node's monitoring probes keep their data.
    node_probe_data: str = f"{FIRST_NODE_SCRIPTS}_db"

    @property
    def is_tested(self) -> bool:
        """Whether the table has the series, as opposed to one from inherit()."""
        return bool(self.tested_releases)

    @property
    def ports(self) -> tuple[Port, ...]:
        """All ports of a cloud of this series."""
        return (*PORTS, *self.own_ports)


# The roles install without Recommends, and the dependencies of OpenNebula's packages have had gaps. So these lists name
# every package whose unit, program or library the roles or OpenNebula's drivers use.
# The datastore and transfer drivers run on front-ends and nodes.
_DRIVERS = (
    *("ruby", "sudo", "iproute2", "procps", "openssl", "netcat-openbsd", "jq", "libxml2-utils"),
    *("file", "qemu-utils", "rsync"),
    # For disks with a file system (SUPPORTED_FS in datastore.conf).
    *("e2fsprogs", "xfsprogs"),
)
# Both lists are the same for all series, because roles also read them on hosts whose series is unknown.
_FRONTEND = (
    *("opennebula", "opennebula-tools", *_DRIVERS),
    # To download and unpack images.
    *("curl", "wget", "bzip2", "unzip", "xz-utils"),
    # From 7.4 on, for a VM's context disk.
    "xorriso",
)
_NODE = (
    *("opennebula-node-kvm", "libvirt-daemon-system", "libvirt-clients", "qemu-system-x86", *_DRIVERS),
    # UEFI firmware for VMs, which OpenNebula finds through OVMF_UEFIS and OVMF_NVRAM.
    "ovmf",
    # Virtual TPMs, which Windows 11 requires.
    *("swtpm", "swtpm-tools"),
    # For the monitoring probes. From 7.0 on, they forecast a node's load with NumPy.
    *("pciutils", "python3-numpy", "ruby-sqlite3", "uuid-runtime"),
    # For the network drivers and security groups.
    *("ethtool", "ipset", "iptables", "nftables"),
)
# The first package creates the oneadmin user and its key pair.
_SSH = ("opennebula-common", "openssh-server")
_LEADER_PACKAGES = ("opennebula-flow", "opennebula-gate")
_LEADER = (
    Service("OneFlow", "opennebula-flow.service", "opennebula-flow", 2474),
    Service("OneGate", "opennebula-gate.service", "opennebula-gate", 5030),
    Service("the hook manager", "opennebula-hem.service", "opennebula"),
    Service("the showback timer", "opennebula-showback.timer", "opennebula"),
)


def _web_port(role: str, service: str, number: int, purpose: str, variable: str = "") -> Port:
    """Build a port on the web hosts to which the load balancers connect."""
    return Port(role, service, number, ("tcp",), OWN, ("balancers",), purpose, ("one_web_hosts",), variable)


# Oldest first. A new cloud gets the last series.
_TABLE = (
    Series(
        name="6.10",
        tested_releases=("6.10.0.1", "6.10.5"),
        systems={"debian": ("11", "12"), "ubuntu": ("22.04", "24.04")},
        tried={"debian": ("12",)},
        untested={},
        frontend_packages=_FRONTEND,
        node_packages=_NODE,
        web_packages=(
            "opennebula-sunstone",
            # Sunstone needs Ruby libraries that are packaged with oned. oned does not run on a dedicated web host.
            "opennebula",
            # Sessions in memcached need both; without the second Sunstone does not start.
            "ruby-dalli",
            "ruby-connection-pool",
        ),
        leader_packages=_LEADER_PACKAGES,
        ssh_packages=_SSH,
        leader_services=_LEADER,
        gate_address="host",
        api_protocols=("xmlrpc",),
        has_drs=False,
        web="sunstone",
        own_ports=(
            _web_port("sunstone", "Sunstone", 9869, "web interface", "one_sunstone_port"),
            _web_port("sunstone", "noVNC", 29876, "VM consoles"),
        ),
    ),
    Series(
        name="7.4",
        tested_releases=("7.4.0",),
        systems={"debian": ("12", "13"), "ubuntu": ("22.04", "24.04", "26.04")},
        tried={"debian": ("12", "13")},
        untested={"ubuntu": ("24.04",)},
        frontend_packages=_FRONTEND,
        node_packages=_NODE,
        # FireEdge reads driver files that are packaged with oned. oned does not run on a dedicated web host.
        web_packages=("opennebula-fireedge", "opennebula", "opennebula-guacd", "nodejs"),
        leader_packages=_LEADER_PACKAGES,
        ssh_packages=_SSH,
        leader_services=_LEADER,
        gate_address="server.bind",
        api_protocols=("xmlrpc", "grpc"),
        has_drs=True,
        has_backups=True,
        keeps_disk_types=True,
        has_modern_devices=True,
        allow_list="enforce",
        machine_type="q35",
        web="fireedge",
        own_ports=(
            Port(
                "frontend",
                "oned",
                2634,
                ("tcp",),
                YIELDING,
                ("frontends", "balancers", "one_web_hosts"),
                "gRPC API of 7.4, unencrypted",
                ("frontends",),
                required=False,
            ),
            _web_port("fireedge", "FireEdge", 9869, "web interface and consoles", "one_sunstone_port"),
            Port(
                "fireedge", "guacd", 4822, ("tcp",), LOOPBACK, (ITSELF,), "consoles, for FireEdge", ("one_web_hosts",)
            ),
        ),
    ),
)
SERIES: dict[str, Series] = {series.name: series for series in _TABLE}
NEWEST = _TABLE[-1]
EVERY_NODE_SCRIPTS = tuple(dict.fromkeys(series.node_scripts for series in _TABLE))


def of_every(field: str) -> tuple[Any, ...]:
    """Return the distinct items of a field across all series."""
    return tuple(dict.fromkeys(item for series in SERIES.values() for item in getattr(series, field)))


def series_of(*releases: str) -> Series | None:
    """Return the series of the first argument that belongs to a known one. Each is a release, a series or empty."""
    names = (".".join(release.split(".")[:2]) for release in releases)
    return next((SERIES[name] for name in names if name in SERIES), None)


def inherit(release: str) -> Series | None:
    """Return the newest row for the untested series of a release. Return None unless that series is later than all."""
    found = re.match(r"(\d{1,4})\.(\d{1,4})(\.|$)", release, re.ASCII)
    if not found or [int(found[1]), int(found[2])] <= [int(number) for number in NEWEST.name.split(".")]:
        return None
    return replace(NEWEST, name=f"{found[1]}.{found[2]}", tested_releases=())


def accepted_series(release: str, consent: str) -> Series | None:
    """Return the series of a release, if the table has it or if it is the untested one that `consent` names."""
    untested = inherit(release)
    return series_of(release) or (untested if untested and untested.name == consent else None)
