# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide what an import creates, and find what would make it fail before any data is copied. No I/O."""

from __future__ import annotations

import json
import re
import shlex
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from xml.etree.ElementTree import Element

from ...module_utils._api.model import HostState, serialize_template
from ...module_utils._network.vm_filter import DHCP_ON, read_dhcp_mode
from ...module_utils._opennebula.import_mark import MARK
from ..lib.cloud import target
from ..lib.cloud.model import number
from . import hardware
from .model import SATA, SCSI, UEFI_WITHOUT_SECURE_BOOT, Guest, InputError, Nic, Request

NO_NETWORK = "none"
# A network's STATE: ready, or ready except for some of its VMs.
NETWORK_READY = (1, 6)
KVM_DRIVERS = ("kvm", "qemu")
DEFAULT_QUOTA = -1
# oned's XML-RPC server also refuses characters beyond U+FFFD.
REFUSED_IN_NAMES = re.compile(r"""[&|:\\";/'#{}$<>\x00-\x1f\x7f-\x9f\ud800-\udfff\ufffe-\U0010ffff]""")
# oned allows 128 bytes, and the names of the images are longer than the VM's.
NAME_BYTES = 100


@dataclass(frozen=True)
class Cloud:
    """The documents of the zone, without what this import has created. Networks include their leases."""

    datastores: Sequence[Element]
    networks: Sequence[Element]
    vms: Sequence[Element]
    images: Sequence[Element]
    # The owner and the group, with their quotas.
    user: Element
    group: Element


@dataclass(frozen=True)
class Link:
    """A NIC with its network. `new_range` tells whether its MAC address needs an address range."""

    nic: Nic
    network: Element
    new_range: bool = False

    @property
    def needs_alias(self) -> bool:
        """A range of the type ETHER has no IP address for DHCP to offer. An alias leases one, and forbids no other."""
        ranges = self.network.findall("AR_POOL/AR[IP]")
        return (
            read_dhcp_mode(self.network.findtext("TEMPLATE/DHCP", "")) == DHCP_ON
            and bool(self.nic.mac)
            and not any(one.findtext("MAC", "") <= self.nic.mac <= one.findtext("MAC_END", "") for one in ranges)
            and any(number(one, "USED_LEASES", 0) < number(one, "SIZE", 0) for one in ranges)
        )


@dataclass(frozen=True)
class Plan:
    """The VM to create."""

    guest: Guest
    datastore: Element
    links: tuple[Link, ...]
    # The IDs of the clusters that have the datastore and all networks.
    clusters: frozenset[str]

    def describe(self) -> Iterator[str]:
        """List the hardware apart from the disks."""
        guest = self.guest
        firmware = "UEFI with Secure Boot" if guest.secure_boot else "UEFI" if guest.uefi else "BIOS"
        yield f"CPUs: {guest.cpus}, memory: {guest.memory_mb} MiB, firmware: {firmware}, machine: {guest.machine}"
        for link in self.links:
            address = link.nic.mac or "a new MAC address"
            yield f"{link.nic.label}: {link.nic.model} with {address} in the network {link.network.findtext('NAME')}"


def name_image(guest: Guest, index: int) -> str:
    """Return the name of a disk's image."""
    return f"{guest.name}-disk-{index}"


def find_named(items: Sequence[Element], wanted: str, variable: str) -> Element:
    """Return the object with a name or an ID."""
    matches = [one for one in items if one.findtext("NAME") == wanted]
    matches = matches or [one for one in items if one.findtext("ID") == wanted]
    # Users can give their networks any name.
    matches = [one for one in matches if number(one, "UID") == 0] or matches
    if len(matches) != 1:
        choices = ", ".join(f"{one.findtext('NAME')} ({one.findtext('ID')})" for one in (matches or items)[:20])
        raise InputError(f"{variable} names {wanted}, which is unknown or ambiguous. Give one of: {choices or 'none'}")
    return matches[0]


def adapt(guest: Guest, request: Request, has_variables: bool) -> Guest:
    """Apply the request to a guest, and fit its hardware to what OpenNebula can emulate."""
    name = REFUSED_IN_NAMES.sub("-", request.name or guest.name).encode()[:NAME_BYTES].decode(errors="ignore")
    if request.name and name != request.name:
        raise InputError(f"import_vm_name is {request.name!r}, which OpenNebula refuses. Use a name such as {name}")
    guest = hardware.fit(guest, request)
    notes = list(guest.notes)
    if guest.uefi and not has_variables:
        notes.append("The UEFI variables do not carry over, so the guest must boot from EFI/BOOT/BOOTX64.EFI.")
    # Keys that a guest has enrolled are among its variables, so no description shows them.
    if guest.secure_boot and not has_variables:
        lost = "The guest's own keys for Secure Boot are lost" if guest.own_boot_keys else "Enrolled keys are lost too"
        notes.append(
            f"{lost}. If only they have signed its loader, kernel or drivers, import it with "
            f"`-e import_vm_firmware={UEFI_WITHOUT_SECURE_BOOT}`."
        )
    if guest.tpm:
        notes.append(
            "The TPM is new and empty. A disk that the old one unlocked, as with BitLocker, needs its recovery key."
        )
    return replace(
        guest,
        name=name.strip() or "imported",
        nics=tuple(nic if request.keep_mac else replace(nic, mac="") for nic in guest.nics),
        uuid=guest.uuid if request.keep_mac else "",
        notes=tuple(notes),
    )


