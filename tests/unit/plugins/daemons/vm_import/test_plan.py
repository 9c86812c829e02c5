# SPDX-License-Identifier: Apache-2.0
"""The networks, the template, and what is refused before any data is copied."""

import json
import re
import shlex
from dataclasses import replace
from xml.etree.ElementTree import fromstring

import pytest
from ansible.parsing.splitter import parse_kv
from ansible_collections.nebula.ha.plugins.daemons.vm_import import ovf, plan, proxmox
from ansible_collections.nebula.ha.plugins.daemons.vm_import.cli import read_request
from ansible_collections.nebula.ha.plugins.daemons.vm_import.model import InputError, Request

from .samples import CONF, OVF, describe, drive, item

MAC = "bc:24:11:00:00:01"
CLUSTER = "<CLUSTERS><ID>0</ID></CLUSTERS>"
RANGE = f"<AR_POOL><AR><MAC>bc:24:11:00:00:00</MAC><MAC_END>{MAC}</MAC_END><SIZE>2</SIZE>{{}}</AR></AR_POOL>"


def network(more="", name="lan", owner=0):
    return [fromstring(f"<VNET><ID>7</ID><UID>{owner}</UID><NAME>{name}</NAME>{CLUSTER}{more}</VNET>")]


def user(more=""):
    return fromstring(f"<USER><ID>5</ID><NAME>alice</NAME>{more}</USER>")


def make(text=CONF, options=None, has_variables=True, **documents):
    store = fromstring(f"<DATASTORE><ID>1</ID><TYPE>0</TYPE><DS_MAD>fs</DS_MAD>{CLUSTER}</DATASTORE>")
    cloud = plan.Cloud([store], network(), [], [], user(), fromstring("<GROUP><ID>1</ID></GROUP>"))
    request = Request("/100.conf", **{"networks": {"": "lan"}, **(options or {})})
    guest = ovf.parse(text.encode(), "", request.select) if text.startswith("<") else proxmox.parse(text, "")
    return plan.make_plan(plan.adapt(guest, request, has_variables), request, replace(cloud, **documents), 3)


def test_template_keeps_firmware_boot_order_and_mac_address():
    lines = plan.build_template(planned := make(), [50, 51], "key").replace('"', "").splitlines()
    assert [line for line in lines if line.startswith(("OS", "DISK", "NIC"))] == [
        (
            "OS = [ BOOT = disk1,nic0, SD_DISK_BUS = scsi, MACHINE = q35, FIRMWARE = UEFI, FIRMWARE_SECURE = YES, "
            "UUID = d170c77e-ca95-48ec-87e5-60fc6a88ba8a ]"
        ),
        "DISK = [ IMAGE_ID = 50, DEV_PREFIX = sd ]",
        "DISK = [ IMAGE_ID = 51, DEV_PREFIX = sd ]",
        f"NIC = [ NETWORK_ID = 7, MODEL = virtio, MAC = {MAC} ]",
    ]
    assert "net0 was in VLAN 20" in " ".join(planned.guest.notes)


def test_mac_address_gets_a_range_only_if_the_network_has_none_for_it():
    assert [make(networks=network(more)).links[0].new_range for more in ("", RANGE.format(""))] == [True, False]


def test_copy_gets_neither_mac_address_nor_uuid():
    template = plan.build_template(make(options={"keep_mac": False}, networks=network(RANGE.format(""))), [1, 2], "")
    assert "MAC =" not in template and "UUID" not in template


def test_disconnected_nic_is_attached_only_if_its_network_is_mapped_by_name():
    assert [link.nic.label for link in make(options={"networks": {"vmbr1": "lan", "": "none"}}).links] == ["net1"]


@pytest.mark.parametrize(("name", "expected"), [("a/b \U0001f680", "a-b -"), ("\u6f22" * 50, "\u6f22" * 33)])
def test_name_from_the_source_is_fitted_to_what_oned_accepts(name, expected):
    assert make(f"name: {name}\nscsi0: local:a\n", options={"networks": {}}).guest.name == expected


def follow(message):
    """Return the options that the `-e` of a message sets, as a shell and Ansible read it."""
    (text,) = shlex.split(re.search("`-e (.*?)`", str(message))[1].replace("NETWORK", "lan"))
    variables = json.loads(text) if text.startswith("{") else parse_kv(text)
    options = {name.removeprefix("import_vm_"): value for name, value in variables.items()}
    request = read_request({"source": "/a", **options})
    return {name: getattr(request, name) for name in options}


def unplugged(name):
    return item(10, Connection=name, AutomaticAllocation="false", Address=MAC)


def test_only_nic_of_a_template_joins_the_operators_network():
    planned = make(describe([drive(0), unplugged("none")]))
    assert len(planned.links) == 1 and "NIC 0 is connected, unlike in the source." in planned.guest.notes


