# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse an OVF descriptor (DMTF DSP0243, with the extensions of VMware and VirtualBox) and its manifest. No I/O."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from urllib.parse import unquote
from xml.etree.ElementTree import Element, TreeBuilder
from xml.parsers import expat

from ..backup.system import MIB
from .model import IDE, SATA, SCSI, VIRTIO, Disk, Guest, InputError, Nic, parse_count, parse_mac

# The values of an item's ResourceType.
CPU, MEMORY, IDE_CONTROLLER, SCSI_CONTROLLER, ETHERNET = "3", "4", "5", "6", "10"
REMOVABLE, DISKS = ("14", "15", "16"), ("17", "31")
# qemu-img's formats by a part of the URI that names a disk's format.
FORMAT_URIS = {"vmdk": "vmdk", "qcow": "qcow2", "vhdx": "vhdx"}

Item = Mapping[str, str]


def read_xml(data: bytes) -> Element:
    """Parse XML without namespace prefixes. A document type is refused, because only it can declare entities."""

    def refuse(*_arguments: object) -> None:
        raise InputError("The OVF descriptor has a DOCTYPE, which could refer to other files. Remove it")

    def strip(name: str) -> str:
        return name.rpartition(":")[2]

    builder, parser = TreeBuilder(), expat.ParserCreate()
    parser.StartDoctypeDeclHandler = refuse
    parser.StartElementHandler = lambda tag, given: builder.start(strip(tag), {strip(key): given[key] for key in given})
    parser.EndElementHandler = lambda tag: builder.end(strip(tag))
    parser.CharacterDataHandler = builder.data
    try:
        parser.Parse(data.lstrip(b" \t\r\n"), True)
    except (expat.ExpatError, LookupError, ValueError) as error:
        raise InputError(f"The OVF descriptor is not valid XML: {error}") from None
    return builder.close()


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
    if found := re.fullmatch(r"bytes?(?:\*(2|10)\^([0-9]{1,2})|\*([0-9]{1,13}))?", unit):
        return int(int(found[1]) ** int(found[2])) if found[1] else int(found[3] or 1)
    if found := re.fullmatch(r"([kmgt])(?:i?b|(?:ilo|ega|iga|era)bytes?)", unit):
        return int(1024 ** " kmgt".index(found[1]))
    raise InputError(f"The OVF descriptor has the unknown unit {text[:40]!r}. Write it as byte * 2^20")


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
            values = {child.tag.replace("InstanceId", "InstanceID"): (child.text or "").strip() for child in item}
            key = (values.get("InstanceID"), values.get("ResourceType")) if configurations else position
            same = (old for old, one in items.items() if (one.get("InstanceID"), one.get("ResourceType")) == key)
            items.setdefault(next(same, position), {}).update(values)
    return list(items.values())


def _select(items: Sequence[Item], *kinds: str) -> list[Item]:
    return [item for item in items if item.get("ResourceType") in kinds]


def _read_disk(envelope: Element, item: Item, bus: str) -> Disk:
    resource, label = item.get("HostResource", ""), f"disk {item.get('InstanceID', '')}"
    reference = resource.rpartition("/")[2]
    disk = next((one for one in envelope.iter("Disk") if one.get("diskId") == reference), None)
    if "/file/" in resource:
        disk = Element("Disk", fileRef=reference)
    if disk is None:
        raise InputError(f"The OVF descriptor does not define {label} ({resource}). Export the VM again")
    if disk.get("parentRef"):
        raise InputError(f"The disk {reference} has only the changes to another disk. Export a full clone")
    if not disk.get("fileRef"):
        values = {f"${{{one.get('key')}}}": one.get("value", "") for one in envelope.iter("Property")}
        capacity = parse_count(values.get(disk.get("capacity", ""), disk.get("capacity", "")), f"The size of {label}")
        return Disk(label, bus, size=capacity * _parse_unit(disk.get("capacityAllocationUnits", "byte")))
    file = next((one for one in envelope.findall("References/File") if one.get("id") == disk.get("fileRef")), None)
    if file is None or not (name := file.get("href", "")):
        raise InputError(f"The OVF descriptor names no file for the disk {reference}. Export the VM again")
    if file.get("chunkSize") or file.get("compression", "identity") not in ("", "identity"):
        raise InputError(
            f"{name} is split or compressed, so it cannot be read in place. Unpack it with cat or gunzip, remove "
            "chunkSize and compression from the OVF descriptor, delete the manifest, and import the descriptor"
        )
    image_format = next((value for part, value in FORMAT_URIS.items() if part in disk.get("format", "").lower()), "")
    return Disk(label, bus, tuple(dict.fromkeys((name, unquote(name)))), image_format)


