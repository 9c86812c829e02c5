# SPDX-License-Identifier: Apache-2.0
"""An import completes, continues after a kill, or leaves nothing behind. Images are real files."""

import gzip
import re
import subprocess
import xml.etree.ElementTree as ET

import pytest
from ansible_collections.nebula.ha.plugins.daemons.backup.restore.vm_template import set_text
from ansible_collections.nebula.ha.plugins.daemons.lib import workspace
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud import writer
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.model import DONE, READY, USED_PERSISTENT
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.system import CloudError
from ansible_collections.nebula.ha.plugins.daemons.vm_import import disks, run, unpack
from ansible_collections.nebula.ha.plugins.daemons.vm_import.model import Request
from ansible_collections.nebula.ha.plugins.daemons.vm_import.source import open_source
from ansible_collections.nebula.ha.plugins.module_utils._api.client import CallError
from ansible_collections.nebula.ha.plugins.module_utils._api.model import Failure, FailureKind
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.import_mark import MARK

from tests.unit.plugins.daemons.backup.restore.oned import CONFIG, Oned, element

CLUSTERS = ET.fromstring("<CLUSTERS><ID>0</ID></CLUSTERS>")
USER = "<USER><ID>5</ID><GID>1</GID><NAME>alice</NAME><GROUPS><ID>1</ID></GROUPS></USER>"


def to_xml(text):
    template = ET.Element("TEMPLATE")
    for name, value in (line.split(" = ", 1) for line in text.splitlines()):
        template.append(element(name, **dict(re.findall(r'(\w+) = "(.*?)"', value))))
        template[-1].text = value.strip('"') if value.startswith('"') else ""
    return template


class Cloud(Oned):
    """`faults` has an exception by method and argument, which is raised once, after the call has been applied."""

    def __init__(self, directory):
        super().__init__(directory)
        self.network = element("VNET", ID=7, UID=0, NAME="vmbr0", AR_POOL="")
        self.vm_pool[0] = element("VM", ID=0, STATE=DONE)
        self.faults = {}
        self.node = element("HOST", CLUSTER_ID=0, STATE=2, VM_MAD="kvm")
        self.node.append(element("HOST_SHARE", MAX_MEM=2**20, MAX_CPU=100, MEM_USAGE=0, CPU_USAGE=0))
        self.network.append(CLUSTERS)
        self.stores[1].append(CLUSTERS)

    def call(self, method, *arguments):
        result = super().call(method, *arguments)
        for pattern in [one for one in self.faults if re.search(one, f"{method} {arguments}")]:
            raise self.faults.pop(pattern)
        return result

    def pool(self, kind):
        return [self.network] if kind == "vn" else super().pool(kind)

    def system_version(self):
        return "7.4.0"

    def userpool_info(self):
        return f"<USER_POOL>{USER}</USER_POOL>"

    def hostpool_info(self):
        return f"<HOST_POOL>{ET.tostring(self.node, encoding='unicode')}</HOST_POOL>"

    def user_info(self, _oid):
        return USER

    def group_info(self, oid):
        return element("GROUP", ID=oid)

    def vn_info(self, _oid):
        return self.network

    def vn_add_ar(self, _oid, text):
        (addresses,) = to_xml(text)
        set_text(addresses, "MAC_END", addresses.findtext("MAC"))
        self.network.find("AR_POOL").append(addresses)

    def vn_rm_ar(self, *_ids):
        self.network.find("AR_POOL").clear()

    def image_allocate(self, template, *arguments):
        oid = super().image_allocate(template, *arguments)
        self.image_pool[oid].find("TEMPLATE").append(to_xml(template).find(MARK))
        return oid

    def image_delete(self, oid, force):
        assert self.image_pool[oid].findtext("STATE") != str(USED_PERSISTENT)
        super().image_delete(oid, force)

    def vm_allocate(self, text, hold):
        return super().vm_allocate(ET.tostring(to_xml(text)), hold)

    def vm_update(self, oid, text, _merge):
        set_text(self.vm_pool[oid].find("USER_TEMPLATE"), MARK, to_xml(text).findtext(MARK))

    def vm_action(self, action, oid):
        set_text(self.vm_pool[oid], "STATE", 3 if action == "release" else DONE)
        set_text(self.vm_pool[oid], "LCM_STATE", 3)
        for image in self.image_pool.values() if action != "release" else ():
            set_text(image, "STATE", READY)

    def run(self, dry=False, start=True):
        request = Request(str(self.directory / "100.conf"), owner="alice", start=start, scratch_dir=str(self.directory))
        job = run.VmImport(CONFIG, request, open_source(request), lambda _line: None)
        return list(job.preview() if dry else job.execute())

    def assert_imported(self):
        (vm,), (image,) = self.vm_records(), self.image_pool.values()
        assert (vm.findtext("UID"), vm.findtext("STATE"), image.findtext("UID")) == ("5", "3", "5")
        assert len(self.network.find("AR_POOL")) == 1 and not "".join(image.find("TEMPLATE").itertext())
        subprocess.run(["qemu-img", "compare", "-q", image.findtext("SOURCE"), self.directory / "disk"], check=True)


