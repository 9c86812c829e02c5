"""The backup status for the health report."""

import xml.etree.ElementTree as ET
from dataclasses import replace
from types import SimpleNamespace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.backup import report, status, upkeep
from ansible_collections.nebula.ha.plugins.daemons.backup.config import Config
from ansible_collections.nebula.ha.plugins.daemons.backup.state import STATE_ATTRIBUTE
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.model import Image, Vm

from .documents import FILE, RBD, backup, vm
from .samples import DAY, DONE, HOUR, NOW, SUPPORT


def test_backup_status_lists_vms_without_a_recent_backup():
    vms = [*map(Vm.parse, (vm(1), vm(2), vm(3, state=(9, 0)), vm(4, disks=[RBD, FILE])))]
    vms.append(replace(Vm.parse(vm(5)), created=NOW - HOUR))
    images = map(Image.parse, (backup(1, 1, NOW - 9 * DAY, NOW - DAY), backup(2, 2, NOW - 3 * DAY), backup(3, 3, 10)))
    found = status.summarize({STATE_ATTRIBUTE: DONE.serialize()}, vms, images, SUPPORT, ["02:00"], NOW)
    assert [(one["id"], one["overdue"]) for one in found["without"]] == [(2, True), (4, True), (5, False)]
    assert not found["overdue"]
    assert status.summarize({STATE_ATTRIBUTE: DONE.serialize()}, [], [], SUPPORT, ["02:00"], NOW + 2 * DAY)["overdue"]


@pytest.mark.parametrize("state", [4, 5, 9], ids=["stopped", "suspended", "undeployed"])
def test_vm_that_ran_after_its_last_backup_does_not_count_as_backed_up(state):
    vms, images = [replace(Vm.parse(vm(1)), state=state, stopped=NOW)], [Image.parse(backup(1, 1, NOW - 60))]
    for now, overdue in ((NOW, False), (NOW + 3 * DAY, True)):
        (found,) = status.summarize({STATE_ATTRIBUTE: DONE.serialize()}, vms, images, SUPPORT, ["02:00"], now)[
            "without"
        ]
        assert found["overdue"] == overdue


RUN = status.RunProgress(NOW - 5 * DAY, "saving VM vm2 (2)")


@pytest.mark.parametrize(
    ("changes", "days", "options", "expected"),
    [
        ({}, 3, {"progress": RUN}, "late"),
        ({}, None, {}, "late"),
        ({}, None, {"progress": RUN}, "waiting"),
        ({}, None, {"progress": RUN, "error": "The backup of VM vm1 (1) failed: see its log"}, "late"),
        ({}, None, {"progress": RUN, "error": "VM vm11 (11) was not backed up: no space"}, "waiting"),
        ({"has_filesystem": True}, None, {"progress": RUN}, "late"),
        ({"since": NOW - HOUR}, 30, {}, "waiting"),
        ({"since": NOW - HOUR}, 30, {"error": "The backup server lacks jq"}, "late"),
        ({"state": 9, "stopped": NOW - 6 * DAY}, 5, {}, "current"),
        ({"state": 9, "stopped": NOW - DAY}, 5, {}, "waiting"),
        ({"state": 9, "stopped": NOW - DAY, "driver": "local"}, 5, {}, "late"),
        ({"job": 4}, 5, {"other_jobs": {4}}, "waiting"),
        ({"wanted": False}, None, {}, "current"),
    ],
)
def test_vm_is_late_only_if_it_has_had_its_turn(changes, days, options, expected):
    images = [Image.parse(backup(1, 1, NOW - days * DAY))] if days else []
    vms = [replace(Vm.parse(vm(1)), **changes)]
    options = dict(options)
    attributes = {STATE_ATTRIBUTE: replace(DONE, vms_error=options.pop("error", "")).serialize()}
    found = status.summarize(attributes, vms, images, SUPPORT, ["02:00"], NOW, **options)["without"]
    states = ["waiting" if one["waiting"] else "late" for one in found if one["overdue"]]
    assert (states or ["current"]) == [expected]


def test_status_reports_damage_lack_of_space_and_backups_in_an_earlier_repository():
    datastores = {
        1: "<NAME>images</NAME><TYPE>0</TYPE><DS_MAD>ceph</DS_MAD><TOTAL_MB>99</TOTAL_MB><FREE_MB>9</FREE_MB>",
        100: "<NAME>backup-0000aaaa</NAME>",
        101: "<NAME>backup-0000bbbb</NAME>",
    }
    member = vm(1)
    member.append(ET.fromstring("<BACKUPS><BACKUP_CONFIG><BACKUP_JOB_ID>0</BACKUP_JOB_ID></BACKUP_CONFIG></BACKUPS>"))
    zone = SimpleNamespace(
        pool=lambda _kind: [ET.fromstring("<JOB><ID>0</ID><UID>0</UID><NAME>nebula-ha-full-none</NAME></JOB>")],
        datastores=lambda: {oid: ET.fromstring(f"<DATASTORE>{text}</DATASTORE>") for oid, text in datastores.items()},
        vm_records=lambda: [member, vm(2)],
        images=lambda: [replace(Image.parse(backup(n, n, NOW, datastore=99 + n)), size_mb=50) for n in (1, 2)],
    )
    checks = {"control-plane": upkeep.Check(0, NOW - 8 * DAY), "vms/job_0": upkeep.Check(0, NOW, 1, NOW)}
    attributes = {
        STATE_ATTRIBUTE: DONE.serialize(),
        upkeep.PRUNING_ATTRIBUTE: upkeep.serialize(dict.fromkeys(checks, upkeep.Pruning(0, 0)), "0000bbbb"),
        upkeep.VERIFICATION_ATTRIBUTE: upkeep.serialize(checks, "0000bbbb"),
    }
    found = report.collect(Config("one1", {}), zone, attributes, NOW)
    assert found["unpruned"] == sorted(checks)
    assert (found["damaged"], found["unverified"]) == (["vms/job_0"], ["control-plane"])
    assert [(one["id"], one["waiting"]) for one in found["without"]] == [(1, False)]
    assert [(one["id"], "needs 50 MiB" in one["reason"]) for one in found["unrestorable"]] == [(2, True)]
