"""The template of a restored VM has the original's hardware, and grants its owner no additional access."""

import xml.etree.ElementTree as ET

from ansible_collections.nebula.ha.plugins.daemons.backup.restore import vm_template
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.model import Image

from tests.unit.plugins.daemons.backup.documents import RBD, vm

NIC = "<NIC><NETWORK>lan</NETWORK><NETWORK_ID>4</NETWORK_ID><AR_ID>0</AR_ID><IP>192.0.2.7</IP><MAC>m</MAC></NIC>"


def children(element):
    return {child.tag: child.text for child in element}


def test_restored_template_uses_the_new_images_and_renumbers_the_boot_order():
    cd = "<TYPE>CDROM</TYPE><IMAGE_ID>{}</IMAGE_ID>".format
    disks = [cd(8), f"{RBD}<TARGET>vda</TARGET>", "<TYPE>swap</TYPE>", "<TYPE>fs</TYPE>", cd(9)]
    record = vm(1, disks=disks, template="<OS><BOOT>disk0,disk1,nic0</BOOT></OS>")
    template, notes = vm_template.build(record, {1: 50}, [Image(9, "iso", 1, 1)], True)
    assert [children(disk) for disk in template.findall("DISK")] == [
        {"TARGET": "vda", "IMAGE_ID": "50", "NEBULA_HA_DISPOSABLE": "YES"},
        {"SIZE": "100", "TYPE": "swap"},
        {"SIZE": "100", "TYPE": "fs"},
        {"IMAGE_ID": "9"},
    ]
    assert template.findtext("OS/BOOT") == "disk0,nic0"
    assert [note.split(" is ")[0] for note in notes] == ["Its disk 0", "Its volatile disk 3"]


def test_restored_nic_keeps_its_network_and_keeps_its_ip_unless_the_vm_is_a_copy():
    kept, copy = (vm_template.build(vm(1, template=NIC), {0: 5}, [], keep)[0].find("NIC") for keep in (True, False))
    assert children(kept) == {"NETWORK_ID": "4", "IP": "192.0.2.7"}
    assert children(copy) == {"NETWORK_ID": "4"}


def test_aliases_follow_their_parents_whose_generated_names_are_left_to_oned():
    parents = ("NIC1", "web", "NIC4", "NIC0")
    nics = "".join(f"<NIC><NAME>{name}</NAME></NIC>" for name in parents[:3])
    aliases = "".join(f"<NIC_ALIAS><NAME>NIC1_ALIAS5</NAME><PARENT>{name}</PARENT></NIC_ALIAS>" for name in parents)
    record = vm(1, template=f"<PCI/><PCI><TYPE>NIC</TYPE><NAME>NIC0</NAME></PCI>{nics}{aliases}")
    template, _notes = vm_template.build(record, {0: 5}, [], True)
    assert [one.text for one in template.findall("*/NAME")] == ["web"]
    assert [one.text for one in template.findall("NIC_ALIAS/PARENT")] == ["NIC0", "web", "NIC2", "NIC3"]


def test_restored_vm_keeps_its_nic_with_network_mode_dummy():
    nic = "<NIC><NETWORK_MODE>dummy</NETWORK_MODE><BRIDGE>br1</BRIDGE><MAC>m</MAC><NIC_ID>0</NIC_ID></NIC>"
    kept, copy = (vm_template.build(vm(1, template=nic), {0: 5}, [], keep)[0].find("NIC") for keep in (True, False))
    assert children(copy) == {"NETWORK_MODE": "dummy", "BRIDGE": "br1"}
    assert children(kept) == {**children(copy), "MAC": "m"}


def test_restored_vm_keeps_freezing_its_file_systems_but_leaves_its_job_and_chain():
    record = ET.fromstring(
        "<VM><TEMPLATE/><BACKUPS><BACKUP_CONFIG><FS_FREEZE>AGENT</FS_FREEZE><BACKUP_JOB_ID>3</BACKUP_JOB_ID>"
        "<INCREMENTAL_BACKUP_ID>9</INCREMENTAL_BACKUP_ID></BACKUP_CONFIG></BACKUPS></VM>"
    )
    assert children(vm_template.build(record, {}, [], True)[0].find("BACKUP_CONFIG")) == {"FS_FREEZE": "AGENT"}


def test_user_template_attributes_are_not_copied_into_the_vm_template():
    record = vm(1, user="<DISK><IMAGE_ID>77</IMAGE_ID></DISK><LABELS>web</LABELS><ERROR>old</ERROR>")
    assert "77" not in ET.tostring(vm_template.build(record, {0: 5}, [], True)[0], encoding="unicode")
    assert [child.tag for child in vm_template.build_user_template(record, "1 2.0", "tpm")] == [
        "DISK",
        "LABELS",
        "NEBULA_HA_RESTORED_FROM",
        "TPM_STATE",
    ]


def test_context_variables_are_not_expanded_a_second_time():
    context = (
        "<CONTEXT><A>$USER[TEMPLATE]</A><B>b</B><ETH0_IP>x</ETH0_IP><FILES_DS>/ds/2/f:'init.sh' </FILES_DS></CONTEXT>"
    )
    template, _notes = vm_template.build(vm(1, template=context), {0: 5}, [Image(3, "init.sh", 1, 2, "/ds/2/f")], True)
    found = children(template.find("CONTEXT"))
    assert template.findtext(found.pop("A").lstrip("$")) == "$USER[TEMPLATE]"
    assert found == {"B": "b", "FILES_DS": "$FILE[IMAGE_ID=3]"}
