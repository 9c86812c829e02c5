"""Guests with tiny disks, and the hardware that libvirt must run after their import."""

from __future__ import annotations

import gzip
import re
import subprocess
from pathlib import Path
from xml.etree.ElementTree import Element

# By name: a Proxmox VE configuration, and the summary of its domain.
CASES = {
    "hardware-ide": (
        "ostype: w2k3\nboot: order=scsi0\nide0: local:a.vdi,serial=OLD01\nscsi0: local:b.vhd.gz\nnet0: rtl8139",
        ["i440fx", "disk ide OLD01", "disk ide boot", "nic rtl8139", "localtime"],
    ),
    "hardware-q35": (
        "machine: q35\nboot: order=scsi0\nsata0: local:a.vdi\nscsi0: local:b.vhd,serial=POOL01\nnet0: vmxnet3",
        ["q35", "disk sata", "disk scsi POOL01 boot", "nic vmxnet3"],
    ),
    "hardware-uefi": (
        "ostype: win11\nbios: ovmf\ncores: 2\ntpmstate0: local:tpm\nsata0: local:a.vhd\nnet0: e1000e",
        ["i440fx", "disk sata boot", "nic e1000e", "uefi", "tpm", "localtime", "1 x 2 cores"],
    ),
}


def write_source(name: str, directory: Path) -> str:
    """Write a case's configuration and disks, and return the name of the former."""
    directory.mkdir(parents=True, exist_ok=True)
    (directory / "100.conf").write_text(f"name: {name}\nmemory: 128\n{CASES[name][0]}\n")
    for file, extension in re.findall(r"local:(\w\.(vdi|vhd)(?:\.gz)?)", CASES[name][0]):
        path = directory / file
        subprocess.run(["qemu-img", "create", "-q", "-f", extension.replace("vhd", "vpc"), path, "4M"], check=True)
        if path.suffix == ".gz":
            path.write_bytes(gzip.compress(path.read_bytes()))
    return "100.conf"


def summarize(domain: Element) -> list[str]:
    """List what a guest finds, from the XML of its running domain. The disks are sorted, as libvirt reorders them."""
    disks = [
        ["disk", target.get("bus"), disk.findtext("serial"), "boot" if disk.findall("boot[@order='1']") else ""]
        for disk in domain.findall("devices/disk")
        for target in disk.findall("target")
    ]
    features = {"uefi": "os/loader", "tpm": "devices/tpm", "localtime": "clock[@offset='localtime']"}
    return [
        *(one.get("machine", "").split("-")[1] for one in domain.findall("os/type")),
        *sorted(" ".join(filter(None, words)) for words in disks),
        *(f"nic {one.get('type')}" for one in domain.findall("devices/interface/model")),
        *(name for name, path in features.items() if domain.findall(path)),
        *(f"{one.get('sockets')} x {one.get('cores')} cores" for one in domain.findall("cpu/topology")),
    ]
