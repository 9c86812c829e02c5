"""The search for backups that a restored control plane does not list, in real restic repositories."""

import base64
import time
import xml.etree.ElementTree as ET

import pytest
from ansible_collections.nebula.ha.plugins.daemons.backup.restic import Repository, Snapshot
from ansible_collections.nebula.ha.plugins.daemons.backup.restore import unlisted, vm_template
from ansible_collections.nebula.ha.plugins.daemons.backup.restore.vm import list_disk_files, select_latest
from ansible_collections.nebula.ha.plugins.daemons.backup.restore.vm_template import set_text
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.model import Vm
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.system import run

from tests.unit.plugins.daemons.backup import documents
from tests.unit.plugins.daemons.backup.restore.oned import CONFIG, Oned, element

SINCE = 1_700_000_000
NIC = "<NIC><NAME>NIC0</NAME><NETWORK_ID>{}</NETWORK_ID><NETWORK>lan</NETWORK><IP>192.0.2.9</IP>{}</NIC>".format


def snapshot(index, *files, tags=("one-7",)):
    return Snapshot(f"s{index}", index, tags, tuple(f"/backup/{name}" for name in (*files, "disk.uefi.0", "vm.xml")))


@pytest.mark.parametrize(
    ("increments", "used"),
    [([0, 0], [1]), ([0, 1, 2], [0, 1, 2]), ([0, 1, 0, 1], [2, 3]), ([0, 2], [0]), ([0, 1, 1, 2], [0, 1])],
    ids=["full", "chain", "renewed chain", "gap", "repeated increment"],
)
def test_latest_backup_has_an_unbroken_chain(increments, used):
    own = [snapshot(index, f"disk.0.{increment}") for index, increment in enumerate(increments)]
    snapshots = [one for item in own for one in (item, snapshot(50, "disk.0.0", tags=("one-8",)))]
    backups = [one for one in unlisted.list_chains("vms/job_0", snapshots) if one.image.vm == 7]
    files = [f"s{index}/backup/disk.0.{increments[index]}" for index in used]
    assert list_disk_files(select_latest(backups), snapshots) == {0: files}


def test_owners_backup_without_a_disk_yields_to_the_scheduled_one():
    snapshots = [snapshot(0, "disk.0.0", "disk.1.0"), snapshot(1, "disk.0.0", tags=("one-7", "unscheduled"))]
    assert select_latest(list(unlisted.list_chains("vms/7", snapshots))).name == "s0"


def record_of(template="", disks=(), oid=7, created=1):
    record = documents.vm(oid, template=template, disks=disks, uid=5)
    for tag, value in {"UNAME": "alice", "GID": 100, "GNAME": "dev", "STIME": created}.items():
        set_text(record, tag, value)
    return record


def pools(user="alice", group="dev", **others):
    accounts = {"user": [element("USER", ID=5, NAME=user)], "group": [element("GROUP", ID=100, NAME=group)]}
    return {**{kind: [] for kind in ("image", "secgroup", "vmgroup", "vn")}, **accounts, **others}


def owned(user=5, group=1, name="lan"):
    return [element("X", ID=3, NAME=name, UID=user, GID=group)]


@pytest.mark.parametrize(
    ("names", "expected"), [({}, ["5", "100"]), ({"user": "bob"}, ["-1", "100"]), ({"group": "ops"}, ["5", "-1"])]
)
def test_reissued_id_is_not_taken_for_the_owner(names, expected):
    record, _notes = unlisted.drop_foreign(record_of(), pools(**names))
    assert [record.findtext(tag) for tag in ("UID", "GID")] == expected


