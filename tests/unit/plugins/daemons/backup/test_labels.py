"""Where a backup goes and how it is dated, in the program and in minimal drivers with OpenNebula's interface."""

import os
import random
import shutil
import subprocess
import xml.etree.ElementTree as ET
from dataclasses import replace
from unittest.mock import Mock

import pytest
from ansible_collections.nebula.ha.plugins.daemons.backup import driver, status, upkeep, vm_plan
from ansible_collections.nebula.ha.plugins.daemons.backup.config import Config
from ansible_collections.nebula.ha.plugins.daemons.backup.state import STATE_ATTRIBUTE
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.model import Image, Point, Vm

from . import documents
from .samples import DAY, DONE, NOW, SUPPORT
from .test_drivers import FILES, ruby

OWN = "<DATASTORE><FREE_MB>1000</FREE_MB><TEMPLATE><NEBULA_HA_PRUNES>YES</NEBULA_HA_PRUNES></TEMPLATE></DATASTORE>"
JOBS = {0: "nebula-ha-full-none", 1: "nebula-ha-full-agent", 2: "nebula-ha-vm-7"}
VM, LARGE = Vm.parse(documents.vm(7)), vm_plan.LARGE_MB


def describe(label="", job=None, retained="", oid=1):
    values = {"BACKUP_JOB_ID": job, "NEBULA_HA_RETAINED": retained or None}
    template = "".join(f"<{key}>{value}</{key}>" for key, value in values.items() if value is not None)
    return (
        f"<IMAGE><ID>{oid}</ID><TYPE>6</TYPE><STATE>1</STATE><REGTIME>{NOW}</REGTIME><SOURCE>0a1b2c3d{label}</SOURCE>"
        f"<DATASTORE_ID>100</DATASTORE_ID><VMS><ID>7</ID></VMS><TEMPLATE>{template}</TEMPLATE></IMAGE>"
    )


def image(*values, **named):
    return Image.parse(ET.fromstring(describe(*values, **named)))


NIGHTLY = image(job=0, retained="YES")
CROWD = [replace(NIGHTLY, id=vm, vm=vm) for vm in range(100, 200)]
CASES = {
    "owner after an earlier release's night": ([NIGHTLY], -1, {}, "_t10_r0 unscheduled"),
    "new FS_FREEZE": ([NIGHTLY], 1, {}, "_t10_j1_r0 scheduled"),
    "grown": ([image("_t5_j1_r0")], 2, {"size": LARGE}, "_t10_j2_r0 scheduled"),
    "first night after the owner": ([image("_t5")], 0, {}, "_t10_j0 scheduled"),
    "first of a small VM": ([replace(NIGHTLY, vm=8), replace(NIGHTLY, datastore=9)], 1, {}, "_t10_j1_r1 scheduled"),
    "first of a large VM": ([], 0, {"size": LARGE}, "_t10_j0 scheduled"),
    "first in its own job": ([], 2, {"size": LARGE}, "_t10_j2_r2 scheduled"),
    "owner's earlier chain": ([NIGHTLY, image(oid=2)], -1, {"chain": 2}, "_t10 unscheduled"),
    "night after that chain": ([NIGHTLY, image("_t5", oid=2)], 0, {}, "_t10_j0_r0 scheduled"),
    "edited job": ([image(job=99)], 0, {}, "_t10_j0_r0 scheduled"),
    "job's repository is full": (CROWD[:32], 0, {}, "_t10_j0_r1000000 scheduled"),
    "its day to leave a crowd": ([NIGHTLY, *CROWD], 0, {"day": 7}, "_t10_j0_r1000000 scheduled"),
    "another day in a crowd": ([NIGHTLY, *CROWD], 0, {}, "_t10_j0_r0 scheduled"),
    "owner in a crowd": ([NIGHTLY, *CROWD], -1, {"day": 7}, "_t10_r0 unscheduled"),
    "other datastore": ([NIGHTLY], -1, {"target": 101}, ""),
}


