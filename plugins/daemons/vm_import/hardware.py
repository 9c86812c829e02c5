# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fit a guest's hardware to what OpenNebula can emulate, and report each difference. No I/O.

The rules for buses are those of LibVirtDriverKVM.cc in OpenNebula 7.4.0.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import replace

from ...module_utils._opennebula.series import series_of
from .model import BIOS, IDE, SATA, SCSI, UEFI_WITHOUT_SECURE_BOOT, VIRTIO, Disk, Guest, InputError, Request, Windows

IDE_SLOTS = 4
CONTROLLERS = {VIRTIO: "virtio-blk", SCSI: "virtio-scsi", SATA: "SATA", IDE: "IDE"}
# What libvirt accepts. oned writes a serial number into the domain's XML unescaped, and replaces "auto".
SERIAL = re.compile(r"(?!auto$)[A-Za-z0-9_.+ -]{1,36}")


def substitute_bus(windows: Windows | None, preferred: str) -> str:
    """Return the bus for a disk whose controller OpenNebula lacks. Windows ships no VirtIO drivers."""
    return IDE if windows is Windows.XP else SATA if windows else preferred


def substitute_nic(windows: Windows | None) -> str:
    """Return a model of NIC for which the guest's operating system ships a driver."""
    return {Windows.XP: "rtl8139", Windows.VISTA: "e1000", Windows.CURRENT: "e1000e", None: VIRTIO}[windows]


def select_prefix(guest: Guest, disk: Disk) -> str:
    """Return a disk's DEV_PREFIX. All disks sdX share one bus, but on q35 the disks hdX are SATA."""
    if disk.bus == SATA and any(one.bus == SCSI for one in guest.disks):
        return "hd"
    return {VIRTIO: "vd", SCSI: "sd", SATA: "sd", IDE: "hd"}[disk.bus]


def select_features(guest: Guest) -> dict[str, str]:
    """Return the VM's FEATURES. The KVM driver's defaults fill in the others."""
    features = {"LOCALTIME": "YES" if guest.local_time else "NO"}
    # Without Hyper-V's timers Windows loads the host when idle, and its watchdogs stop it when a vCPU stalls.
    if guest.windows in (Windows.VISTA, Windows.CURRENT):
        features["HYPERV"] = "YES"
    # oned deals the threads out to the VirtIO disks in turn, and gives the next one to the only SCSI controller.
    buses = [disk.bus for disk in guest.disks]
    if any(disk.threaded and disk.bus in (VIRTIO, SCSI) for disk in guest.disks):
        features["IOTHREADS"] = str(buses.count(VIRTIO) + (SCSI in buses))
    return features


def fit(guest: Guest, request: Request) -> Guest:
    """Return the guest with the hardware that it will find."""
    uefi = request.firmware != BIOS if request.firmware else guest.uefi
    secure_boot = uefi and guest.secure_boot and request.firmware != UEFI_WITHOUT_SECURE_BOOT
    if secure_boot and request.disk_bus == IDE:
        raise InputError("Secure Boot needs the q35 machine, which has no IDE. Use `-e import_vm_disk_bus=sata`")
    q35 = secure_boot or (guest.q35 and request.disk_bus != IDE)
    cpus = request.cpus or guest.cpus
    cores = guest.cores_per_socket if cpus == guest.cpus and not cpus % guest.cores_per_socket else cpus
    fitted = replace(
        guest,
        disks=_fit_disks(guest, request.disk_bus, q35),
        cpus=cpus,
        # Windows uses only a few sockets. Other guests get no topology, which would restrict `onevm resize`.
        cores_per_socket=cores if guest.windows else 1,
        memory_mb=request.memory_mb or guest.memory_mb,
        uefi=uefi,
        secure_boot=secure_boot,
        q35=q35,
    )
    return replace(fitted, notes=(*_compare(guest, fitted), *guest.notes))


def list_unsupported(guest: Guest, release: str) -> Iterator[str]:
    """Report the hardware that a release of OpenNebula does not provide."""
    if (series := series_of(release)) and not series.has_modern_devices:
        if guest.tpm or any(disk.serial for disk in guest.disks):
            yield f"OpenNebula {series.name} ignores a TPM and the serial numbers of disks."
        if guest.uefi:
            yield (
                f"OpenNebula {series.name} starts the VM only once you have set FIRMWARE with `onevm updateconf` to "
                "one of the paths in OVMF_UEFIS of vmm_exec_kvm.conf."
            )


def _fit_disks(guest: Guest, requested_bus: str, q35: bool) -> tuple[Disk, ...]:
    disks = [replace(disk, bus=requested_bus or disk.bus) for disk in guest.disks]
    booting = [index for label in guest.boot for index, disk in enumerate(disks) if disk.label == label]
    # Where not all disks can keep their bus, those that boot come first.
    buses = {index: disks[index].bus for index in (*booting, *range(len(disks)))}
    ide = [index for index, bus in buses.items() if bus == IDE]
    buses.update(dict.fromkeys(ide if q35 else ide[IDE_SLOTS:], SATA))
    if not q35 and (sharing := [index for index, bus in buses.items() if bus in (SCSI, SATA)]):
        buses.update(dict.fromkeys(sharing, buses[sharing[0]]))
    return tuple(
        replace(disk, bus=buses[index], serial=disk.serial if SERIAL.fullmatch(disk.serial) else "")
        for index, disk in enumerate(disks)
    )


def _compare(old: Guest, new: Guest) -> Iterator[str]:
    if old.machine != new.machine:
        yield f"The machine is {new.machine} instead of {old.machine}, for {'Secure Boot' if new.q35 else 'IDE'}."
    if old.secure_boot and not new.secure_boot:
        yield "Secure Boot is off."
    if old.cpus == new.cpus and old.cores_per_socket != new.cores_per_socket:
        yield f"The number of cores per socket is {new.cores_per_socket} instead of {old.cores_per_socket}."
    moves: dict[str, list[str]] = {}
    for before, disk in zip(old.disks, new.disks, strict=False):
        if (controller := before.original or CONTROLLERS[before.bus]) != CONTROLLERS[disk.bus]:
            moves.setdefault(f"{CONTROLLERS[disk.bus]} instead of {controller}", []).append(disk.label)
        if before.serial != disk.serial:
            yield f"The serial number of {disk.label} is left out, because OpenNebula cannot pass it on."
    for change, labels in moves.items():
        yield f"The controller of {', '.join(labels)} is {change}. The guest needs its driver."
    yield from (f"{nic.label} is {nic.model} instead of {nic.original}." for nic in new.nics if nic.original)
