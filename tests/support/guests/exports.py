"""The lab's Debian guest as VMware and Proxmox VE export it."""

from __future__ import annotations

import dataclasses
import hashlib
import shutil
import tarfile
import tempfile
from pathlib import Path

from lab.guest import debian

MEMORY_MB = 320
# The contents of a file on the guest's data disk.
PAYLOAD = "".join(hashlib.sha256(bytes([number])).hexdigest() for number in range(256))
OVF = """\
<?xml version="1.0" encoding="UTF-8"?>
<Envelope xmlns="http://schemas.dmtf.org/ovf/envelope/1" xmlns:ovf="http://schemas.dmtf.org/ovf/envelope/1"
    xmlns:rasd="http://schemas.dmtf.org/wbem/wscim/1/cim-schema/2/CIM_ResourceAllocationSettingData"
    xmlns:vmw="http://www.vmware.com/schema/ovf">
  <References>{files}</References>
  <DiskSection><Info>Disks</Info>{disks}</DiskSection>
  <NetworkSection><Info>Networks</Info><Network ovf:name="VM Network"/></NetworkSection>
  <VirtualSystem ovf:id="{name}">
    <Info>A virtual machine</Info>
    <Name>{name}</Name>
    <VirtualHardwareSection>
      <Info>Hardware</Info>
      {items}
      <vmw:Config ovf:required="false" vmw:key="firmware" vmw:value="bios"/>
    </VirtualHardwareSection>
  </VirtualSystem>
</Envelope>
"""
STREAM_OPTIMIZED = "http://www.vmware.com/interfaces/specifications/vmdk.html#streamOptimized"
# The system disk has the higher volume number, so an import that goes by file names does not boot.
PROXMOX = """\
boot: order=scsi0;ide2;net0
cores: 1
ide2: none,media=cdrom
memory: {memory}
name: {name}
net0: virtio={mac},bridge=vmbr0,firewall=1
ostype: l26
scsi0: local:100/vm-100-disk-1.qcow2,iothread=1,size={system}M
scsi1: local-lvm:vm-100-disk-0,iothread=1,serial=DATA01,size={data}M
scsihw: virtio-scsi-single
sockets: 1
"""


def render_item(number: int, kind: int, **fields: object) -> str:
    """Render a hardware item. The schema wants its elements in alphabetical order."""
    fields |= {"ElementName": f"Device {number}", "InstanceID": number, "ResourceType": kind}
    return f"<Item>{''.join(f'<rasd:{key}>{fields[key]}</rasd:{key}>' for key in sorted(fields))}</Item>"


@dataclasses.dataclass(frozen=True)
class Export:
    """A VM on another hypervisor. Its guest uses the address only on a NIC with this MAC address."""

    name: str
    mac: str
    address: str

    def make_data_disk(self, scratch: Path) -> Path:
        debian.make_data_disk(scratch / "data.raw", self.mac, f"{self.address}/24", PAYLOAD)
        return scratch / "data.raw"

    def render_ovf(self, disks: list[tuple[Path, int]]) -> str:
        """Describe the VM with these files and their capacities in MiB."""
        files, sections = "", ""
        items = [
            render_item(1, 3, AllocationUnits="hertz * 10^6", VirtualQuantity=1),
            render_item(2, 4, AllocationUnits="byte * 2^20", VirtualQuantity=MEMORY_MB),
            render_item(3, 6, Address=0, ResourceSubType="VirtualSCSI"),
            render_item(4, 10, Address=self.mac, Connection="VM Network", ResourceSubType="VmxNet3"),
        ]
        for unit, (path, size) in enumerate(disks):
            files += f'<File ovf:id="file{unit}" ovf:href="{path.name}" ovf:size="{path.stat().st_size}"/>'
            sections += (
                f'<Disk ovf:diskId="disk{unit}" ovf:fileRef="file{unit}" ovf:format="{STREAM_OPTIMIZED}" '
                f'ovf:capacity="{size}" ovf:capacityAllocationUnits="byte * 2^20"/>'
            )
            items.append(
                render_item(5 + unit, 17, AddressOnParent=unit, HostResource=f"ovf:/disk/disk{unit}", Parent=3)
            )
        return OVF.format(name=self.name, files=files, disks=sections, items="".join(items))

    def write_ova(self, directory: Path, damaged: bool = False) -> None:
        """Write vm.ova. A damaged one has two small disks, and only the conversion of the second finds the damage."""
        with tempfile.TemporaryDirectory() as name:
            scratch = Path(name)
            data, ovf = scratch / "data.vmdk", scratch / f"{self.name}.ovf"
            debian.convert(self.make_data_disk(scratch), data)
            disks = [(debian.built() / "system.vmdk", debian.SYSTEM_MIB + 1), (data, debian.DATA_MIB)]
            if damaged:
                (scratch / "damaged.vmdk").write_bytes(damage(data.read_bytes()))
                disks = [disks[1], (scratch / "damaged.vmdk", debian.DATA_MIB)]
            ovf.write_text(self.render_ovf(disks))
            with tarfile.open(directory / "vm.ova", "w", format=tarfile.USTAR_FORMAT) as archive:
                for path in (ovf, *(path for path, _size in disks)):
                    archive.add(path, path.name)

    def write_proxmox(self, directory: Path) -> None:
        """Write 100.conf, with its volumes beside it."""
        sizes = {"system": debian.SYSTEM_MIB + 1, "data": debian.DATA_MIB, "memory": MEMORY_MB}
        shutil.copy(debian.built() / "system.qcow2", directory / "vm-100-disk-1.qcow2")
        with tempfile.TemporaryDirectory() as scratch:
            shutil.copy(self.make_data_disk(Path(scratch)), directory / "vm-100-disk-0")
        (directory / "100.conf").write_text(PROXMOX.format(name=self.name, mac=self.mac.upper(), **sizes))


def damage(vmdk: bytes) -> bytes:
    """Overwrite the compressed data of the first grain, which follows the metadata and a marker of 12 bytes."""
    start = int.from_bytes(vmdk[64:72], "little") * 512 + 12
    return vmdk[:start] + b"\xff" * 64 + vmdk[start + 64 :]
