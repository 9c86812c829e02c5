# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read what VMware, VirtualBox, oVirt and XCP-ng add to a VM in an OVF descriptor. No I/O.

A reader takes the settings that carry over. All that remain are reported, including those unknown here.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import replace
from xml.etree.ElementTree import Element

from .model import IDE, DescriptionError, Guest, InputError, Windows, parse_count, parse_uuid

OFF = ("", "0", "-1", "false", "none", "null", "disabled")
# Elements of a VM that ovf.py reads, or that describe nothing that a guest could notice.
UNLISTED = re.compile(
    r"Info|Name|Description|Comment|Machine|Origin|Generation|\w*(Date|Id|Name|Version)"
    r"|(OperatingSystem|VirtualHardware|BootOrder|Product|Annotation|Eula)Section"
)
# The same for the elements of VirtualBox's Hardware.
UNLISTED_VIRTUALBOX = re.compile(
    r"Memory|Firmware|Chipset|Boot|BIOS|Network|RTC|TrustedPlatformModule|StorageControllers|GuestProperties|IO"
)
# Each generation's names, and its values of OSType in CIM_OperatingSystem.
WINDOWS = {
    Windows.XP: (r"win(dows)?[ _]?(server )?(xp|net|nt|me|9[58]|31|200[03])", (*range(15, 19), 58, 67, *range(69, 73))),
    Windows.VISTA: (r"win(dows)?[ _]?(server )?(vista|longhorn|7|2008)", (73, 74, 76, 77, 103, 105)),
    Windows.CURRENT: (r"win(dows|[ _]?[0-9])", (*range(111, 118), 120, 121, 122)),
}
# VMware's settings that add a trusted signer: https://knowledge.broadcom.com/external/article/377306
OWN_BOOT_KEY = re.compile(r"uefi\.secureBoot\.dbDefault\.(file|value)\d+", re.IGNORECASE)
# oVirt 4.5's BiosType: q35, UEFI and Secure Boot.
BIOS_TYPES = {"0": (False, False, False), "1": (True, False, False), "2": (True, True, False), "3": (True, True, True)}


def _describe_system(system: Element) -> str:
    section = next(system.iter("OperatingSystemSection"), Element(""))
    return " ".join([section.get("osType", ""), *section.itertext()]).lower()


def require_x86(system: Element) -> None:
    """Refuse a guest of another architecture."""
    names = [one.get("architecture", "").lower() for one in system.iter("Platform")]
    pattern = r"(?<![a-z])(arm(32|64)?|aarch64|ppc64(le)?|s390x|riscv64)(?![a-z])"
    if found := re.search(pattern, " ".join([*names, _describe_system(system)])):
        raise InputError(f"The guest's architecture is {found[0]}. Only x86_64 can be imported")


def find_windows(system: Element) -> Windows | None:
    """Return the guest's generation of Windows. A name is more reliable than a number."""
    text = re.sub(r"\((r|tm)\)|[®™]", "", _describe_system(system))
    if named := [windows for windows, (pattern, _ids) in WINDOWS.items() if re.search(rf"\b{pattern}", text)]:
        return named[0]
    section = next(system.iter("OperatingSystemSection"), Element(""))
    if section.get("osType") or section.find("OSType") is not None or "linux" in text:
        return None
    return next(
        (windows for windows, (_pattern, ids) in WINDOWS.items() if section.get("id", "") in map(str, ids)), None
    )


def _read_settings(system: Element, hardware: Element) -> Iterator[tuple[str, str]]:
    for one in system:
        if not UNLISTED.fullmatch(one.tag):
            yield one.tag, "true" if len(one) else one.text or ""
    for one in hardware:
        name, value = one.get("key") or one.get("Name") or one.tag, one.get("value", one.findtext("Value", "true"))
        if name in ("platform", "HVM_boot_params"):
            yield from ((f"{name}:{key}", text) for key, text in re.findall(r"([\w-]{1,64})=([^;]*)", value))
        elif name not in ("Info", "System") and not one.tag.endswith("Item"):
            yield name, value