@pytest.mark.parametrize(
    ("found", "kept"),
    [
        pytest.param(owned(), True, id="the owner's"),
        pytest.param(owned(user=0), True, id="oneadmin's"),
        pytest.param(owned(user=6, group=100), True, id="the group's"),
        pytest.param(owned(user=6), False, id="a stranger's"),
        pytest.param([], False, id="missing"),
    ],
)
def test_vm_uses_no_object_of_a_stranger(found, kept):
    alias = "<NIC_ALIAS><NETWORK_ID>4</NETWORK_ID><NETWORK>wan</NETWORK><PARENT>NIC0</PARENT></NIC_ALIAS>"
    rest = "<VMGROUP><VMGROUP_ID>3</VMGROUP_ID></VMGROUP><OS><BOOT>nic0,disk0</BOOT></OS>"
    saved = record_of(NIC(3, "") + alias + rest, ["<TYPE>CDROM</TYPE><IMAGE_ID>3</IMAGE_ID><IMAGE>lan</IMAGE>"])
    networks = [*found, element("VNET", ID=4, NAME="wan", UID=0)]
    record, notes = unlisted.drop_foreign(saved, pools(vn=networks, image=found, vmgroup=found))
    paths = ("NIC[IP='192.0.2.9']", "NIC_ALIAS", "VMGROUP", "DISK[IMAGE_ID='3']", "OS[BOOT='nic0,disk0']")
    assert [record.find(f"TEMPLATE/{path}") is not None for path in paths] == [kept] * len(paths)
    assert len(notes) == (0 if kept else 3)


@pytest.mark.parametrize("given", [pools(vn=owned(user=0, name="other")), pools(user="bob", vn=owned())])
def test_vm_gets_no_address_in_another_network_with_its_id(given):
    record, notes = unlisted.drop_foreign(record_of(NIC(3, "")), given)
    assert vm_template.build(record, {}, [], keep_addresses=True)[0].find("NIC") is None
    assert notes == ["Its NIC in the network lan was left out."]


def test_nic_keeps_the_security_groups_that_exist():
    saved = record_of(NIC(3, "<SECURITY_GROUPS>3,1004</SECURITY_GROUPS>"))
    record, notes = unlisted.drop_foreign(saved, pools(vn=owned(), secgroup=owned()))
    assert (record.findtext("TEMPLATE/NIC/SECURITY_GROUPS"), notes) == ("3", ["Its security group 1004 is missing."])


def test_search_finds_only_the_vms_that_the_control_plane_cannot_restore(tmp_path, monkeypatch):
    environment = {"RESTIC_PASSWORD": "a-long-password", "RESTIC_CACHE_DIR": str(tmp_path / "cache"), "TZ": "UTC"}
    monkeypatch.setattr(Repository, "of", lambda _config, name: Repository(str(tmp_path / name), environment, False))
    monkeypatch.setattr(unlisted, "list_repositories", lambda _config: ["vms/lost", "vms/job_0"])
    repository, zone = Repository.of(CONFIG, "vms/job_0"), Oned(tmp_path)
    repository.identify(create=True)
    before, after = SINCE - 50, SINCE + 50
    # Each VM's creation by its backup and by the zone, and the time of its backup.
    vms = {
        "purged": (before, 0, before),
        "listed": (before, before, after),
        "unsaved": (before, before, before),
        "newer": (after, 0, after),
        "reissued": (after, after + 9, after),
        "created since the restore": (after, after, after),
    }
    (tmp_path / "disk.0.0").touch()
    for oid, (created, known, saved) in enumerate(vms.values()):
        (tmp_path / "vm.xml").write_bytes(base64.b64encode(ET.tostring(record_of(oid=oid, created=created))))
        options = [f"--tag=one-{oid}", time.strftime("--time=%Y-%m-%d %H:%M:%S", time.gmtime(saved))]
        run(repository.command("backup", *options, str(tmp_path / "disk.0.0"), str(tmp_path / "vm.xml")))
        zone.vm_pool[oid] = record_of(oid=oid, created=known)
    search = unlisted.Search(CONFIG, zone, SINCE, {2})
    found = {list(vms)[Vm.parse(record).id]: backup.directory for record, backup in search.execute()}
    assert found == dict.fromkeys(("unsaved", "newer", "reissued"), "vms/job_0")
    assert [error.partition(":")[0] for error in search.errors] == ["vms/lost"]
