# SPDX-License-Identifier: Apache-2.0
"""Descriptions of guests, as Proxmox VE and the exporters of OVF write them."""

CONF = """\
#A database
bios: ovmf
boot: order=scsi10;ide2;net0
cores: 4
efidisk0: local-lvm:vm-100-disk-2,efitype=4m,pre-enrolled-keys=1,size=4M
hostpci0: 0000:01:00,pcie=1
ide0: local-lvm:vm-100-cloudinit,media=cdrom
ide2: local:iso/debian.iso,media=cdrom,size=600M
memory: current=65536
name: db1
net0: virtio=BC:24:11:00:00:01,bridge=vmbr0,tag=20
net1: e1000=BC:24:11:00:00:02,bridge=vmbr1,link_down=1
scsi10: local-lvm:vm-100-disk-0,discard=on,size=1M
scsi2: local:100/vm-100-disk-1.qcow2,size=2M
smbios1: uuid=D170C77E-CA95-48EC-87E5-60FC6A88BA8A
sockets: 2
unused0: local:100/vm-100-disk-9.qcow2

[PENDING]
memory: 1024

[before-upgrade]
cores: 1
scsi3: local:100/vm-100-disk-8.qcow2
vmstate: local:100/vm-100-state.raw
"""


def item(kind, attributes="", **values):
    children = "".join(f"<rasd:{name}>{value}</rasd:{name}>" for name, value in values.items())
    return f"<Item {attributes}>{children}<rasd:ResourceType>{kind}</rasd:ResourceType></Item>"


OVF = f"""\
<?xml version="1.0"?>
<Envelope xmlns="urn:ovf" xmlns:ovf="urn:ovf" xmlns:rasd="urn:rasd" xmlns:vmw="urn:vmw">
<References><File ovf:id="file1" ovf:href="web%201.vmdk"/></References>
<DiskSection>
<Disk ovf:diskId="system" ovf:fileRef="file1" ovf:format="urn:vmdk.html#streamOptimized"/>
<Disk ovf:diskId="blank" ovf:capacity="2" ovf:capacityAllocationUnits="byte * 2^20"/>
</DiskSection>
<DeploymentOptionSection><Configuration ovf:id="s"/><Configuration ovf:id="l" ovf:default="true"/>
</DeploymentOptionSection>
<VirtualSystem ovf:id="vm"><Name>web1</Name>
<OperatingSystemSection vmw:osType="debian12_64Guest"/>
<VirtualHardwareSection>
{item(3, InstanceID=1, VirtualQuantity=1)}
{item(3, 'ovf:configuration="l"', InstanceID=1, VirtualQuantity=8)}
{item(3, 'ovf:configuration="s"', InstanceID=1, VirtualQuantity=2)}
{item(4, 'ovf:bound="max"', InstanceID=2, VirtualQuantity=99)}
{item(4, InstanceID=2, VirtualQuantity=4, AllocationUnits="byte * 2^30")}
{item(6, InstanceId=3, Address=1, ResourceSubType="VirtualSCSI")}
{item(6, InstanceID=4, Address=0, ResourceSubType="lsilogic")}
{item(17, InstanceID=5, Parent=3, AddressOnParent=0, HostResource="ovf:/disk/blank")}
{item(17, InstanceID=6, Parent=4, AddressOnParent=1, HostResource="ovf:/disk/system")}
{item(10, InstanceID=7, Address="00:50:56:AA:BB:CC", Connection="VM Network", ResourceSubType="VmxNet3")}
<vmw:Config vmw:key="firmware" vmw:value="efi"/>
</VirtualHardwareSection></VirtualSystem></Envelope>
"""


def describe(items, disks=("",), system="", file='ovf:href="disk{}"'):
    """Return a descriptor with the disks d0, d1 and so on, each with its attributes."""
    files = "".join(f'<File ovf:id="f{n}" {file.format(n)}/>' for n in range(len(disks)))
    section = "".join(f'<Disk ovf:diskId="d{n}" ovf:fileRef="f{n}" {more}/>' for n, more in enumerate(disks))
    return (
        f'<Envelope><References>{files}</References><DiskSection>{section}</DiskSection><VirtualSystem ovf:id="app">'
        f"<VirtualHardwareSection>{''.join(items)}</VirtualHardwareSection>{system}</VirtualSystem></Envelope>"
    )


def drive(number, kind=17, **values):
    return item(kind, InstanceID=f"i{number}", HostResource=f"ovf:/disk/d{number}", **values)


UUID = "7c1e52aa-3b64-4f0e-9a55-c2b8e47f6a93"
OVIRT = describe(
    [
        item(3, num_of_sockets=2, cpu_per_socket=2, threads_per_cpu=1),
        drive(0, BootOrder=0),
        drive(1, BootOrder=1),
        item(10, ResourceSubType=3, Connection="mgmt", MACAddress="56:6f:00:00:00:07", Address="{type=pci, bus=0x01}"),
    ],
    ['ovf:disk-interface="VirtIO_SCSI" ovf:volume-format="RAW" ovf:format="urn:vmdk.html#sparse"'] * 2,
    "<BiosType>2</BiosType>",
).replace("d1", UUID)
VIRTUALBOX = describe(
    [
        item(3, VirtualQuantity=6),
        item(20, InstanceID=3, ResourceSubType="AHCI"),
        drive(0, Parent=3),
        item(10, ResourceSubType="E1000", Connection="NAT"),
    ],
    system="""<OperatingSystemSection ovf:id="102"><vbox:OSType>Windows11_64</vbox:OSType></OperatingSystemSection>
<vbox:Machine><Hardware><CPU count="6"/><Firmware type="EFI"/><TrustedPlatformModule type="v2_0"/>
<Network><Adapter enabled="true" MACAddress="080027000007" type="virtio"/></Network>
<UART><Port enabled="true"/></UART><LPT><Port enabled="false" IRQ="7"/></LPT></Hardware></vbox:Machine>""",
)
XEN_SETTING = '<VirtualSystemOtherConfigurationData Name="{}"><Value>{}</Value></VirtualSystemOtherConfigurationData>'
XCP_NG = '<?xml version="1.0" encoding="utf-16"?>' + describe(
    [
        drive(0, 19, Connection="d0,device=1"),
        drive(1, 19, Connection="d1,device=0"),
        item(10, Connection=UUID, ElementName="Pool network", Address="02:00:00:00:00:07"),
        XEN_SETTING.format("HVM_boot_params", "firmware=uefi"),
        XEN_SETTING.format("platform", "acpi=1;secureboot=true"),
    ],
    ['ovf:format="urn:vhdspec.mspx" xenovf:isBootable="true"', 'ovf:format="urn:bb676673.aspx"'],
)