@pytest.mark.parametrize("name", ["none", "VM Network", "Bob's $lan, 2:a"])
def test_suggested_mapping_connects_the_nics(name):
    connected = item(10, Connection=f"{name}2", Address="02:00:00:00:00:09")
    text = describe([drive(0), connected, unplugged(name)])
    with pytest.raises(InputError) as refusal:
        make(text, {"networks": {}})
    for planned in (make(text, follow(refusal.value)), make(text)):
        assert len(planned.links) == 1
        assert len(make(text, follow(planned.guest.notes[-1])).links) == 2


def test_one_of_several_vms_is_chosen_by_name_or_as_advised():
    system = re.search("<VirtualSystem .*</VirtualSystem>", OVF, re.DOTALL)[0]
    text = OVF.replace(
        system, f"<VirtualSystemCollection>{system}{system.replace('web1', 'db')}</VirtualSystemCollection>"
    )
    for select in ("", "mail"):
        with pytest.raises(InputError, match=r"web1 \(#1\), db \(#2\)") as refusal:
            make(text, {"select": select})
        assert make(text, follow(refusal.value)).guest.name == "web1"
    guest = make(text, {"select": "db"}).guest
    assert guest.name == "db" and "The other VMs are left out: web1." in guest.notes


def test_network_is_found_by_the_sources_name_unless_another_user_owns_it():
    assert make(options={"networks": {}}, networks=network(name="vmbr0.20")).links
    with pytest.raises(InputError, match=r"no network vmbr0\.20"):
        make(options={"networks": {}}, networks=network(name="vmbr0.20", owner=9))


VM = f"<VM><ID>3</ID><NAME>old</NAME><TEMPLATE><NIC><NETWORK_ID>9</NETWORK_ID><MAC>{MAC}</MAC></NIC></TEMPLATE></VM>"
QUOTA = "<VM_QUOTA><VM><MEMORY>{}</MEMORY><MEMORY_USED>1</MEMORY_USED></VM></VM_QUOTA>"


@pytest.mark.parametrize(
    ("given", "message"),
    [
        ({"vms": [fromstring(VM)]}, r"in use by VM old \(3\)"),
        ({"networks": network(RANGE.format(f"<LEASE><MAC>{MAC}</MAC></LEASE>"))}, "in use by a lease"),
        ({"networks": network("<TEMPLATE><FILTER_IP_SPOOFING>YES</FILTER_IP_SPOOFING></TEMPLATE>")}, "onevnet addar"),
        ({"networks": network("<PARENT_NETWORK_ID>0</PARENT_NETWORK_ID>")}, "reservation"),
        ({"networks": network("<STATE>5</STATE>")}, "not ready"),
        ({"options": {"networks": {"vmbr0": "lan"}}}, r"maps vmbr0, but the source's networks are: vmbr0\.20, vmbr1"),
        ({"options": {"name": "a/b"}}, "such as a-b"),
        ({"vms": [fromstring("<VM><ID>3</ID><UID>5</UID><NAME>db1</NAME></VM>")]}, r"VM db1 \(3\) exists"),
        ({"images": [fromstring("<IMAGE><ID>4</ID><UID>5</UID><NAME>db1-disk-1</NAME></IMAGE>")]}, "delete 4"),
        ({"user": user(QUOTA.format(65536))}, "MEMORY of the user alice is 65536, but must be 65537"),
        ({"user": user(f"{QUOTA.format(-1)}<DEFAULT_USER_QUOTAS>{QUOTA.format(9)}</DEFAULT_USER_QUOTAS>")}, "is 9,"),
    ],
)
def test_conflict_with_the_cloud_is_refused_with_the_cause(given, message):
    with pytest.raises(InputError, match=message):
        make(**given)


@pytest.mark.parametrize(("mode", "used", "aliases"), [("YES", 0, 1), ("YES", 5, 0), ("SITE", 0, 0)])
def test_foreign_mac_address_gets_a_free_lease_for_dhcp(mode, used, aliases):
    planned = make()
    lan = planned.links[0].network
    ranges = f"<AR_POOL><AR><IP>192.0.2.100</IP><SIZE>5</SIZE><USED_LEASES>{used}</USED_LEASES></AR></AR_POOL>"
    lan[:] = fromstring(f"<VNET><ID>7</ID><TEMPLATE><DHCP>{mode}</DHCP></TEMPLATE>{ranges}</VNET>")
    template = plan.build_template(planned, [1, 2], "").replace('"', "")
    assert template.count("NIC_ALIAS = [ NETWORK_ID = 7, PARENT = net0 ]") == template.count("NAME = net0") == aliases