@pytest.mark.parametrize(("images", "job", "given", "expected"), CASES.values(), ids=CASES)
def test_backup_goes_to_the_repository_with_the_vms_data(monkeypatch, images, job, given, expected):
    record = documents.vm(7)
    record.find("TEMPLATE/DISK/SIZE").text = str(given.get("size", 100))
    config = ET.SubElement(ET.SubElement(record, "BACKUPS"), "BACKUP_CONFIG")
    ET.SubElement(config, "LAST_DATASTORE_ID").text = str(given.get("target", 100))
    ET.SubElement(config, "INCREMENTAL_BACKUP_ID").text = str(given.get("chain", -1))
    zone = Mock(record=lambda _vm: record, images=lambda: images, datastores=lambda: {100: ET.fromstring(OWN)})
    zone.pool.return_value = [ET.fromstring(f"<J><ID>{n}</ID><UID>0</UID><NAME>{JOBS[n]}</NAME></J>") for n in JOBS]
    errors = map(driver.CloudError, ("already locked", "already locked", "no repository yet"))
    monkeypatch.setattr(driver.locks, "run", Mock(side_effect=errors))
    monkeypatch.setattr(driver.locks, "RETRY_S", 0)
    monkeypatch.setattr(driver, "time", Mock(time=lambda: given.get("day", 0) * DAY))
    monkeypatch.setattr(driver.Repository, "unlock", unlock := Mock())
    assert driver.place(Config("one1", {}, repository="sftp:me@nas:/srv"), zone, 7, job) == expected
    assert unlock.call_count == (2 if expected else 0)


def test_label_survives_oned_and_overrules_the_editable_job():
    rng = random.Random(0)
    for _ in range(100):
        since, job, repository = rng.randrange(NOW), rng.randint(-1, 11), rng.randint(-1, 11)
        found = image(vm_plan.format_label(replace(VM, since=since), job, repository), job=99)
        assert (found.job, found.repository) == (job, repository)
        assert found.points == (Point(since + 1, -1, "0a1b2c3d", NOW - since - 1),)


def test_backup_ages_from_its_data_and_counts_for_the_round_in_which_it_ended():
    slow = image(f"_t{NOW - 3 * DAY}_j0_r0")
    (late,) = status.summarize({STATE_ATTRIBUTE: DONE.serialize()}, [VM], [slow], SUPPORT, ["02:00"], NOW)["without"]
    assert (late["saved"], late["overdue"]) == (NOW - 3 * DAY, True)
    assert vm_plan.find_expired([slow, image(oid=2)], {}, 2, NOW) == [slow]
    assert vm_plan.find_latest([slow], NOW) == {7: NOW}


DRIVER = """
    class Restic
        def initialize(action, options)
            @doc, @prefix = REXML::Document.new(action).root, 'DATASTORE/'
            @repo_id = options[:repo_id] || @doc.text('//BACKUP_JOB_ID')&.then {|job| "job_#{job}" } || 7
            print "vms/#{@repo_id}"
        end
        def restic(command, options) = print(' ', [command, *options].join(' ').strip)
        def remove_snapshots = restic('forget it', 'prune' => nil)
        def safe_get(path, default) = @doc.text(path) || default
    end
    require 'nebula_restic_label'
    require 'nebula_restic_prune'
"""


@pytest.mark.parametrize(
    ("backup", "datastore", "expected"),
    [
        (describe(job=3), OWN, "vms/job_3 forget it"),
        (describe(job=3), "", "vms/job_3 forget it prune"),
        (describe(), OWN, "vms/7 forget it prune"),
        (describe("_t5", job=3), OWN, "vms/7 forget it prune"),
        (describe("_t5_j3", job=3, retained="NO"), OWN, "vms/7 forget it"),
        (describe("_t5_j3_r0", job=3, retained="NO"), OWN, "vms/job_0 forget it"),
        (describe("_t5_r0"), OWN, "vms/job_0"),
    ],
    ids=range(7),
)
def test_driver_finds_a_deleted_backup_and_leaves_the_services_work_to_it(backup, datastore, expected):
    assert ruby(f"{DRIVER} Restic.new('<A>{backup}{datastore}</A>', {{}}).remove_snapshots") == expected
    assert upkeep.directory_of(Image.parse(ET.fromstring(backup))) == expected.split()[0]