@pytest.fixture
def cloud(tmp_path, monkeypatch):
    (tmp_path / "100.conf").write_text("name: db1\nscsi0: local:disk\nnet0: virtio=BC:24:11:00:00:01,bridge=vmbr0\n")
    (tmp_path / "disk").write_bytes(b"a" * 2**19 + b"b" * 2**19)
    zone = Cloud(tmp_path)
    monkeypatch.setattr(run.Zone, "of_leader", lambda *_arguments: zone)
    monkeypatch.setattr(run, "PAUSE_S", 0)
    monkeypatch.setattr(writer, "LOCKS", str(tmp_path))
    monkeypatch.setattr("ansible_collections.nebula.ha.plugins.daemons.lib.cloud.system.SERVICE_USER", "root")
    return zone


def test_import_gives_the_owner_a_running_vm_and_repeating_it_changes_nothing(cloud):
    assert cloud.run(dry=True)[0] == "VM db1 would be imported."
    assert not cloud.image_pool
    assert cloud.run()[0] == "VM db1 (1) was imported."
    assert cloud.run()[0].startswith("Nothing to do")
    cloud.assert_imported()


def test_gzipped_disk_is_unpacked_only_while_it_is_imported(cloud, tmp_path, monkeypatch):
    monkeypatch.setattr(unpack, "measure", lambda _path: workspace.Space(2**40, 0))
    (tmp_path / "disk.gz").write_bytes(gzip.compress((tmp_path / "disk").read_bytes()))
    (tmp_path / "100.conf").write_text((tmp_path / "100.conf").read_text().replace("local:disk", "local:disk.gz"))
    (abandoned := tmp_path / f"{unpack.PREFIX}killed").write_text("data")
    assert "known once it is unpacked" in " ".join(cloud.run(dry=True))
    assert list(tmp_path.glob(f"{unpack.PREFIX}*")) == [abandoned]
    cloud.run()
    cloud.assert_imported()
    assert not list(tmp_path.glob(f"{unpack.PREFIX}*"))
    assert cloud.run()[0].startswith("Nothing to do")


@pytest.mark.parametrize("point", ["image.allocate", "add_ar", "image.chown", "vm.update.*starting"])
def test_killed_import_is_completed_by_the_next_run(cloud, point):
    cloud.faults[point] = SystemExit()
    with pytest.raises(SystemExit):
        cloud.run()
    cloud.run()
    cloud.assert_imported()


def test_killed_copy_continues_behind_its_last_batch(cloud, monkeypatch):
    monkeypatch.setattr(disks, "BATCH", 2**19)
    cloud.faults["copying 524288"] = SystemExit()
    with pytest.raises(SystemExit):
        cloud.run()
    cloud.faults["copying 0 "] = AssertionError("The copy began again")
    cloud.run()
    cloud.assert_imported()


def test_lost_response_to_the_allocation_creates_no_second_vm(cloud):
    cloud.faults["vm.allocate"] = CallError("one1", "one.vm.allocate", Failure(FailureKind.TIMEOUT, "timeout"))
    cloud.run()
    cloud.assert_imported()


def test_import_that_fails_at_its_last_step_leaves_nothing_behind(cloud):
    cloud.faults["vm.chown"] = CallError("one1", "one.vm.chown", Failure(FailureKind.ERROR, "refused"))
    with pytest.raises(CloudError, match=r"Nothing was imported.*refused"):
        cloud.run()
    assert (cloud.vm_records(), cloud.image_pool, len(cloud.network.find("AR_POOL"))) == ([], {}, 0)


def test_images_of_an_earlier_state_of_the_source_are_replaced(cloud):
    cloud.faults["copied"] = SystemExit()
    with pytest.raises(SystemExit):
        cloud.run()
    (cloud.directory / "disk").write_bytes(b"c" * 2**21)
    cloud.run()
    cloud.assert_imported()


def test_data_that_does_not_fit_is_refused_before_an_image_is_created(cloud):
    set_text(cloud.stores[1], "FREE_MB", 0)
    with pytest.raises(CloudError, match="does not fit"):
        cloud.run()
    assert cloud.last_image == 49


@pytest.mark.parametrize("dry", [False, True])
@pytest.mark.parametrize(
    ("path", "value", "message"),
    [
        ("HOST_SHARE/MAX_MEM", "1024", "is that large"),
        ("HOST_SHARE/MAX_CPU", "99", "is that large"),
        ("CLUSTER_ID", "100", "is that large"),
        ("HOST_SHARE/MEM_USAGE", str(2**20), "import_vm_start=false"),
        ("STATE", "4", "import_vm_start=false"),
    ],
)
def test_vm_that_no_node_can_run_is_refused_before_an_image_is_created(cloud, path, value, message, dry):
    cloud.node.find(path).text = value
    with pytest.raises(CloudError, match=message):
        cloud.run(dry)
    assert cloud.last_image == 49


def test_full_node_gives_only_a_note_for_a_vm_on_hold(cloud):
    cloud.node.find("HOST_SHARE/CPU_USAGE").text = "1"
    assert "cannot start yet" in " ".join(cloud.run(start=False))


def test_copied_data_is_kept_although_the_node_has_become_full(cloud):
    cloud.faults["copied"] = SystemExit()
    with pytest.raises(SystemExit):
        cloud.run()
    cloud.node.find("HOST_SHARE/CPU_USAGE").text = "1"
    cloud.run()
    cloud.assert_imported()