def _read_disks(envelope: Element, items: Sequence[Item], windows: bool) -> Iterator[Disk]:
    """Yield the disks by controller and by their address on it."""
    controllers = {item.get("InstanceID"): item for item in items}

    def locate(item: Item) -> tuple[int, ...]:
        controller = controllers.get(item.get("Parent", ""), {})
        # Kinds of controllers keep the order of their first disks.
        kinds = [controllers.get(one.get("Parent", ""), {}).get("ResourceType") for one in _select(items, *DISKS)]
        places = (controller.get("Address", ""), item.get("Parent", ""), item.get("AddressOnParent", ""))
        numbers = (int(place) if re.fullmatch("[0-9]{1,9}", place) else 0 for place in places)
        return kinds.index(controller.get("ResourceType")), *numbers

    for item in sorted(_select(items, *DISKS), key=locate):
        controller = controllers.get(item.get("Parent", ""), {})
        if controller.get("ResourceType") == IDE_CONTROLLER:
            bus = IDE
        elif windows or re.search("ahci|sata", controller.get("ResourceSubType", ""), re.IGNORECASE):
            # Windows has no VirtIO drivers of its own.
            bus = SATA
        else:
            bus = SCSI if controller.get("ResourceType") == SCSI_CONTROLLER else VIRTIO
        yield _read_disk(envelope, item, bus)


def _read_nics(system: Element, items: Sequence[Item], windows: bool) -> Iterator[Nic]:
    adapters = system.findall("Machine/Hardware/Network/Adapter[@enabled='true']")
    for index, item in enumerate(_select(items, ETHERNET)):
        name, kind = item.get("ElementName") or f"NIC {index}", item.get("ResourceSubType", "").lower()
        virtualbox_mac = adapters[index].get("MACAddress", "") if index < len(adapters) else ""
        address = item.get("Address", "") or virtualbox_mac
        model = kind if kind in ("e1000", "e1000e") else "e1000e" if windows else VIRTIO
        connected = item.get("AutomaticAllocation") not in ("false", "0")
        yield Nic(f"NIC {index}", item.get("Connection") or name, parse_mac(address, name), model, connected=connected)


def parse(data: bytes, default_name: str) -> Guest:
    """Parse a descriptor with one VM."""
    envelope = read_xml(data)
    # oVirt gives the VM as a typed Content element.
    systems = [*envelope.iter("VirtualSystem")] or envelope.findall("Content[VirtualHardwareSection]")
    if len(systems) != 1:
        raise InputError(f"The OVF descriptor has {len(systems)} VMs. Export one VM at a time, as OVF 1.0 or later")
    (system,), notes = systems, list[str]()
    if (hardware := system.find("VirtualHardwareSection")) is None:
        raise InputError("The OVF descriptor has no VirtualHardwareSection. Import the disk file instead")
    if (count := sum(one.tag.endswith("Item") for one in hardware)) > 1000:
        raise InputError(f"The OVF descriptor has {count} devices, which is more than a VM can have")
    items = _read_items(envelope, hardware)
    cpu, memory = (next(iter(_select(items, kind)), {}) for kind in (CPU, MEMORY))
    memory_unit = _parse_unit(memory.get("AllocationUnits") or "MB")
    section = next(system.iter("OperatingSystemSection"), Element(""))
    windows = bool(re.search(r"\bwin", " ".join([section.get("osType", ""), *section.itertext()]), re.IGNORECASE))
    settings = {one.get("key"): one.get("value", "").lower() for one in hardware if one.tag.endswith("Config")}
    firmwares = [settings.get("firmware", ""), *(one.get("type", "").lower() for one in system.iter("Firmware"))]
    uefi = any(firmware.startswith("efi") for firmware in firmwares)
    secure = "true" in (settings.get("bootOptions.efiSecureBootEnabled"), settings.get("uefi.secureBoot.enabled"))
    disks = tuple(_read_disks(envelope, items, windows))
    nics = tuple(_read_nics(system, items, windows))
    if any(item.get("HostResource") for item in _select(items, *REMOVABLE)):
        notes.append("CD-ROM and floppy images are left out.")
    if system.find("ProductSection/Property") is not None:
        notes.append("The appliance's OVF properties are not passed to the guest. Configure it on its console.")
    return Guest(
        name=(system.findtext("Name") or "").strip() or system.get("id") or default_name,
        disks=disks,
        nics=nics,
        cpus=parse_count(cpu.get("VirtualQuantity", "1"), "The number of CPUs"),
        cores_per_socket=parse_count(cpu.get("CoresPerSocket") or "1", "CoresPerSocket"),
        memory_mb=-(-parse_count(memory.get("VirtualQuantity", "1024"), "The memory") * memory_unit // MIB),
        uefi=uefi,
        secure_boot=uefi and secure,
        q35=uefi or any(nic.model == "e1000e" for nic in nics),
        windows=windows,
        local_time=windows,
        tpm=any(item.get("ResourceSubType") == "vmware.vtpm" for item in items),
        boot=tuple(f"disk {one.get('instanceId')}" for one in system.findall("BootOrderSection[@type='disk']")),
        notes=tuple(notes),
    )
