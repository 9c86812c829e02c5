# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse a Proxmox VE guest's configuration, as qemu-server 9 reads it. No I/O."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from pathlib import PurePosixPath
from urllib.parse import unquote

from .hardware import substitute_bus
from .model import (
    FORMATS,
    IDE,
    SATA,
    SCSI,
    VIRTIO,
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

BUSES = (IDE, SATA, SCSI, VIRTIO)
NIC_MODELS = (VIRTIO, "e1000", "e1000e", "rtl8139", "vmxnet3", "pcnet", "ne2k_pci")
ANY_NIC_MODEL = r"(virtio|e1000|i825|ne2k|pcnet|rtl8139|vmxnet3)[\w-]*"
# The settings that are read here, with the properties that are. All others are reported as left out.
READ = {
    r"(ide|sata|scsi|virtio)\d+": "file|volume|format|size|media|serial|iothread",
    r"net\d+": f"{ANY_NIC_MODEL}|model|macaddr|bridge|tag|link_down|firewall|trunks",
    "machine": "type",
    "memory": "current",
    "smbios1": "uuid|base64",
    r"arch|bios|boot|bootdisk|cores|efidisk0|localtime|name|ostype|scsihw|sockets|tpmstate0|unused\d+|vcpus": ".*",
}
# Proxmox VE's own records, which describe no hardware.
RECORDS = ("description", "digest", "lock", "meta", "parent")
WINDOWS = {
    **dict.fromkeys(("wxp", "w2k", "w2k3"), Windows.XP),
    **dict.fromkeys(("wvista", "w2k8", "win7"), Windows.VISTA),
}
TRUE = ("1", "on", "yes", "true")


def read_settings(text: str) -> dict[str, str]:
    """Return the current settings. Snapshots and pending changes follow them, in sections."""
    settings = {}
    for position, line in enumerate(map(str.strip, re.split("\r\n?|\n", text)), 1):
        if line.startswith("["):
            break
        if found := re.fullmatch(r"([a-z][a-z0-9_-]{0,40})\s*:\s*(.*)", line):
            settings[found[1]] = re.split(r"\s#", found[2])[0].rstrip()
        elif line and not line.startswith("#"):
            raise InputError(f"Line {position} is no setting of a Proxmox VE guest. Copy the output of `qm config ID`")
    return settings


def _split(value: str, default_key: str) -> dict[str, str]:
    """Parse a list of properties, one of which may lack its key."""
    items = (item.strip().partition("=") for item in value.split(",") if item.strip())
    return {key if equals else default_key: text if equals else key for key, equals, text in items}


def _select(settings: Mapping[str, str], kind: str) -> list[str]:
    return sorted((key for key in settings if re.fullmatch(f"{kind}[0-9]+", key)), key=lambda key: (len(key), key))


def _read_disk(label: str, bus: str, options: Mapping[str, str]) -> Disk:
    storage, _colon, volume = options.get("file", options.get("volume", "")).partition(":")
    # A host's device or file is looked for beside the configuration, like a volume.
    if storage.startswith("/"):
        storage, volume = "", PurePosixPath(f"{storage}:{volume}".rstrip(":")).name
    if not (name := PurePosixPath(volume).name):
        raise InputError(f"{label} names no volume. Correct or remove that line")
    places = [volume, f"images/{volume}", name]
    paths = dict.fromkeys([*(f"{storage}/{place}" for place in places if storage), *places])
    # A copy of a block device may have got an extension.
    endings = [""] if PurePosixPath(name).suffix in FORMATS else ["", *FORMATS, ".img"]
    size = re.fullmatch(r"([0-9]{1,19})([KMGT]?)", options.get("size", ""))
    return Disk(
        label,
        bus,
        tuple(path + ending for path in paths for ending in endings),
        options.get("format", ""),
        int(size[1]) * 1024 ** " KMGT".index(size[2] or " ") if size else 0,
        unquote(options.get("serial", "")),
        threaded=options.get("iothread") in TRUE,
    )


def _read_disks(settings: Mapping[str, str], windows: Windows | None, notes: list[str]) -> Iterator[Disk]:
    controller = settings.get("scsihw", "lsi")
    for bus in BUSES:
        for label in _select(settings, bus):
            options = _split(settings[label], "file")
            volume = options.get("file", options.get("volume", ""))
            if re.search(r"[:/-]cloudinit(\.\w+)?$", volume):
                notes.append(f"The cloud-init drive {label} is left out. The guest keeps the settings that it has.")
            elif options.get("media") != "cdrom" and volume not in ("none", "cdrom"):
                disk = _read_disk(label, bus, options)
                if bus == SCSI and not controller.startswith(VIRTIO):
                    disk = replace(disk, bus=substitute_bus(windows, SCSI), original=controller)
                # On q35, QEMU attaches the disks ideN to the chipset's SATA controller.
                yield replace(disk, bus=SATA) if bus == IDE and "q35" in settings.get("machine", "") else disk
            else:
                notes.append(f"The CD-ROM {label} ({'empty' if volume == 'none' else volume}) is left out.")


def _read_nics(settings: Mapping[str, str], notes: list[str]) -> Iterator[Nic]:
    for label in _select(settings, "net"):
        options = _split(settings[label], "model")
        models = (key for key in options if re.fullmatch(ANY_NIC_MODEL, key))
        model = options.get("model") or next(models, VIRTIO)
        mac, tag = parse_mac(options.get("macaddr") or options.get(model, ""), label), options.get("tag", "")
        if options.get("firewall") in TRUE:
            notes.append(f"The firewall rules of {label} are not imported. The network's security groups apply.")
        if "trunks" in options:
            notes.append(f"{label} is a VLAN trunk, which its new network must also be.")
        network = ".".join(filter(None, (options.get("bridge", label), tag)))
        nic = Nic(label, network, mac, model, tag, options.get("link_down") not in TRUE)
        yield nic if model in NIC_MODELS else replace(nic, model="e1000", original=model)


def _read_boot_order(settings: Mapping[str, str], disks: Sequence[Disk]) -> tuple[str, ...]:
    """Return the devices that boot. In the legacy form, c stands for the boot disk and n for the NICs."""
    options, labels = _split(settings.get("boot", ""), "legacy"), [disk.label for disk in disks]
    if "order" in options:
        return tuple(options["order"].split(";"))
    devices = {"c": [one for one in labels if one == settings.get("bootdisk")] or labels, "n": _select(settings, "net")}
    return tuple(dict.fromkeys(one for letter in options.get("legacy", "") + "c" for one in devices.get(letter, ())))


def _list_unread(settings: Mapping[str, str]) -> Iterator[str]:
    """Name what does not carry over. The value of an unknown setting could be a secret, as that of cipassword is."""
    for key, value in settings.items():
        if read := next((properties for pattern, properties in READ.items() if re.fullmatch(pattern, key)), ""):
            options = _split(value, "").items()
            yield from (f"{name}={text} of {key}" for name, text in options if name and not re.fullmatch(read, name))
        elif key not in RECORDS and (key, value) != ("numa", "0"):
            yield key
    if version := re.search(r"[0-9]{1,3}\.[0-9]+", settings.get("machine", "")):
        yield f"the machine's version {version[0]}"


def parse(text: str, default_name: str) -> Guest:
    """Parse /etc/pve/qemu-server/ID.conf, or the output of `qm config`."""
    settings, notes = read_settings(text), list[str]()
    if "rootfs" in settings:
        raise InputError("The source is a container. Only VMs can be imported")
    if settings.get("arch", "x86_64") != "x86_64":
        raise InputError(f"The guest's architecture is {settings['arch']}. Only x86_64 can be imported")
    if settings.get("bios", "seabios") not in ("seabios", "ovmf"):
        raise InputError(f"bios is {settings['bios']!r}, but must be seabios or ovmf. Correct the source")
    if "vmstate" in settings:
        raise InputError("The guest is hibernated. Resume it, shut it down, and copy it again")
    system = settings.get("ostype", "")
    windows = WINDOWS.get(system, Windows.CURRENT) if system.startswith("w") else None
    disks, nics = tuple(_read_disks(settings, windows, notes)), tuple(_read_nics(settings, notes))
    left_out = {
        "Unused disks": _select(settings, "unused"),
        "These devices and settings": list(_list_unread(settings)),
        "Snapshots and pending changes": re.findall(r"^[ \t]*\[([\w-]+)\]", text, re.MULTILINE),
    }
    notes += note_left_out(left_out)
    cores, sockets = (parse_count(settings.get(key, "1"), key) for key in ("cores", "sockets"))
    uefi, store = settings.get("bios") == "ovmf", _split(settings.get("efidisk0", ""), "file")
    return Guest(
        name=settings.get("name") or f"vm-{default_name}",
        disks=disks,
        nics=nics,
        cpus=parse_count(settings["vcpus"], "vcpus") if settings.get("vcpus", "0") != "0" else cores * sockets,
        cores_per_socket=cores,
        memory_mb=parse_count(_split(settings.get("memory", "512"), "current").get("current", ""), "memory"),
        uefi=uefi,
        secure_boot=uefi and store.get("pre-enrolled-keys") in TRUE,
        # The volume is often larger than the store, and its copy need not be.
        variables=_read_disk("efidisk0", "", {**store, "size": ""}) if uefi and store else None,
        q35="q35" in settings.get("machine", ""),
        windows=windows,
        local_time=settings["localtime"] in TRUE if "localtime" in settings else bool(windows),
        tpm="tpmstate0" in settings,
        uuid=parse_uuid(_split(settings.get("smbios1", ""), "").get("uuid", "")),
        boot=_read_boot_order(settings, disks),
        notes=tuple(notes),
    )