def _is_in_use(element: Element) -> bool:
    """Return whether a part of VirtualBox's hardware has something switched on."""
    switches = [one.get("enabled") for one in element.iter() if "enabled" in one.attrib]
    values = (value.lower() for one in element.iter() for key, value in one.items() if key != "count")
    return "true" in switches if switches else any(value not in OFF for value in values)


def _apply_virtualbox(guest: Guest, machine: Element, left_out: list[str]) -> Guest:
    def read(tag: str, attribute: str = "type") -> str:
        return next((one.get(attribute, "").lower() for one in machine.iter(tag)), "")

    names = {"UART": "serial port (UART)", "LPT": "parallel port (LPT)", "CPU": "CPU features"}
    used = (one.tag for one in machine.findall("Hardware/*") if _is_in_use(one))
    left_out += [names.get(tag, tag) for tag in used if not UNLISTED_VIRTUALBOX.fullmatch(tag)]
    # Unlike QEMU's, VirtualBox's ICH9 can have IDE disks, which matter more to a guest than the chipset.
    q35 = read("Chipset") == "ich9" and all(disk.bus != IDE for disk in guest.disks)
    if read("Chipset") == "ich9" and not q35:
        left_out.append("chipset ICH9")
    if read("Firmware") == "efi32":
        left_out.append("32-bit EFI (OpenNebula's UEFI needs a 64-bit boot loader)")
    boot = (one.get("device", "None") for one in machine.findall("Hardware/Boot/Order"))
    left_out += [f"booting from {device}" for device in boot if device not in ("HardDisk", "None")]
    return replace(
        guest,
        cores_per_socket=guest.cpus,
        uefi=guest.uefi or read("Firmware").startswith("efi"),
        q35=q35,
        local_time=read("RTC", "localOrUTC") != "utc",
        tpm=read("TrustedPlatformModule") not in OFF,
        uuid=parse_uuid(read("Hardware", "uuid") or machine.get("uuid", "")),
    )


def apply(guest: Guest, system: Element, hardware: Element, left_out: list[str]) -> Guest:
    """Add the vendors' settings to a guest, and the names of those that do not carry over to `left_out`."""
    settings = {name: value.strip().lower() for name, value in _read_settings(system, hardware)}

    def take(*names: str) -> list[str]:
        return [settings.pop(name) for name in names if settings.get(name)]

    def take_switch(*names: str) -> bool:
        """Leave other values to be reported, such as XCP-ng's `auto`, whose meaning depends on the pool."""
        return bool(take(*(name for name in names if settings.get(name) == "true")))

    uefi = any("efi" in value for value in take("firmware", "HVM_boot_params:firmware"))
    secure = take_switch("bootOptions.efiSecureBootEnabled", "uefi.secureBoot.enabled", "platform:secureboot")
    q35, uuid = False, "".join(take("uuid"))
    for bios_type in take("BiosType"):
        if bios_type not in BIOS_TYPES:
            raise DescriptionError(f"BiosType is {bios_type[:40]!r}. Set it to 0 (i440fx), 1 (q35) or 2 (UEFI)")
        (q35, uefi, secure), uuid = BIOS_TYPES[bios_type], system.get("id", "")
    for cores in take("cpuid.coresPerSocket", "platform:cores-per-socket"):
        guest = replace(guest, cores_per_socket=parse_count(cores.lstrip("0") or "1", "The cores per socket"))
    tpm = take_switch("platform:vtpm") or guest.tpm
    guest = replace(guest, uefi=uefi, secure_boot=uefi and secure, q35=q35, tpm=tpm, uuid=parse_uuid(uuid))
    guest = replace(guest, own_boot_keys=any(OWN_BOOT_KEY.fullmatch(name) for name, value in settings.items() if value))
    # Every KVM guest has these.
    take("platform:acpi", "platform:apic", "platform:nx", "platform:pae")
    left_out += [name for name, value in settings.items() if value not in OFF]
    machine = system.find("Machine")
    return guest if machine is None else _apply_virtualbox(guest, machine, left_out)
