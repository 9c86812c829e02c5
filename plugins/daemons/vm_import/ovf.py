# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse an OVF descriptor (DMTF DSP0243, or the draft 0.9 before it) and its manifest. No I/O."""

from __future__ import annotations

import math
import re
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from urllib.parse import unquote
from xml.etree.ElementTree import Element, TreeBuilder
from xml.parsers import expat

from ..lib.cloud.system import MIB
from . import ovf_vendors
from .hardware import substitute_bus, substitute_nic
from .model import (
    IDE,
    SATA,
    SCSI,
    VIRTIO,
    DescriptionError,
    Disk,
    Guest,
    InputError,
    Nic,
    Windows,
    note_left_out,
    parse_count,
    parse_mac,
    parse_uuid,
)

# The values of an item's ResourceType.
CPU, MEMORY, IDE_CONTROLLER, SCSI_CONTROLLER, ETHERNET = "3", "4", "5", "6", "10"
DISKS = ("17", "19", "31")
# The formats by a pattern in the URI that names a disk's format. bb676673 is Microsoft's page on VHD.
FORMAT_URIS = {"vmdk": "vmdk", "qcow": "qcow2", "vhdx": "vhdx", "vhd|bb676673": "vhd", "vdi": "vdi"}
# The buses that OpenNebula has, by a pattern in the name of a controller.
BUSES = {"^ide$": IDE, "ahci|sata": SATA, "virtio.?scsi": SCSI, "^virtio$": VIRTIO}
# The models of NICs that carry over. oVirt numbers them, and VirtualBox names the chip.
NIC_MODELS = {"virtio|^[03]$": VIRTIO, "e1000e|^6$": "e1000e", "e1000|^2$|^8254": "e1000", "rtl8139|^1$": "rtl8139"}
# The fields of a device that are read here, or that describe nothing that a guest could notice.
UNLISTED_FIELDS = re.compile(
    r"(MAC)?Address(OnParent)?|Automatic\w+|BootOrder|Connection|CoresPerSocket|\w+_(per|of)_\w+|HostResource|Parent"
    r"|IsPlugged|Linked|VirtualQuantity|\w*(Units|Type|Name|I[dD]|[dD]ate)|Alias|ApplicationList|Caption"
    r"|ConsumerVisibility|Description|Device|LastModified|Template|Weight|connectable\..*"
)

Item = Mapping[str, str]


def read_xml(data: bytes) -> Element:
    """Parse XML without namespace prefixes. A document type is refused, because only it can declare entities."""

    def refuse(*_arguments: object) -> None:
        raise DescriptionError("The OVF descriptor has a DOCTYPE, which could refer to other files. Remove it")

    def strip(name: str) -> str:
        return name.rpartition(":")[2]

    def start(tag: str, given: dict[str, str]) -> None:
        # oVirt follows ovf:id with an ovirt:id, so the first of two attributes with one name counts.
        builder.start(strip(tag), {strip(key): given[key] for key in reversed(given)})

    # XenCenter declares UTF-16 in files that are UTF-8, and an editor may change the encoding but not the declaration.
    mislabeled = re.match(rb"[^>]{0,80}utf-16", data, re.IGNORECASE)
    encoding = "utf-16" if data[:2] in (b"\xff\xfe", b"\xfe\xff") else "utf-8" if mislabeled else None
    builder, parser = TreeBuilder(), expat.ParserCreate(encoding)
    parser.StartDoctypeDeclHandler = refuse
    parser.StartElementHandler = start
    parser.EndElementHandler = lambda tag: builder.end(strip(tag))
    parser.CharacterDataHandler = builder.data
    try:
        parser.Parse(data.lstrip(b" \t\r\n"), True)
    except (expat.ExpatError, LookupError, ValueError) as error:
        raise DescriptionError(f"The OVF descriptor is not valid XML: {error}. Copy it again, or correct it") from None
    envelope = builder.close()
    # OVF 0.9 has generic elements with a type, where later versions have an element for each type.
    for element in envelope.iter():
        if element.tag in ("Content", "Section"):
            element.tag = strip(element.get("type", element.tag)).removesuffix("_Type")
    return envelope


