"""The model of a lab: its hosts, and its names and paths on the lab server (the machine that runs it). No I/O."""

from __future__ import annotations

import hashlib
import ipaddress
import os
import re
from collections.abc import Collection, Mapping
from dataclasses import dataclass, field
from pathlib import Path

STATE = Path("/var/lib/nebula-lab")
# Benchmarks set NEBULA_LAB_CACHE to start with an empty cache.
CACHE = Path(os.environ.get("NEBULA_LAB_CACHE", "/var/cache/nebula-lab"))
LOCKS = Path("/run/lock/nebula-lab")
SNAPSHOTS = CACHE / "snapshots"
USER = "operator"
SHARE, CEPH = "share_servers", "ceph_servers"  # lab-only groups that provide a site's existing storage
STORAGE = {SHARE, CEPH}
NFS = "nfs_servers"  # a NAS; the kernel's NFS server needs a host with its own kernel
SERVICES = "lab_services"  # a site's directory servers and ACME server
SHARED_KERNEL, OWN_KERNEL = "shared", "own"  # the values of lab_kernel
NODE, BRIDGE = "nodes", "br0"  # the group that runs VMs, and the bridge that they join
BRIDGED, PLAIN = "bridged", "plain"  # the values of lab_network
SUITES = {"12": "bookworm", "13": "trixie"}  # the supported Debian releases
DEBIAN = "12"
# The kernel limits interface names to 15 characters, and nspawn prefixes the machine name with "vb-".
LINK_MAX = 15
MACHINE_MAX = LINK_MAX - len("vb-")

NAME = re.compile(r"[a-z0-9]([a-z0-9-]*[a-z0-9])?")


class LabError(Exception):
    """An error for the user: one sentence with the problem, its cause and the fix."""


def short(text: str, limit: int) -> str:
    """Return `text` if it fits in `limit` characters, or else a prefix of it with a hash of the whole."""
    if len(text) <= limit:
        return text
    return f"{text[: limit - 5].rstrip('-')}-{hashlib.sha256(text.encode()).hexdigest()[:4]}"


@dataclass(frozen=True)
class Host:
    name: str
    address: ipaddress.IPv4Address
    lab: str
    groups: frozenset[str] = field(default=frozenset(), compare=False)  # from the inventory; not saved in the state
    debian: str = DEBIAN
    own_kernel: bool = False  # a QEMU VM instead of a container
    plain: bool = field(default=False, compare=False)  # a node starts with its address on the NIC, without a bridge
    spare_disks: int = field(default=0, compare=False)

    @property
    def machine(self) -> str:
        return short(f"{self.lab}-{self.name}", MACHINE_MAX)

    @property
    def link(self) -> str:
        return f"vb-{self.machine}"

    @property
    def storage_link(self) -> str:
        """The bridge port of a NIC that a scenario adds for Ceph's network."""
        return f"vs-{self.machine}"

    @property
    def links(self) -> tuple[str, ...]:
        """The bridge ports of all NICs. A host with its own kernel has two, for a bond."""
        return (self.link, f"vc-{self.machine}") if self.own_kernel else (self.link,)

    @property
    def slowness(self) -> int:
        """The factor for timeouts of boot and shutdown: a host with its own kernel may be emulated."""
        return 6 if self.own_kernel else 1

    @property
    def image(self) -> Path:
        """The root disk of a host with its own kernel."""
        return self.folder / "root.img"

    @property
    def folder(self) -> Path:
        return STATE / self.lab / "hosts" / self.name

    @property
    def root(self) -> Path:
        return self.folder / "root"

    @property
    def disk(self) -> Path:
        """A storage server's second disk. overlayfs would break the hard links that GlusterFS relies on."""
        return self.folder / "disk"


@dataclass(frozen=True)
class Lab:
    name: str
    subnet: ipaddress.IPv4Network
    hosts: tuple[Host, ...]
    source: str = ""  # from ONE_SOURCE or the inventory; empty to choose automatically
    floating: ipaddress.IPv4Address | None = None  # the balancers' virtual IP
    time_dilation: int = 1  # the factor by which the clocks of emulated hosts are slow

    @property
    def folder(self) -> Path:
        return STATE / self.name

    @property
    def lock(self) -> Path:
        """The lock that serializes commands on a lab. It is outside the lab's directory, which destroy removes."""
        return LOCKS / f"lab-{self.name}"

    @property
    def repository(self) -> Path:
        return self.folder / "one-repo"

    @property
    def key(self) -> Path:
        return self.folder / "id_ed25519"

    @property
    def known_hosts(self) -> Path:
        return self.folder / "known_hosts"

    @property
    def masters(self) -> Path:
        """The directory of SSH control sockets, inside the lab's so that destroy finds them all."""
        return self.folder / "ssh"

    @property
    def bridge(self) -> str:
        return short(f"br-{self.name}", LINK_MAX)

    @property
    def storage_bridge(self) -> str:
        return short(f"bs-{self.name}", LINK_MAX)

    @property
    def table(self) -> str:
        return f"nebula_lab_{self.name.replace('-', '_')}"

    @property
    def gateway(self) -> ipaddress.IPv4Address:
        return self.subnet[1]

    def host(self, name: str) -> Host:
        for host in self.hosts:
            if host.name == name:
                return host
        raise LabError(f"The lab {self.name} has no host {name}: it has {', '.join(h.name for h in self.hosts)}.")

    def of(self, group: str) -> tuple[Host, ...]:
        """Return the hosts of an inventory group, in inventory order."""
        return tuple(host for host in self.hosts if group in host.groups)


