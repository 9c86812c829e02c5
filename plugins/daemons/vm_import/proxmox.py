# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse a Proxmox VE guest's configuration, as qemu-server 9 reads it. No I/O."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from pathlib import PurePosixPath

from .model import FORMATS, IDE, SATA, SCSI, VIRTIO, Disk, Guest, InputError, Nic, parse_count, parse_mac

BUSES = (IDE, SATA, SCSI, VIRTIO)
NIC_MODELS = {"virtio": VIRTIO, "e1000e": "e1000e", "rtl8139": "rtl8139", "vmxnet3": "vmxnet3"}
UNSUPPORTED = r"args|hookscript|hugepages|affinity|ivshmem|watchdog|(hostpci|usb|serial|parallel|audio|rng|virtiofs)\d+"
TRUE = ("1", "on", "yes", "true")


def read_settings(text: str) -> dict[str, str]:
    """Return the current settings. Snapshots and pending changes follow them, in sections."""
    settings = {}
    for position, line in enumerate(map(str.strip, re.split("\r\n?|\n", text)), 1):
        if line.startswith("["):
            break
        if found := re.fullmatch(r"([a-z][a-z0-9_-]{0,40})\s*:\s*(.*)", line):
            settings[found[1]] = found[2]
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
    )


def _read_disks(settings: Mapping[str, str], windows: bool, notes: list[str]) -> Iterator[Disk]:
    # Windows has a driver for virtio-scsi only if it has used that controller.
    lacks_driver = windows and not settings.get("scsihw", "").startswith(VIRTIO)
    for bus in BUSES:
        for label in _select(settings, bus):
            options = _split(settings[label], "file")
            volume = options.get("file", options.get("volume", ""))
            if re.search(r"[:/-]cloudinit(\.\w+)?$", volume):
                notes.append(f"The cloud-init drive {label} is left out. The guest keeps the settings that it has.")
            elif options.get("media") != "cdrom" and volume not in ("none", "cdrom"):
                yield _read_disk(label, SATA if bus == SCSI and lacks_driver else bus, options)
            elif volume != "none":
                notes.append(f"The CD-ROM {label} ({volume}) is left out.")


def _read_nics(settings: Mapping[str, str], notes: list[str]) -> Iterator[Nic]:
    for label in _select(settings, "net"):
        options = _split(settings[label], "model")
        models = (key for key in options if re.match(r"virtio|e1000|i825|ne2k|pcnet|rtl8139|vmxnet3", key))
        model = options.get("model") or next(models, VIRTIO)
        mac, tag = parse_mac(options.get("macaddr") or options.get(model, ""), label), options.get("tag", "")
        if options.get("firewall") in TRUE:
            notes.append(f"The firewall rules of {label} are not imported. The network's security groups apply.")
        if "trunks" in options:
            notes.append(f"{label} is a VLAN trunk, which its new network must also be.")
        network = ".".join(filter(None, (options.get("bridge", label), tag)))
        yield Nic(label, network, mac, NIC_MODELS.get(model, "e1000"), tag, options.get("link_down") not in TRUE)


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
    windows = settings.get("ostype", "").startswith("w")
    disks, nics = tuple(_read_disks(settings, windows, notes)), tuple(_read_nics(settings, notes))
    left_out = {
        "Unused disks": _select(settings, "unused"),
        "These devices and settings": [key for key in settings if re.fullmatch(UNSUPPORTED, key)],
        "Snapshots and pending changes": re.findall(r"^[ \t]*\[([\w-]+)\]", text, re.MULTILINE),
    }
    notes += [f"{title} are left out: {', '.join(names)}." for title, names in left_out.items() if names]
    cores, sockets = (parse_count(settings.get(key, "1"), key) for key in ("cores", "sockets"))
    uefi, store = settings.get("bios") == "ovmf", _split(settings.get("efidisk0", ""), "file")
    order = _split(settings.get("boot", ""), "legacy").get("order", settings.get("bootdisk", ""))
    uuid = _split(settings.get("smbios1", ""), "").get("uuid", "").lower()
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
        local_time=settings["localtime"] in TRUE if "localtime" in settings else windows,
        tpm="tpmstate0" in settings,
        uuid=uuid if re.fullmatch(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", uuid) else "",
        boot=tuple(order.split(";")),
        notes=tuple(notes),
    )