def make_plan(guest: Guest, request: Request, cloud: Cloud, size_mb: int) -> Plan:
    """Choose the datastore and the networks for an adapted guest whose disks have `size_mb` together."""
    _require_free_names(guest, cloud)
    datastore = _select_datastore(request.datastore, cloud.datastores)
    if unknown := sorted(request.networks.keys() - {"", *(nic.network for nic in guest.nics)}):
        known = ", ".join(dict.fromkeys(nic.network for nic in guest.nics)) or "none"
        raise InputError(f"import_vm_networks maps {unknown[0]}, but the source's networks are: {known}")
    # OpenNebula cannot disconnect a NIC.
    unplugged = [nic for nic in guest.nics if not nic.connected and nic.network not in request.networks]
    # Templates are often exported disconnected. The operator who names a network wants the VM to be in it.
    if len(unplugged) == len(guest.nics) and "" in request.networks:
        unplugged = unplugged[1:]
    links = tuple(_link_all([nic for nic in guest.nics if nic not in unplugged], request, cloud))
    places = [datastore, *(link.network for link in links)]
    clusters = set.intersection(*({one.text or "" for one in place.findall("CLUSTERS/ID")} for place in places))
    if not clusters:
        names = ", ".join(place.findtext("NAME", "") for place in places)
        raise InputError(f"No cluster has all of {names}. Change import_vm_datastore or import_vm_networks")
    _require_quota(guest, cloud, datastore, size_mb)
    notes = [
        f"{link.nic.label} was in VLAN {link.nic.vlan}, which the network {link.network.findtext('NAME')} does not set."
        for link in links
        if link.nic.vlan and link.nic.vlan != link.network.findtext("VLAN_ID")
    ]
    notes += [
        f"The disconnected {nic.label} is left out. To connect it, import with {_suggest_networks(request, [nic])}."
        for nic in unplugged
    ]
    notes += [f"{link.nic.label} is connected, unlike in the source." for link in links if not link.nic.connected]
    if datastore.findtext("TM_MAD") in ("ssh", "local"):
        notes.append(f"The datastore {datastore.findtext('NAME')} is not shared, so the VM cannot fail over.")
    # libvirt refuses a second domain with the same UUID.
    uuid = "" if any(vm.findtext("TEMPLATE/OS/UUID") == guest.uuid for vm in cloud.vms) else guest.uuid
    if uuid != guest.uuid:
        notes.append(f"The VM gets a new UUID, because another VM has {guest.uuid}.")
    return Plan(replace(guest, uuid=uuid, notes=(*guest.notes, *notes)), datastore, links, frozenset(clusters))


def check_capacity(plan: Plan, hosts: Sequence[Element], start: bool) -> str:
    """Refuse a VM that no node can hold, or that cannot start now. Return a note if a VM on hold has to wait."""
    # oned counts memory in KiB and CPUs in hundredths. MAX_* is what remains after reservations and overcommitment.
    needs = {"MEM": plan.guest.memory_mb * 1024, "CPU": plan.guest.cpus * 100}
    size = f"{plan.guest.cpus} CPUs and {plan.guest.memory_mb} MiB of memory"

    def fits(host: Element, beside_others: bool) -> bool:
        used = {key: number(host, f"HOST_SHARE/{key}_USAGE", 0) if beside_others else 0 for key in needs}
        return all(used[key] + need <= number(host, f"HOST_SHARE/MAX_{key}", 0) for key, need in needs.items())

    nodes = [
        one for one in hosts if one.findtext("CLUSTER_ID") in plan.clusters and one.findtext("VM_MAD") in KVM_DRIVERS
    ]
    if not any(fits(one, beside_others=False) for one in nodes):
        raise InputError(
            f"The VM needs {size}, but no node with its datastore and networks is that large (see: onehost list). "
            "Add one, or set import_vm_cpus or import_vm_memory_mb"
        )
    if any(HostState(number(one, "STATE")).monitored and fits(one, beside_others=True) for one in nodes):
        return ""
    lack = f"No enabled node has {size} free"
    if start:
        raise InputError(
            f"{lack} (see: onehost list). Free capacity, or import the VM on hold with -e import_vm_start=false"
        )
    return f"{lack}, so the VM cannot start yet."