@pytest.mark.parametrize(("name", "locks"), [("vm.xml", False), ("disk.tpm.0", False), ("disk.0.0", True)])
def test_restore_reads_the_record_during_a_prune(name, locks):
    printed = ruby(f"{DRIVER} Restic.allocate.restic(%(dump '0a1b2c3d' '/7/backup/{name}'), {{}})")
    assert ("no-lock" not in printed) == locks


def test_prune_sees_who_needs_which_repository():
    copy = ET.fromstring("<I><STATE>4</STATE><PATH>restic://100/3/0:0a1b2c3d/var/0/7/backup/disk.0.0</PATH></I>")
    disk = Image.parse(copy)
    assert upkeep.list_awaited([VM], [NIGHTLY, replace(disk, state=1), replace(disk, path="/srv/a")]) == set()
    assert upkeep.list_awaited([], [disk, replace(disk, path=disk.path.replace("/3/", "//"))]) == {"vms/job_3", "vms/7"}
    assert upkeep.list_awaited([replace(VM, lcm_state=69)], [NIGHTLY, replace(image(), vm=8)]) == {"vms/job_0"}
    assert upkeep.list_awaited([VM], [replace(NIGHTLY, state=4)]) == {"vms/job_0"}


def test_urls_have_no_labels_and_merged_increments_keep_theirs():
    printed = ruby(f"""{DRIVER}
        class TransferManager::BackupImage
            def initialize = (@bj_id, @increments = '5', {{ 0 => 'aa', 1 => 'bb_t1_r3', 2 => 'cc_t2_r3' }})
            def url = [@bj_id, *@increments.values].join('/')
            def chain_keep_last(merged) = "1:#{{merged}},2:#{{@increments[2]}}"
        end
        TransferManager::BackupImage.new.then {{|image| puts image.url, image.chain_keep_last('dd') }}
    """)
    assert printed.split() == ["3/aa/bb/cc", "1:dd_t1_r3,2:cc_t2_r3"]


@pytest.mark.parametrize(
    ("program", "expected"),
    [
        ("echo _t9_r0 unscheduled", "0a1b2c3d_t9_r0 job=0 backup it tag one-7 unscheduled retry-lock 3h"),
        ("echo _t9_j5 scheduled", "0a1b2c3d_t9_j5 job=- backup it tag one-7 retry-lock 3h"),
        ("echo", "0a1b2c3d job=5 backup it tag one-7"),
        ("exit 2", "0a1b2c3d job=5 backup it tag one-7"),
        ("exit 1", ""),
    ],
)
def test_driver_uploads_where_the_program_says_and_reports_the_label(tmp_path, program, expected):
    (tmp_path / "sudo").write_text(f'#!/bin/sh\n[ "$5 $6 $7" = "place 7 5" ] && {program}')
    (tmp_path / "sudo").chmod(0o755)
    script = f"""{DRIVER}
        $PROGRAM_NAME = 'remotes/datastore/restic/backup'
        def File.exist?(_path) = true
        require '{FILES}/nebula_owner_backup'
        STDOUT.puts "0a1b2c3d job=#{{ARGV[3]}}"
        Restic.allocate.restic('backup it', 'tag' => 'one-7')
    """
    command = [shutil.which("ruby"), "-I", FILES, "-e", script, "node:/7", "0", "uuid", "5", "7", "100"]
    done = subprocess.run(
        command, env={**os.environ, "PATH": str(tmp_path)}, capture_output=True, text=True, check=False
    )
    assert (done.stdout.split(), done.stderr) == (expected.split(), "")
