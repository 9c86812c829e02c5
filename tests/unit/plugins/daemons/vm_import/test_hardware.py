# SPDX-License-Identifier: Apache-2.0
"""A guest finds the hardware that it had, or the plan says what differs."""

import random
import re
from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_import import cli, hardware, ovf, plan
from ansible_collections.nebula.ha.plugins.daemons.vm_import.model import InputError

from .samples import CONF, OVF, OVIRT, UUID, VIRTUALBOX, XCP_NG, describe, drive, item
from .test_plan import follow, make
from .test_run import to_xml

APPLIANCE = (Path(__file__).parents[3] / "fixtures/cases/appliance-with-own-boot-keys.ovf").read_text()


def build(text, has_variables=True, **options):
    planned = make(text, options, has_variables)
    return to_xml(plan.build_template(planned, range(99), "key")), " ".join(planned.guest.notes)


def read(template, *paths):
    return [one.text for path in paths for one in template.findall(path)]


def list_buses(template):
    """Return the buses to which OpenNebula 7.4.0 attaches the disks."""
    q35 = "q35" in template.findtext("OS/MACHINE", "q35")
    buses = {"hd": "sata" if q35 else "ide", "sd": template.findtext("OS/SD_DISK_BUS"), "vd": "virtio"}
    return [buses[prefix] for prefix in read(template, "DISK/DEV_PREFIX")]


def configure(machine, labels):
    disks = "".join(f"{label}: local:{label}\n" for label in labels)
    return f"machine: {machine}\nscsihw: virtio-scsi-pci\nboot: order={labels[-1]}\n{disks}"


@pytest.mark.parametrize(
    ("machine", "labels", "buses", "note"),
    [
        ("pc", "ide0 scsi0", "ide scsi", ""),
        ("q35", "ide0 sata0 scsi0", "sata sata scsi", ""),
        ("pc", "sata0 scsi0", "scsi scsi", "The controller of sata0 is virtio-scsi instead of SATA"),
    ],
)
def test_guest_keeps_its_machine_and_buses_where_opennebula_can(machine, labels, buses, note):
    template, notes = build(configure(machine, labels.split()))
    assert (template.findtext("OS/MACHINE"), list_buses(template)) == (machine, buses.split())
    assert notes.partition(".")[0] == note


def test_plan_reports_the_buses_that_any_guest_gets():
    generator, kinds = random.Random(1), ["ide", "sata", "scsi", "virtio"]
    for _round in range(100):
        labels = generator.sample([f"{bus}{unit}" for bus in kinds for unit in range(4)], generator.randint(1, 8))
        text, bus = configure(generator.choice(["pc", "q35"]), labels), generator.choice(["", "", *kinds])
        buses = list_buses(build(text, disk_bus=bus)[0])
        assert buses == [disk.bus for disk in make(text, {"disk_bus": bus}).guest.disks]
        assert buses.count("ide") <= 4 and bus in ("", *buses)


def test_ide_with_secure_boot_is_refused_with_a_bus_that_works():
    with pytest.raises(InputError, match="no IDE") as refusal:
        build(CONF, disk_bus="ide")
    template, notes = build(CONF, **follow(refusal.value))
    assert list_buses(template) == ["sata", "sata"] and "q35 instead of i440fx, for Secure Boot" in notes


@pytest.mark.parametrize(
    ("system", "bus", "model"),
    [
        ('vmw:osType="winNetStandardGuest">', "ide", "rtl8139"),
        ('ovf:id="67" ovirt:id="1">', "ide", "rtl8139"),
        ("><Description>Microsoft(R) Windows(R) Server 2003</Description>", "ide", "rtl8139"),
        ('vmw:osType="windows7Server64Guest">', "sata", "e1000"),
        ('vmw:osType="windows9_64Guest">', "sata", "e1000e"),
        ("><Description>Wind River Linux for alarms</Description>", "scsi", "virtio"),
    ],
)
def test_replaced_devices_are_reported_and_have_drivers_in_the_guest(system, bus, model):
    text = OVF.replace('vmw:osType="debian12_64Guest"/>', f"{system}</OperatingSystemSection>")
    template, notes = build(text)
    assert (list_buses(template), read(template, "OS/MACHINE", "NIC/MODEL")) == ([bus, bus], ["pc", model])
    assert "instead of lsilogic" in notes and f"{model} instead of VmxNet3" in notes