def _require_free_names(guest: Guest, cloud: Cloud) -> None:
    owner, names = number(cloud.user, "ID"), {name_image(guest, index) for index in range(len(guest.disks))}
    for vm in cloud.vms:
        if vm.findtext("NAME") == guest.name and number(vm, "UID") == owner:
            raise InputError(
                f"VM {guest.name} ({vm.findtext('ID')}) exists, and is not from this state of the source. "
                "Terminate it, or set import_vm_name"
            )
    if taken := [one for one in cloud.images if one.findtext("NAME") in names and number(one, "UID") in (0, owner)]:
        raise InputError(
            f"The image {taken[0].findtext('NAME')} exists. Set import_vm_name, or, if its data is no longer needed: "
            f"oneimage delete {','.join(one.findtext('ID', '') for one in taken)}"
        )


def _select_datastore(wanted: str, datastores: Sequence[Element]) -> Element:
    usable = {
        number(one, "ID"): one
        for one in datastores
        if number(one, "TYPE") == target.IMAGE_DATASTORE and one.findtext("DS_MAD") in target.DRIVERS
    }
    if not usable:
        raise InputError("No file-based or Ceph image datastore exists. Create one, and retry")
    if wanted:
        return find_named(list(usable.values()), wanted, "import_vm_datastore")
    return usable[target.select_datastore(-1, usable)]


def _suggest_networks(request: Request, nics: Sequence[Nic]) -> str:
    """Return the option that also maps the networks of these NICs. The source's names must stay text in it."""
    networks = {**{nic.network: "NETWORK" for nic in nics}, **request.networks}
    if all(re.fullmatch(r"[\w.-]*", key + name) for key, name in networks.items()):
        pairs = (f"{key}:{name}" if key else name for key, name in networks.items())
        return f"`-e import_vm_networks={','.join(pairs)}`"
    return f"`-e {shlex.quote(json.dumps({'import_vm_networks': networks}, ensure_ascii=False))}`"


def _link_all(nics: Sequence[Nic], request: Request, cloud: Cloud) -> Iterator[Link]:
    # Another user's network must not attract a VM by its name.
    trusted = [one for one in cloud.networks if number(one, "UID") in (0, number(cloud.user, "ID"))]
    macs = [nic.mac for nic in nics if nic.mac]
    if len(set(macs)) < len(macs):
        raise InputError("Two NICs have the same MAC address. Correct the source, or set import_vm_keep_mac=false")
    for nic in nics:
        wanted = request.networks.get(nic.network) or request.networks.get("")
        if wanted and wanted != NO_NETWORK:
            yield _link(nic, find_named(cloud.networks, wanted, "import_vm_networks"), cloud)
        elif not wanted and any(one.findtext("NAME") == nic.network for one in trusted):
            yield _link(nic, find_named(trusted, nic.network, "The source"), cloud)
        elif not wanted:
            raise InputError(
                f"The cloud has no network {nic.network}, but has: "
                f"{', '.join(one.findtext('NAME', '') for one in trusted[:20]) or 'none'}. "
                f"Map the source's networks with {_suggest_networks(request, nics)}"
            )


def _link(nic: Nic, network: Element, cloud: Cloud) -> Link:
    """oned leases a MAC address only from a range of the network, and does not compare it with other networks."""
    name, ranges = network.findtext("NAME"), network.findall("AR_POOL/AR")
    if number(network, "STATE", 1) not in NETWORK_READY:
        raise InputError(f"The network {name} is not ready. See: onevnet show {network.findtext('ID')}")
    if not nic.mac:
        if not any(number(one, "USED_LEASES", 0) < int(one.findtext("SIZE") or 0) for one in ranges):
            raise InputError(f"The network {name} has no free address. Add an address range, or choose another")
        return Link(nic, network)
    holders = [
        f"VM {vm.findtext('NAME')} ({vm.findtext('ID')})"
        for vm in cloud.vms
        if nic.mac in (one.findtext("MAC", "").lower() for one in vm.findall("TEMPLATE/*[NETWORK_ID]"))
    ]
    holders += [f"a lease in {name}" for lease in network.iter("LEASE") if lease.findtext("MAC") == nic.mac]
    if holders:
        raise InputError(
            f"The MAC address {nic.mac} of {nic.label} is in use by {holders[0]}. Free it, or import a copy with "
            "-e import_vm_keep_mac=false"
        )
    if any(one.findtext("MAC", "") <= nic.mac <= one.findtext("MAC_END", "") for one in ranges):
        return Link(nic, network)
    if network.findtext("PARENT_NETWORK_ID"):
        raise InputError(f"{name} is a reservation, which cannot take {nic.mac}. Choose its parent network")
    if network.findtext("TEMPLATE/FILTER_IP_SPOOFING", "").upper() == "YES":
        raise InputError(
            f"The network {name} drops the traffic of a NIC without a leased IP address. Add the guest's address: "
            f"onevnet addar {network.findtext('ID')} --size 1 --mac {nic.mac} --ip ADDRESS"
        )
    return Link(nic, network, new_range=True)