def parse_manifest(text: str) -> dict[str, tuple[str, str]]:
    """Return the algorithm and the checksum by file name."""
    checksums = {}
    for position, line in enumerate(map(str.strip, text.split("\n")), 1):
        if found := re.fullmatch(r"SHA(?:2?-)?(1|256|512) ?\((.+)\) ?= ?([0-9a-f]+)", line, re.IGNORECASE):
            checksums[found[2]] = (f"sha{found[1]}", found[3].lower())
        elif line:
            raise InputError(f"Line {position} of the manifest is no SHA checksum. Export the VM again")
    return checksums


def _parse_unit(text: str) -> int:
    """Return the bytes of a unit such as `byte * 2^20` or `MegaBytes`."""
    unit = text.lower().replace(" ", "")
    if re.fullmatch(r"bytes?(\*([1-9][0-9]{0,12}|(2|10)\^[0-9]{1,2})){0,4}", unit):
        factors = (factor.partition("^") for factor in unit.split("*")[1:])
        return math.prod(int(int(base) ** int(power or 1)) for base, _sign, power in factors)
    if found := re.fullmatch(r"([kmgt])(?:i?b|(?:ilo|ega|iga|era)bytes?)", unit):
        return int(1024 ** " kmgt".index(found[1]))
    raise DescriptionError(f"The OVF descriptor has the unknown unit {text[:40]!r}. Write it as byte * 2^20")


def _read_items(envelope: Element, hardware: Element) -> list[Item]:
    """Return the devices of the default configuration. Items with the same ID and type refine each other."""
    options = envelope.findall("DeploymentOptionSection/Configuration")
    chosen = [one.get("id") for one in options if one.get("default") in ("true", "1")] or [
        one.get("id") for one in options
    ]
    items: dict[object, dict[str, str]] = {}
    for position, item in enumerate(hardware):
        configurations = item.get("configuration", "").split()
        applies = not (configurations and chosen) or chosen[0] in configurations
        if item.tag.endswith("Item") and applies and item.get("bound", "normal") == "normal":
            values = {
                child.get("key", child.tag.replace("InstanceId", "InstanceID")): child.get(
                    "value", child.text or ""
                ).strip()
                for child in item
            }
            key = (values.get("InstanceID"), values.get("ResourceType")) if configurations else position
            same = (old for old, one in items.items() if (one.get("InstanceID"), one.get("ResourceType")) == key)
            items.setdefault(next(same, position), {}).update(values)
    return list(items.values())


def _select(items: Sequence[Item], *kinds: str) -> list[Item]:
    return [item for item in items if item.get("ResourceType") in kinds]


def _look_up(table: Mapping[str, str], text: str) -> str:
    return next((value for pattern, value in table.items() if re.search(pattern, text.lower())), "")


def _number(text: str | None) -> int:
    return int(text) if text and re.fullmatch("[0-9]{1,19}", text) else 0


def _find_disk(envelope: Element, item: Item) -> Element:
    resource = item.get("HostResource") or item.get("InstanceID", "")
    reference = resource.rpartition("/")[2]
    if "/file/" in resource:
        return Element("Disk", fileRef=reference)
    disk = next((one for one in envelope.iter("Disk") if one.get("diskId") == reference), None)
    if (
        disk is None
        and not item.get("HostResource")
        and item.get("VirtualQuantity")
        and "byte" in item.get("AllocationUnits", "byte").lower()
    ):
        # A blank disk may have its size in the item.
        return Element(
            "Disk", capacity=item["VirtualQuantity"], capacityAllocationUnits=item.get("AllocationUnits", "")
        )
    if disk is None:
        raise InputError(f"The OVF descriptor does not define the disk {resource}. Export the VM again")
    if disk.get("parentRef"):
        raise InputError(f"The disk {reference} has only the changes to another disk. Export a full clone")
    return disk