@pytest.mark.parametrize(
    ("bios_type", "firmware"), [(0, "pc BIOS"), (1, "q35 BIOS"), (2, "q35 UEFI NO"), (3, "q35 UEFI YES")]
)
def test_ovirt_guest_keeps_firmware_boot_disk_serial_and_mac_address(bios_type, firmware):
    template, notes = build(OVIRT.replace("<BiosType>2", f"<BiosType>{bios_type}"))
    assert read(template, "OS/MACHINE", "OS/FIRMWARE", "OS/FIRMWARE_SECURE") == firmware.split()
    assert read(template, "VCPU", "OS/BOOT", "DISK/SERIAL", "NIC/MAC") == ["4", "disk1", UUID, "56:6f:00:00:00:07"]
    assert list_buses(template) == ["scsi", "scsi"] and "left out" not in notes


def test_raw_ovirt_volume_is_qcow2_in_an_ova_and_raw_in_a_storage_domain():
    text = OVIRT.replace('fileRef="f0"', 'fileRef="group/disk0"').replace('"disk0"', '"group/disk0"')
    assert [disk.format for disk in make(text).guest.disks] == ["raw", "qcow2"]


def test_xcp_ng_guest_keeps_disk_order_boot_disk_and_firmware():
    guest = make(XCP_NG).guest
    assert [(*disk.files, disk.format) for disk in guest.disks] == [("disk1", "vhd"), ("disk0", "vhd")]
    assert (guest.boot, guest.secure_boot, guest.nics[0].network) == (("disk i0",), True, "Pool network")


def test_windows_11_from_virtualbox_keeps_its_tpm_and_one_socket():
    template, notes = build(VIRTUALBOX)
    assert read(template, "TPM/MODEL", "TOPOLOGY/*", "NIC/MODEL") == ["tpm-crb", "1", "6", "1", "virtio"]
    assert "BitLocker" in notes and "These settings are left out: serial port (UART)." in notes
    assert read(build(VIRTUALBOX, cpus=8)[0], "TOPOLOGY/*") == ["1", "8", "1"]


@pytest.mark.parametrize(
    ("text", "old", "new", "note"),
    [
        (VIRTUALBOX, '"EFI"', '"EFI32"', "32-bit EFI"),
        (
            VIRTUALBOX,
            "<UART>",
            '<Boot><Order device="Network"/><Order device="HardDisk"/></Boot><UART>',
            "from Network.",
        ),
        (XCP_NG, "secureboot=true", "secureboot=auto", "platform:secureboot"),
    ],
    ids=["EFI32", "network boot", "secureboot=auto"],
)
def test_boot_settings_that_do_not_carry_over_are_listed(text, old, new, note):
    assert note in build(text.replace(old, new))[1] and note not in build(text)[1]


@pytest.mark.parametrize(
    ("boot", "order"),
    [
        ("boot: ncd\nbootdisk: virtio1", "nic0,disk1"),
        ("boot: legacy=cdn", "disk0,disk1,nic0"),
        ("bootdisk: virtio1", "disk1"),
    ],
)
def test_legacy_proxmox_boot_order_carries_over(boot, order):
    text = f"virtio0: local:a\nvirtio1: local:b\nnet0: virtio=BC:24:11:00:00:07\n{boot}\n"
    assert read(build(text)[0], "OS/BOOT") == [order]


@pytest.mark.parametrize(("system", "local_time"), [("l26", "NO"), ("win11", "YES")])
def test_guest_clock_does_not_depend_on_the_clouds_default(system, local_time):
    assert read(build(f"virtio0: local:a\nostype: {system}\n")[0], "FEATURES/LOCALTIME") == [local_time]


def test_hardware_that_opennebula_6_10_lacks_is_reported():
    guest = make(VIRTUALBOX).guest
    assert [len(list(hardware.list_unsupported(guest, release))) for release in ("6.10.0.1", "7.4.0")] == [2, 0]


def test_ovf_0_9_gives_the_same_guest():
    text = re.sub(r"<(\w+Section)", r'<Section xsi:type="ovf:\1_Type"', re.sub(r"</\w+Section", "</Section", OVF))
    text = text.replace("</VirtualSystem", "</Content").replace(
        "<VirtualSystem", '<Content xsi:type="ovf:VirtualSystem_Type"'
    )
    assert ovf.parse(text.encode(), "") == ovf.parse(OVF.encode(), "")