def _require_quota(guest: Guest, cloud: Cloud, datastore: Element, size_mb: int) -> None:
    """oned checks the quotas when the VM changes its owner, which is after the copy."""
    machine = {"VMS": 1, "CPU": guest.cpus, "MEMORY": guest.memory_mb}
    needs = {
        "VM_QUOTA/VM": {**machine, **{f"RUNNING_{key}": value for key, value in machine.items()}},
        f"DATASTORE_QUOTA/DATASTORE[ID='{number(datastore, 'ID')}']": {"IMAGES": len(guest.disks), "SIZE": size_mb},
    }
    for holder in (one for one in (cloud.user, cloud.group) if number(one, "ID") != 0):
        for path, amounts in needs.items():
            # Quotas for single clusters are left to oned.
            quota = next((one for one in holder.findall(path) if not one.findtext("CLUSTER_IDS")), Element(""))
            for key, amount in amounts.items():
                limit, used = float(quota.findtext(key) or DEFAULT_QUOTA), float(quota.findtext(f"{key}_USED") or 0)
                if limit == DEFAULT_QUOTA:
                    limit = float(holder.findtext(f"DEFAULT_{holder.tag}_QUOTAS/{path}/{key}") or DEFAULT_QUOTA)
                if 0 <= limit < used + amount:
                    raise InputError(
                        f"The quota {key} of the {holder.tag.lower()} {holder.findtext('NAME')} is {limit:.0f}, but "
                        f"must be {used + amount:.0f} for this VM. Raise it, or change import_vm_owner"
                    )


def build_template(plan: Plan, images: Sequence[int], mark: str) -> str:
    """Return the VM's template. It has no context, so the guest keeps its own settings."""
    guest = plan.guest
    devices = {disk.label: f"disk{index}" for index, disk in enumerate(guest.disks)}
    disks = list(devices.values())
    devices.update({link.nic.label: f"nic{index}" for index, link in enumerate(plan.links)})
    order = [devices[label] for label in guest.boot if label in devices]
    buses = {disk.bus for disk in guest.disks}
    system = {
        "BOOT": ",".join(dict.fromkeys(order if set(order) & set(disks) else [*order, *disks])),
        "SD_DISK_BUS": SATA if SATA in buses and SCSI not in buses else SCSI,
        # The driver's defaults would fill in what is missing. Since OpenNebula 7.2, the default machine is q35.
        "MACHINE": "q35" if guest.q35 else "pc",
        "FIRMWARE": "UEFI" if guest.uefi else "BIOS",
        "FIRMWARE_SECURE": "YES" if guest.secure_boot else "NO" if guest.uefi else "",
        "UUID": guest.uuid,
    }
    attributes: list[tuple[str, str | dict[str, str]]] = [
        ("NAME", guest.name),
        (MARK, mark),
        ("CPU", str(guest.cpus)),
        ("VCPU", str(guest.cpus)),
        ("MEMORY", str(guest.memory_mb)),
        ("OS", {key: value for key, value in system.items() if value}),
        ("GRAPHICS", {"TYPE": "VNC", "LISTEN": "0.0.0.0"}),  # noqa: S104 - the web hosts connect to the console
        ("FEATURES", hardware.select_features(guest)),
    ]
    for disk, image in zip(guest.disks, images, strict=False):
        drive = {"IMAGE_ID": str(image), "DEV_PREFIX": hardware.select_prefix(guest, disk), "SERIAL": disk.serial}
        attributes.append(("DISK", {key: value for key, value in drive.items() if value}))
    for index, link in enumerate(plan.links):
        nic = {"NETWORK_ID": link.network.findtext("ID", ""), "MODEL": link.nic.model, "MAC": link.nic.mac}
        if link.needs_alias:
            nic["NAME"] = f"net{index}"
            attributes.append(("NIC_ALIAS", {"NETWORK_ID": nic["NETWORK_ID"], "PARENT": nic["NAME"]}))
        attributes.append(("NIC", {key: value for key, value in nic.items() if value}))
    if guest.cores_per_socket > 1:
        sockets = guest.cpus // guest.cores_per_socket
        attributes.append(("TOPOLOGY", {"SOCKETS": str(sockets), "CORES": str(guest.cores_per_socket), "THREADS": "1"}))
    if guest.tpm:
        attributes.append(("TPM", {"MODEL": "tpm-crb"}))
    return serialize_template(attributes)