def _is_referenced(file: Element, disks: Sequence[Element]) -> bool:
    # oVirt's storage domains refer to a file by its path.
    references = (disk.get("fileRef", "") for disk in disks)
    return any(one == file.get("id") or ("/" in one and one == file.get("href")) for one in references)


def _read_format(disk: Element) -> str:
    # oVirt 4.5 gives a raw volume the URI of VMDK. It stays raw as DISK/VOLUME in a storage domain, but is
    # converted for an OVA.
    if "volume-format" in disk.attrib:
        return "raw" if disk.get("volume-format") == "RAW" and "/" in disk.get("fileRef", "") else "qcow2"
    return _look_up(FORMAT_URIS, disk.get("format", ""))


def _read_contents(envelope: Element, element: Element, disk: Disk) -> Disk:
    values = {f"${{{one.get('key')}}}": one.get("value", "") for one in envelope.iter("Property")}
    capacity = values.get(element.get("capacity", ""), element.get("capacity", ""))
    unit = _parse_unit(element.get("capacityAllocationUnits") or "byte")
    if not element.get("fileRef"):
        return replace(disk, size=parse_count(capacity, f"The size of {disk.label}") * unit)
    file = next((one for one in envelope.findall("References/File") if _is_referenced(one, [element])), None)
    if file is None or not (name := file.get("href", "")):
        raise InputError(f"The OVF descriptor names no file for {disk.label}. Export the VM again")
    # Nothing is downloaded, so a file with a URL is looked for beside the descriptor.
    name = name.rpartition("/")[2] if "://" in name else name
    chunk_size = _number(file.get("chunkSize"))
    return replace(
        disk,
        files=tuple(dict.fromkeys((name, unquote(name)))),
        format=_read_format(element),
        capacity=_number(capacity) * unit,
        gzipped=file.get("compression", "").lower() == "gzip",
        chunks=max(-(-_number(file.get("size")) // chunk_size), 1) if chunk_size else 0,
    )


def _read_disks(envelope: Element, items: Sequence[Item], windows: Windows | None) -> Iterator[tuple[Item, Disk]]:
    """Yield the disks by controller and by their address on it."""
    controllers = {item.get("InstanceID"): item for item in items if item.get("ResourceType") not in DISKS}
    # Kinds of controllers keep the order of their first disks.
    kinds = [controllers.get(one.get("Parent", ""), {}).get("ResourceType") for one in _select(items, *DISKS)]

    def locate(item: Item) -> tuple[int, ...]:
        controller = controllers.get(item.get("Parent", ""), {})
        xen_device = re.search("device=([0-9]+)", item.get("Connection", ""))
        unit = xen_device[1] if xen_device else item.get("AddressOnParent")
        return kinds.index(controller.get("ResourceType")), *map(
            _number, (controller.get("Address"), item.get("Parent"), unit)
        )

    for item in sorted(_select(items, *DISKS), key=locate):
        element, controller = _find_disk(envelope, item), controllers.get(item.get("Parent", ""), {})
        kind, interface = controller.get("ResourceType"), element.get("disk-interface")
        name = IDE if kind == IDE_CONTROLLER else interface or controller.get("ResourceSubType", "")
        if kind == SCSI_CONTROLLER and VIRTIO in name.lower():
            name = "virtio-scsi"
        bus = _look_up(BUSES, name)
        disk = Disk(
            f"disk {item.get('InstanceID', '')}",
            bus or substitute_bus(windows, SCSI if kind == SCSI_CONTROLLER or "sas" in name.lower() else VIRTIO),
            # oVirt shows a guest the ID of a disk as its serial number. Only an OVA has that ID in diskId.
            serial=parse_uuid(element.get("fileRef", "").rpartition("/")[0] or element.get("diskId", ""))
            if interface
            else "",
            original="" if bus else name or "the old hypervisor's",
        )
        yield item, _read_contents(envelope, element, disk)


def _read_nics(system: Element, items: Sequence[Item], windows: Windows | None) -> Iterator[tuple[Item, Nic]]:
    adapters = system.findall("Machine/Hardware/Network/Adapter[@enabled='true']")
    for index, item in enumerate(_select(items, ETHERNET)):
        adapter = adapters[index].attrib if index < len(adapters) else {}
        name, network = item.get("ElementName") or f"NIC {index}", item.get("Connection", "")
        # oVirt's Address is the position on the PCI bus.
        address = "" if "=" in item.get("Address", "") else item.get("Address")
        kind = adapter.get("type") or item.get("ResourceSubType", "")
        model = _look_up(NIC_MODELS, kind)
        links = (
            adapter.get("cable", ""),
            *(item.get(key, "") for key in ("AutomaticAllocation", "Linked", "IsPlugged")),
        )
        nic = Nic(
            f"NIC {index}",
            # XCP-ng connects a NIC to a UUID, and names it after the network.
            name if not network or (parse_uuid(network) and _select(items, "19")) else network,
            parse_mac(item.get("MACAddress") or address or adapter.get("MACAddress", ""), name),
            model or substitute_nic(windows),
            connected=not any(link.lower() in ("false", "0") for link in links),
            original="" if model else kind or "the old hypervisor's model",
        )
        yield item, nic


def _read_boot_order(envelope: Element, system: Element, devices: Sequence[tuple[Item, Disk | Nic]]) -> Iterator[str]:
    for section in system.findall("BootOrderSection"):
        yield from (device.label for item, device in devices if item.get("InstanceID", "") == section.get("instanceId"))
    ranked = sorted((_number(item.get("BootOrder")), device.label) for item, device in devices)
    yield from (label for rank, label in ranked if rank)
    for item, device in devices:
        if isinstance(device, Disk):
            flags = (_find_disk(envelope, item).get(key, "").lower() for key in ("boot", "isBootable"))
            if "true" in flags or "bootable=true" in item.get("Connection", "").lower():
                yield device.label


def _read_cpus(cpu: Item) -> tuple[int, int]:
    """Return the number of CPUs in all and per socket. The fields in lower case are oVirt's."""
    keys = ("num_of_sockets", "cpu_per_socket", "threads_per_cpu", "CoresPerSocket")
    sockets, cores, threads, vmware_cores = (_number(cpu.get(key)) or 1 for key in keys)
    count = parse_count(cpu.get("VirtualQuantity", str(sockets * cores * threads)), "The number of CPUs")
    return count, max(cores * threads, vmware_cores)


def _is_tpm(item: Item) -> bool:
    return item.get("ResourceSubType") == "vmware.vtpm" or item.get("Type") == "tpm"


def _list_other_devices(items: Sequence[Item]) -> Iterator[str]:
    """Name each device that does not carry over. Controllers of disks are reported with the disks."""
    parents = {item.get("Parent", "") for item in _select(items, *DISKS)}
    for item in items:
        kind, subtype = item.get("ResourceType"), item.get("ResourceSubType")
        carried = kind in (CPU, MEMORY, ETHERNET, IDE_CONTROLLER, SCSI_CONTROLLER, *DISKS) or _is_tpm(item)
        if not carried and item.get("InstanceID") not in parents:
            name = item.get("ElementName") or item.get("Caption") or item.get("Device") or f"a device of type {kind}"
            yield f"{name} ({subtype})" if subtype else name


def _abbreviate(names: Sequence[str]) -> Iterator[str]:
    """Write the many settings of one group of VMware, such as tools.afterResume, as tools.*."""
    groups = Counter(name.partition(".")[0] for name in set(names))
    return (f"{group}.*" if groups[group := name.partition(".")[0]] > 2 else name for name in names)


def _name_system(system: Element) -> str:
    return (system.findtext("Name") or "").strip() or system.get("id", "")


def _select_system(systems: Sequence[Element], wanted: str) -> Element:
    if not systems:
        raise InputError("The OVF descriptor describes no VM. Give a disk file as import_vm_source instead")
    matches = [one for place, one in enumerate(systems, 1) if wanted in ("", f"#{place}", _name_system(one))]
    matches = matches or [one for one in systems if one.get("id") == wanted]
    if len(matches) != 1:
        cause = (
            f"import_vm_select is {wanted}, which is unknown or ambiguous"
            if wanted
            else f"The OVF descriptor has {len(systems)} VMs"
        )
        choices = ", ".join(f"{_name_system(one)} (#{place})" for place, one in enumerate(systems, 1))
        raise InputError(f"{cause}. Choose one by name or position, as in `-e import_vm_select=#1`: {choices}")
    return matches[0]


def _list_caveats(envelope: Element, hardware: Element, disks: Sequence[tuple[Item, Disk]]) -> Iterator[str]:
    if envelope.find(".//ProductSection/Property") is not None:
        yield "The appliance's OVF properties are not passed to the guest. Configure it on its console."
    if len(envelope.findall("DeploymentOptionSection/Configuration")) > 1:
        yield "The appliance has several configurations. The VM gets the default one."
    if hardware.findtext("System/VirtualSystemType", "").startswith("xen-3.0-"):
        yield "The guest was paravirtualized by Xen. It needs a kernel for KVM and a boot loader on its disk."
    yield from (f"The inactive {disk.label} is attached." for item, disk in disks if item.get("IsPlugged") == "false")


def parse(data: bytes, default_name: str, wanted: str = "") -> Guest:
    """Parse a descriptor's only VM, or the one with the `wanted` name or position."""
    envelope = read_xml(data)
    systems = [*envelope.iter("VirtualSystem")] or envelope.findall("Content[VirtualHardwareSection]")
    system = _select_system(systems, wanted)
    if (hardware := system.find("VirtualHardwareSection")) is None:
        raise InputError("The OVF descriptor describes no hardware. Give a disk file as import_vm_source instead")
    if (count := sum(one.tag.endswith("Item") for one in hardware)) > 1000:
        raise InputError(f"The OVF descriptor has {count} devices, which is more than a VM can have")
    ovf_vendors.require_x86(system)
    items, windows = _read_items(envelope, hardware), ovf_vendors.find_windows(system)
    cpu, memory = (next(iter(_select(items, kind)), {}) for kind in (CPU, MEMORY))
    (cpus, cores), memory_unit = _read_cpus(cpu), _parse_unit(memory.get("AllocationUnits") or "MB")
    disks, nics = list(_read_disks(envelope, items, windows)), list(_read_nics(system, items, windows))
    guest = Guest(
        name=_name_system(system) or default_name,
        disks=tuple(disk for _item, disk in disks),
        nics=tuple(nic for _item, nic in nics),
        cpus=cpus,
        cores_per_socket=cores,
        memory_mb=-(-parse_count(memory.get("VirtualQuantity", "1024"), "The memory") * memory_unit // MIB),
        windows=windows,
        local_time=bool(windows),
        tpm=any(map(_is_tpm, items)),
        boot=tuple(dict.fromkeys(_read_boot_order(envelope, system, [*disks, *nics]))),
    )
    fields = (field for item in _select(items, CPU, MEMORY, ETHERNET, *DISKS) for field in item.items())
    settings = [
        key for key, value in fields if value.lower() not in ovf_vendors.OFF and not UNLISTED_FIELDS.fullmatch(key)
    ]
    guest = ovf_vendors.apply(guest, system, hardware, settings)
    used = [_find_disk(envelope, item) for item, _disk in disks]
    left_out = {
        "The other VMs": (_name_system(one) for one in systems if one is not system),
        "These files": (
            one.get("href", "") for one in envelope.findall("References/File") if not _is_referenced(one, used)
        ),
        "These devices": _list_other_devices(items),
        "These settings": _abbreviate(settings),
    }
    return replace(guest, notes=(*_list_caveats(envelope, hardware, disks), *note_left_out(left_out)))