def test_blank_disk_may_have_its_size_in_the_item():
    text = describe([item(17, InstanceID=4, VirtualQuantity=2048, AllocationUnits="byte*1024*1024")], [])
    assert [disk.size for disk in make(text).guest.disks] == [2**31]


def test_unknown_devices_settings_and_files_of_an_ovf_are_listed():
    items = [
        drive(0, Sharing="multi"),
        item(21, ElementName="Serial 1"),
        item(1, Caption="PCI 0", ResourceSubType="vgpu"),
        item(999),
    ]
    settings = '<Config key="novel" value="true"/><Config key="unused" value="false"/>'
    assert make(describe([*items, settings], ["", ""], "<NovelSection><Info/></NovelSection>")).guest.notes[1:] == (
        "These files are left out: disk1.",
        "These devices are left out: Serial 1, PCI 0 (vgpu), a device of type 999.",
        "These settings are left out: Sharing, NovelSection, novel.",
    )


def test_unknown_proxmox_settings_are_listed_without_secrets():
    text = "virtio0: local:a,ro=1\nnet0: virtio=BC:24:11:00:00:07,mtu=1400\nnovel0: 1\ncipassword: secret\nmeta: a=1\n"
    assert build(text)[1].endswith("left out: ro=1 of virtio0, mtu=1400 of net0, novel0, cipassword.")


@pytest.mark.parametrize(("serial", "kept"), [("POOL01", ["POOL01"]), ("A%201", ["A 1"]), ("a%3Cb", []), ("auto", [])])
def test_disk_keeps_a_serial_number_that_oned_passes_on_as_text(serial, kept):
    template, notes = build(f"virtio0: local:a,serial={serial}\n")
    assert (read(template, "DISK/SERIAL"), "serial number" in notes) == (kept, not kept)


@pytest.mark.parametrize(("system", "expected"), [("win11", ["YES"]), ("wvista", ["YES"]), ("wxp", []), ("l26", [])])
def test_windows_from_vista_on_gets_the_enlightenments(system, expected):
    assert list(filter(None, read(build(f"virtio0: local:a\nostype: {system}\n")[0], "FEATURES/HYPERV"))) == expected


@pytest.mark.parametrize(
    ("disks", "expected"),
    [
        ("virtio0: local:a,iothread=1\nvirtio1: local:b,iothread=1\nscsi0: local:c,iothread=1", ["3"]),
        ("scsi0: local:a,iothread=1\nscsi1: local:b,iothread=1", ["1"]),
        ("virtio0: local:a,iothread=0", []),
        ("sata0: local:a,iothread=1", []),
    ],
)
def test_disks_keep_their_io_threads(disks, expected):
    template = build(f"{disks}\nscsihw: virtio-scsi-single\n")[0]
    assert list(filter(None, read(template, "FEATURES/IOTHREADS"))) == expected


@pytest.mark.parametrize("setting", ["dbDefault.value0", "dbDefault.file1"])
def test_lost_boot_keys_are_reported_with_an_option_that_keeps_uefi(setting):
    text = APPLIANCE.replace("dbDefault.value0", setting)
    template, notes = build(text, False)
    assert "own keys for Secure Boot are lost" in notes and template.findtext("OS/FIRMWARE_SECURE") == "YES"
    firmware = cli.read_request(
        {"source": "a", "firmware": re.findall(r"import_vm_firmware=([\w-]+)", notes)[0]}
    ).firmware
    template, notes = build(text, False, firmware=firmware)
    assert read(template, "OS/FIRMWARE", "OS/FIRMWARE_SECURE") == ["UEFI", "NO"]
    assert "Secure Boot is off" in notes and "keys" not in notes


def test_firmware_uefi_keeps_secure_boot():
    assert build(APPLIANCE, firmware="uefi")[0].findtext("OS/FIRMWARE_SECURE") == "YES"


def test_enrolled_keys_are_reported_only_if_secure_boot_loses_its_variables():
    standard = APPLIANCE.replace("dbDefault", "dbxDefault")
    assert "Enrolled keys are lost" in build(standard, False)[1]
    assert "keys" not in build(standard)[1] + build(APPLIANCE.replace('"true"', '"false"'), False)[1]
