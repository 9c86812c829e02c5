# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The hardware of a guest, as its source describes it, and the operator's request. No I/O."""

from __future__ import annotations

import enum
import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field

from ..lib.cloud.system import CloudError

VIRTIO, SCSI, SATA, IDE = "virtio", "scsi", "sata", "ide"
BIOS, UEFI, UEFI_WITHOUT_SECURE_BOOT = "bios", "uefi", "uefi-no-secure-boot"
# The formats of disks by file extension.
FORMATS = {".qcow2": "qcow2", ".vmdk": "vmdk", ".vhdx": "vhdx", ".vhd": "vhd", ".vdi": "vdi", ".raw": "raw"}
SCRATCH_DIR = "/var/tmp"  # noqa: S108 - the files have random names


class InputError(CloudError):
    """The source or the request cannot be imported, and another attempt would not change that."""


class DescriptionError(InputError):
    """The operator has to edit the source's description of the VM."""


class CancelledError(Exception):
    """The unit is being stopped. This is no CloudError, which a step might handle."""


class Windows(enum.Enum):
    """The generations of Windows, which ship different drivers."""

    XP = "up to XP and Server 2003"
    VISTA = "up to 7 and Server 2008 R2"
    CURRENT = "from 8 and Server 2012"


@dataclass(frozen=True)
class Disk:
    """A disk. `files` has the relative paths at which it may be, best first, and is empty for a blank disk."""

    label: str
    bus: str
    files: tuple[str, ...] = ()
    # Empty if the file's extension decides.
    format: str = ""
    # The bytes that the disk must at least have.
    size: int = 0
    serial: str = ""
    # The controller in the source, if OpenNebula lacks it.
    original: str = ""
    # The size that an OVF descriptor declares. It binds only a raw file, because exporters round it.
    capacity: int = 0
    gzipped: bool = False
    # The least number of files into which the disk is split, or 0 if it is not.
    chunks: int = 0
    # Whether the disk has an I/O thread of its own.
    threaded: bool = False


@dataclass(frozen=True)
class Nic:
    """A NIC. `network` is the name in the source, which ends in .TAG for a tagged VLAN."""

    label: str
    network: str
    mac: str = ""
    model: str = VIRTIO
    vlan: str = ""
    connected: bool = True
    # The model in the source, if it is another.
    original: str = ""


@dataclass(frozen=True)
class Guest:
    """A VM to import. `boot` has labels of disks and NICs, and `notes` reports what does not carry over."""

    name: str
    disks: tuple[Disk, ...]
    nics: tuple[Nic, ...] = ()
    cpus: int = 1
    cores_per_socket: int = 1
    memory_mb: int = 1024
    uefi: bool = False
    secure_boot: bool = False
    # Whether the source has put keys of the guest's own into the firmware's list of trusted signers.
    own_boot_keys: bool = False
    variables: Disk | None = None
    q35: bool = False
    windows: Windows | None = None
    local_time: bool = False
    tpm: bool = False
    uuid: str = ""
    boot: tuple[str, ...] = ()
    notes: tuple[str, ...] = ()

    @property
    def machine(self) -> str:
        """The name of the chipset."""
        return "q35" if self.q35 else "i440fx"


@dataclass(frozen=True)
class Request:
    """The variables of the role import_vm without their prefix. An empty value leaves the choice to the source."""

    source: str
    name: str = ""
    # The cloud's network by the source's name. The key "" stands for all others.
    networks: Mapping[str, str] = field(default_factory=dict)
    owner: str = ""
    group: str = ""
    datastore: str = ""
    cpus: int = 0
    memory_mb: int = 0
    firmware: str = ""
    disk_bus: str = ""
    format: str = ""
    keep_mac: bool = True
    start: bool = True
    select: str = ""
    scratch_dir: str = SCRATCH_DIR


def parse_networks(value: object) -> dict[str, str]:
    """Read import_vm_networks: a mapping, one network, or FROM:TO pairs in a list or with commas."""
    if isinstance(value, Mapping):
        return {str(key).strip(): str("none" if target is None else target).strip() for key, target in value.items()}
    items = value if isinstance(value, list) else ("" if value is None else str(value)).split(",")
    # OpenNebula allows no colon in a network's name, but a source may have one.
    pairs = [str(item).rpartition(":" if ":" in str(item) else "=") for item in items if str(item).strip()]
    networks = {key.strip(): target.strip() for key, _separator, target in pairs}
    if len(networks) < len(pairs):
        raise InputError(f"import_vm_networks is ambiguous: {value}. Write it as vmbr0:lan,vmbr0.20:dmz")
    return networks


def parse_count(text: str, what: str) -> int:
    """Read a positive integer from a source."""
    if not re.fullmatch(r"[0-9]{1,19}", text.strip()) or not int(text):
        raise DescriptionError(f"{what} is not a positive number: {text[:40]!r}. Correct the source")
    return int(text)


def parse_mac(text: str, what: str) -> str:
    """Return a unicast MAC address as oned writes it, or an empty string if the source has none."""
    digits = re.sub(r"[:-]", "", text.strip().lower())
    if not digits.strip("0"):
        return ""
    if not re.fullmatch(r"[0-9a-f][02468ace][0-9a-f]{10}", digits):
        raise DescriptionError(f"{what} has the invalid MAC address {text[:40]!r}. Correct or remove it in the source")
    return ":".join(re.findall("..", digits))


def parse_uuid(text: str) -> str:
    """Return a UUID as libvirt writes it, or an empty string if the text is none."""
    uuid = text.strip("{} ").lower()
    return uuid if re.fullmatch(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", uuid) and uuid.strip("0-") else ""


def note_left_out(groups: Mapping[str, Iterable[str]]) -> list[str]:
    """Return a note for each group that has names."""
    lists = {title: ", ".join(dict.fromkeys(names)) for title, names in groups.items()}
    return [f"{title} are left out: {names}." for title, names in lists.items() if names]


def decode_text(data: bytes) -> str:
    """Decode a text file, also one that Windows has saved."""
    return data.decode("utf-16" if data[:2] in (b"\xff\xfe", b"\xfe\xff") else "utf-8-sig", errors="replace")