def make_lab(
    name: str,
    subnet: str,
    addresses: Mapping[str, str],
    source: str = "",
    groups: Mapping[str, Collection[str]] | None = None,
    floating: str = "",
    debian: Mapping[str, str] | None = None,
    kernels: Mapping[str, str] | None = None,
    networks: Mapping[str, str] | None = None,
    disks: Mapping[str, str] | None = None,
    time_dilation: str = "1",
) -> Lab:
    """Build a lab from inventory values, or raise a LabError for the first invalid one."""
    if not NAME.fullmatch(name):
        raise LabError(f"lab_name is {name!r}: use lowercase letters, digits and hyphens.")
    try:
        network = ipaddress.IPv4Network(subnet)
    except ValueError as error:
        raise LabError(
            f"lab_subnet is {subnet!r}, which is not an IPv4 network ({error}): write it like 10.213.77.0/24."
        ) from error
    if not network.is_private or network.prefixlen < 16 or network.prefixlen > 28:
        raise LabError(f"lab_subnet is {network}: choose a private network between /16 and /28.")
    hosts: list[Host] = []
    shared = _address(floating, "one_virtual_ip", network) if floating else None
    seen: dict[ipaddress.IPv4Address, str] = {
        network[0]: "the network",
        network[1]: "the bridge",
        network[-1]: "the broadcast address",
    }
    if shared in seen:
        raise LabError(f"one_virtual_ip is {shared}, already taken by {seen[shared]}: choose another.")
    if shared is not None:
        seen[shared] = "one_virtual_ip"
    for host, text in addresses.items():
        if not NAME.fullmatch(host):
            raise LabError(f"{host!r} is not a valid host name: use lowercase letters, digits and hyphens.")
        address = _address(text, f"ansible_host of {host}", network)
        if address in seen:
            raise LabError(f"ansible_host of {host} is {address}, already taken by {seen[address]}: choose another.")
        seen[address] = host
        release = (debian or {}).get(host, DEBIAN)
        if release not in SUITES:
            raise LabError(f"lab_debian of {host} is {release!r}: the lab supports Debian {' and '.join(SUITES)}.")
        member = frozenset((groups or {}).get(host, ()))
        own_kernel = _own_kernel(host, (kernels or {}).get(host, SHARED_KERNEL), member)
        plain = _is_plain(host, (networks or {}).get(host, BRIDGED))
        spare = (disks or {}).get(host, "0")
        if not spare.isdecimal():
            raise LabError(f"lab_disks of {host} is {spare!r}: set it to the number of spare disks.")
        hosts.append(Host(host, address, name, member, release, own_kernel, plain=plain, spare_disks=int(spare)))
    if not hosts:
        raise LabError("The inventory names no host for the lab: add hosts with an ansible_host inside lab_subnet.")
    links: dict[str, str] = {}
    for made in hosts:
        if made.link in links:
            raise LabError(
                f"The hosts {links[made.link]} and {made.name} would share the link {made.link}: rename one of them."
            )
        links[made.link] = made.name
    return Lab(name, network, tuple(hosts), source, shared, _time_dilation(time_dilation, hosts))


def _time_dilation(value: str, hosts: Collection[Host]) -> int:
    if not value.isdecimal() or int(value) < 1:
        raise LabError(f"lab_time_dilation is {value!r}: set it to a whole number, or to 1 for real time.")
    if int(value) > 1 and not all(host.own_kernel for host in hosts):
        raise LabError("lab_time_dilation cannot slow a container's clock: set lab_kernel to own for all hosts.")
    return int(value)


def _own_kernel(host: str, value: str, groups: frozenset[str]) -> bool:
    if value not in (SHARED_KERNEL, OWN_KERNEL):
        raise LabError(f"lab_kernel of {host} is {value!r}: set it to {SHARED_KERNEL} or {OWN_KERNEL}.")
    if value == OWN_KERNEL and groups & STORAGE:
        raise LabError(f"{host} is a GlusterFS or Ceph server, which is a container: set its lab_kernel to shared.")
    return value == OWN_KERNEL or NFS in groups


def _is_plain(host: str, value: str) -> bool:
    if value not in (BRIDGED, PLAIN):
        raise LabError(f"lab_network of {host} is {value!r}: set it to {BRIDGED} or {PLAIN}.")
    return value == PLAIN


def _address(text: str, what: str, network: ipaddress.IPv4Network) -> ipaddress.IPv4Address:
    try:
        address = ipaddress.IPv4Address(text)
    except ValueError as error:
        raise LabError(f"{what} is {text!r}, which is not an IPv4 address: set it to one in {network}.") from error
    if address not in network:
        raise LabError(f"{what} is {address}, outside lab_subnet {network}: set it to an address in that subnet.")
    return address
