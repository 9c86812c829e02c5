# SPDX-License-Identifier: Apache-2.0
"""OVF descriptors, Proxmox VE configurations and the role's variables."""

import contextlib
import random
import re

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_import import ovf, proxmox
from ansible_collections.nebula.ha.plugins.daemons.vm_import.cli import read_request
from ansible_collections.nebula.ha.plugins.daemons.vm_import.model import InputError, Nic, decode_text

from .samples import CONF, OVF, OVIRT, VIRTUALBOX, XCP_NG


def test_proxmox_guest_has_its_current_hardware_without_snapshots_and_pending_changes():
    guest = proxmox.parse(CONF, "100")
    assert (guest.name, guest.cpus, guest.memory_mb, guest.uefi, guest.secure_boot) == ("db1", 8, 65536, True, True)
    assert [(disk.label, disk.bus, disk.size) for disk in guest.disks] == [
        ("scsi2", "scsi", 2**21),
        ("scsi10", "scsi", 2**20),
    ]
    assert guest.nics == (
        Nic("net0", "vmbr0.20", "bc:24:11:00:00:01", "virtio", "20"),
        Nic("net1", "vmbr1", "bc:24:11:00:00:02", "e1000", connected=False),
    )
    for word in ("cloud-init", "debian.iso", "unused0", "hostpci0", "PENDING", "before-upgrade"):
        assert word in " ".join(guest.notes)


def test_comment_after_a_proxmox_setting_is_no_part_of_its_value():
    assert proxmox.parse(CONF.replace("\n", "  # checked\n"), "") == proxmox.parse(CONF, "")


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_descriptions_saved_on_windows_give_the_same_guest(encoding):
    assert proxmox.parse(decode_text(CONF.replace("\n", "\r\n").encode(encoding)), "") == proxmox.parse(CONF, "")
    assert ovf.parse(OVF.replace("\n", "\r\n").encode(encoding), "") == ovf.parse(OVF.encode(), "")


@pytest.mark.parametrize(
    ("line", "message"),
    [
        ("rootfs: local:subvol", "container"),
        ("vmstate: local:state", "hibernated"),
        ("bios: efi\n[end]", "must be seabios or ovmf"),
        ("vcpus: many", "vcpus is not a positive number"),
        ("net5: virtio=01:00:5E:00:00:01", "invalid MAC"),
        ("root@pve:~# qm config 100", "Line 1"),
    ],
)
def test_unusable_proxmox_configuration_is_refused_with_the_cause(line, message):
    with pytest.raises(InputError, match=message):
        proxmox.parse(f"{line}\n{CONF}", "100")


def test_ovf_guest_has_the_default_configuration_and_its_disks_in_controller_order():
    guest = ovf.parse(OVF.encode(), "")
    assert (guest.name, guest.cpus, guest.memory_mb, guest.uefi) == ("web1", 8, 4096, True)
    assert [(disk.bus, disk.files[-1:], disk.format, disk.size) for disk in guest.disks] == [
        ("scsi", ("web 1.vmdk",), "vmdk", 0),
        ("scsi", (), "", 2**21),
    ]
    assert guest.nics == (Nic("NIC 0", "VM Network", "00:50:56:aa:bb:cc", original="VmxNet3"),)


def test_windows_from_vmware_gets_devices_whose_drivers_it_has():
    guest = ovf.parse(OVF.replace("debian12", "windows2019srv").encode(), "")
    assert ({disk.bus for disk in guest.disks}, guest.nics[0].model, guest.local_time) == ({"sata"}, "e1000e", True)


@pytest.mark.parametrize("encoding", ["utf-8", "utf-16"])
@pytest.mark.parametrize(
    ("old", "new", "message"),
    [
        ("<Envelope ", '<!DOCTYPE Envelope [<!ENTITY name "web1">]><Envelope ', "DOCTYPE"),
        ("</Envelope>", "<VirtualSystem/></Envelope>", "has 2 VMs"),
        ("debian12_64Guest", "arm-debian-64", "architecture is arm"),
        ("<Name>", '<Machine><Platform architecture="ARM"/></Machine><Name>', "architecture is arm"),
        ("ovf:fileRef", 'ovf:parentRef="blank" ovf:fileRef', "only the changes"),
    ],
)
def test_unusable_ovf_descriptor_is_refused_with_the_cause(old, new, message, encoding):
    with pytest.raises(InputError, match=message):
        ovf.parse(OVF.replace(old, new).encode(encoding), "")


@pytest.mark.parametrize(
    ("text", "parse"),
    [
        (CONF, proxmox.parse),
        *((one, lambda text, name: ovf.parse(text.encode(), name)) for one in (OVF, OVIRT, VIRTUALBOX, XCP_NG)),
    ],
    ids=["pve", "vmware", "ovirt", "virtualbox", "xcp-ng"],
)
def test_description_with_random_words_replaced_is_parsed_or_refused(text, parse):
    generator, words = random.Random(1), re.split(r"([\w.]+)", text)
    for _round in range(300):
        changed = list(words)
        changed[generator.randrange(1, len(words), 2)] = generator.choice(["", "0", "-1", "²", "9" * 5000, *words[:40]])
        with contextlib.suppress(InputError):
            guest = parse("".join(changed), "x")
            assert guest.cpus > 0 and guest.memory_mb > 0 and guest.name


@pytest.mark.parametrize(
    "typed", ["a:lan, b.20:dmz", "a=lan,b.20=dmz,", ["a:lan", "b.20: dmz"], {"a": "lan", "b.20": "dmz"}]
)
def test_network_mapping_is_read_in_every_spelling(typed):
    assert read_request({"source": "/a", "networks": typed}).networks == {"a": "lan", "b.20": "dmz"}


@pytest.mark.parametrize(
    ("name", "value"), [("networks", "lan,dmz"), ("memory_mb", "4G"), ("firmware", "ovmf"), ("start", "later")]
)
def test_invalid_variable_is_named_with_its_value(name, value):
    with pytest.raises(InputError, match=f"import_vm_{name} .*{value}"):
        read_request({"source": "/a", name: value})
