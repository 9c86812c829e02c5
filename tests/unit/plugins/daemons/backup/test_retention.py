"""Expiry, pruning and verification, with the real restic and a zone in memory."""

import os
import shutil
import subprocess
import time
import xml.etree.ElementTree as ET
from dataclasses import replace
from unittest.mock import Mock

import pytest
from ansible_collections.nebula.ha.plugins.daemons.backup import locks, repair, retention, upkeep, verification
from ansible_collections.nebula.ha.plugins.daemons.backup.config import Config
from ansible_collections.nebula.ha.plugins.daemons.backup.restic import CONTROL_PLANE, Repository
from ansible_collections.nebula.ha.plugins.daemons.backup.state import STATE_ATTRIBUTE, State
from ansible_collections.nebula.ha.plugins.daemons.backup.upkeep import Check, Pruning
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud import system, transfer
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.model import LOCKED, READY, Disk, Image, Point, Vm
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.system import CloudError, run
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.zone import wait_for

from tests.support import debian_13

from . import empty_repository
from .samples import DAY

CONFIG, JOB, ID = Config("one1", {}), "vms/job_1", "abcd1234"
pytestmark = pytest.mark.skipif(not shutil.which("restic"), reason="needs restic")


class Site:
    """A zone with VM 1, and its repositories in a directory."""

    def __init__(self, root):
        self.root, self.stored, self.backups = root, {}, []
        self.guests = [Vm(1, "web", 3, 3, disks=(Disk(1, True, False),), node="node1")]
        for name in (CONTROL_PLANE, JOB):
            empty_repository.create(root / name, "test")

    def open(self, _config=CONFIG, directory=CONTROL_PLANE):
        environment = {"RESTIC_PASSWORD": "test", "RESTIC_CACHE_DIR": str(self.root / "cache")}
        return Repository(str(self.root / directory), environment, as_oneadmin=False)

    @property
    def job(self):
        return self.open(directory=JOB)

    def attributes(self):
        return dict(self.stored)

    def set_attributes(self, attributes):
        self.stored.update(attributes)

    def datastores(self):
        return {100: ET.fromstring(f"<DATASTORE><NAME>backup-{ID}</NAME></DATASTORE>")}

    def images(self):
        return list(self.backups)

    def vms(self):
        return self.guests

    def vm_records(self):
        return []

    def vm(self, vm):
        return self.guests[0]

    def pool(self, _kind):
        return [ET.fromstring(f"<J><ID>{job}</ID><UID>0</UID><NAME>nebula-ha-{job}</NAME></J>") for job in (0, 1)]

    def change(self, image, **changes):
        self.backups = [replace(one, **changes) if one.id == image else one for one in self.backups]

    def set_retention(self, image, value):
        self.change(image, retention=value, locked_by=None)

    def call(self, method, image, level, _test):
        assert (method, level) == ("one.image.lock", 2)
        self.change(image, locked_by=0)

    def delete_image(self, image):
        retention.forget(self.job, [image.source])
        self.backups.remove(image)

    def back_up(self, days_ago, data=None, tags="one-1"):
        """Back up VM 1, and return the largest new pack file."""
        before, at = self.packs(), int(time.time()) - days_ago * DAY
        (self.root / "disk").write_bytes(data or os.urandom(100_000))
        output = run(self.job.command("backup", "--json", "--force", f"--tag={tags}", str(self.root / "disk"))).decode()
        snapshot = output.partition('"snapshot_id":"')[2][:8]
        self.backups.append(Image(at, "", READY, 100, snapshot, at, vm=1, points=(Point(at, -1, snapshot),), job=1))
        return max(self.packs() - before, key=lambda path: path.stat().st_size)

    def packs(self):
        return set((self.root / JOB).glob("data/*/*"))

    def clean_up(self, config=CONFIG, **options):
        return retention.clean_up(config, self, self.open(), ID, **options)

    def make_prune_due(self, days_ago=0):
        due = int(time.time()) - days_ago * DAY
        self.stored[upkeep.PRUNING_ATTRIBUTE] = upkeep.serialize({JOB: Pruning(due, 14 * DAY)}, ID)

    def verify(self):
        verification.verify(CONFIG, self, JOB, upkeep.read_checks(self.stored).get(JOB, Check(0, 0)))
        return upkeep.read_checks(self.stored)[JOB]


@pytest.fixture
def site(tmp_path, monkeypatch):
    site = Site(tmp_path)
    monkeypatch.setattr(Repository, "of", site.open)
    return site


def corrupt(pack):
    data = pack.read_bytes()
    pack.chmod(0o600)
    pack.write_bytes(data[:100] + bytes([data[100] ^ 1]) + data[101:])
    return data


def test_expired_backup_is_deleted_at_once_and_its_data_with_the_daily_prune(site):
    old, new = site.back_up(20), site.back_up(1)
    assert (site.clean_up(), len(site.backups), old.exists()) == ([], 1, True)
    site.make_prune_due()
    assert (site.clean_up(), old.exists(), new.exists()) == ([], False, True)
    assert upkeep.parse(site.stored[upkeep.PRUNING_ATTRIBUTE], ID, Pruning)[JOB].due > time.time() + DAY / 2


def test_scheduled_backups_are_locked_and_only_they_expire(site):
    for days_ago in (400, 300, 200, 60, 1):
        site.back_up(days_ago)
    own, pinned, _expired, monthly, last = (image.id for image in site.backups)
    site.change(own, job=-1)
    empty_repository.create(site.root / "vms/1", "test")
    site.change(pinned, locked_by=5)
    site.backups.append(replace(site.backups[-1], id=7, points=(Point(last, -1, "not-of-the-job"),)))
    assert site.clean_up(replace(CONFIG, keep_months=3)) == []
    assert {image.id: (image.retention, image.locked_by) for image in site.backups} == {
        own: ("", None),
        pinned: ("FOREVER", 0),
        monthly: ("YES", 0),
        last: ("YES", 0),
        7: ("", None),
    }


def test_unreadable_repository_stops_neither_protection_nor_expiry_in_the_others(site):
    for days_ago in (30, 20):
        site.back_up(days_ago)
    old, last = site.backups
    lost = [replace(old, id=1, job=0), replace(last, id=2, job=0, points=(Point(int(time.time()), -1, "lost"),))]
    site.backups[:0] = lost
    (error,) = site.clean_up()
    assert "vms/job_0" in error
    assert site.backups == [*lost, replace(last, retention="YES", locked_by=0)]


def test_prune_rewrites_data_only_beyond_the_tolerance_and_within_the_budget(site, monkeypatch):
    kept, dropped = site.root / "kept", site.root / "dropped"
    kept.write_bytes(os.urandom(900_000))
    dropped.write_bytes(os.urandom(100_000))
    run(site.job.command("backup", str(kept), str(dropped)))
    (first,), pack = site.job.snapshots(), max(site.packs(), key=os.path.getsize)
    run(site.job.command("backup", str(kept)))
    retention.forget(site.job, [first.id])
    assert (retention.prune(site.job, 0, urgent=False), pack.exists()) == (True, True)
    monkeypatch.setattr(upkeep, "UNUSED_PERCENT", 5)
    monkeypatch.setattr(upkeep, "BUDGET", 100_000)
    assert (retention.prune(site.job, 0, urgent=False), pack.exists()) == (False, True)
    assert (retention.prune(site.job, 0, urgent=False, has_time=lambda: True), pack.exists()) == (True, False)


def test_running_prune_ends_for_an_owners_backup_and_the_next_run_completes_it(site, monkeypatch):
    old, _new = site.back_up(20), site.back_up(1)
    site.make_prune_due()
    held, busy = site.root / JOB / "locks", [replace(site.guests[0], lcm_state=69)]
    with monkeypatch.context() as patch:
        patch.setattr(upkeep, "WATCH_S", 0)
        patch.setattr(transfer, "SAMPLE_S", 0.01)
        patch.setattr(site, "vms", lambda: busy if any(held.glob("?" * 64)) else site.guests)
        # The limit keeps restic reading for some seconds after it has taken its lock.
        patch.setattr(Config, "bandwidth_kib", 1)
        assert (site.clean_up(), old.exists(), list(held.iterdir())) == ([], True, [])
    site.back_up(0)
    assert (site.clean_up(), old.exists(), site.verify().count) == ([], False, 1)


def test_request_postpones_a_prune_until_that_is_days_behind(site):
    old, _new = site.back_up(20), site.back_up(1)
    for days, stays in ((2, True), (3, False)):
        site.make_prune_due(days)
        assert (site.clean_up(is_requested=lambda: True), old.exists()) == ([], stays)


def test_vm_without_a_backup_postpones_no_prune(site):
    old, _new = site.back_up(20), site.back_up(1)
    site.guests.append(replace(site.guests[0], id=2))
    site.make_prune_due()
    assert (site.clean_up(), old.exists()) == ([], False)


def test_lowered_retention_frees_space_at_once(site):
    old, _new = site.back_up(10), site.back_up(1)
    assert (site.clean_up(), old.exists()) == ([], True)
    assert (site.clean_up(replace(CONFIG, keep_days=7)), old.exists()) == ([], False)


def test_snapshot_that_an_owner_has_deleted_is_forgotten_unless_oned_may_yet_list_it(site):
    for days_ago in (3, 2, 1):
        site.back_up(days_ago, tags="one-1" if days_ago == 1 else "one-1,unscheduled")
    kept, _deleted, interrupted = site.backups
    (idle,), restored = site.guests, State(since=int(time.time()) + 1)
    for vm, image, state, left in (
        (replace(idle, lcm_state=69), kept, State(), 3),
        (idle, replace(kept, state=LOCKED), State(), 3),
        (idle, kept, restored, 3),
        (idle, kept, State(), 2),
    ):
        site.guests, site.backups, site.stored[STATE_ATTRIBUTE] = [vm], [image], state.serialize()
        assert (site.clean_up(), len(site.job.snapshots())) == ([], left)
    assert {one.id for one in site.job.snapshots()} == {kept.source, interrupted.source}


def test_nothing_is_deleted_while_a_reader_holds_a_lock(site):
    old, _new = site.back_up(20), site.back_up(1)
    site.make_prune_due()
    command = site.job.command("dump", site.backups[0].source, str(site.root / "disk"))
    # The file exceeds the pipe's buffer, so restic keeps its lock until the pipe is read.
    environment = {"PATH": os.environ["PATH"], **command.environment}
    with subprocess.Popen(command.arguments, env=environment, stdout=subprocess.PIPE) as reader:
        wait_for(lambda: os.read(reader.stdout.fileno(), 1), "the dump", 60)
        assert (site.clean_up(), len(site.backups), old.exists()) == ([], 2, True)
        with pytest.raises(CloudError) as caught:
            retention.prune(site.job, 0, urgent=False)
        assert locks.is_locked(caught.value)
        reader.communicate()
    assert reader.returncode == 0


def test_restore_waits_until_a_prune_has_released_its_lock(site, monkeypatch):
    locked = CloudError("restic cat failed: repository is already locked exclusively by PID 7 on one2")
    attempts = Mock(side_effect=[locked, locked, b"{}"])
    monkeypatch.setattr(locks, "run", attempts)
    monkeypatch.setattr(locks, "RETRY_S", 0)
    locks.await_prune(site.job)
    assert attempts.call_count == 3


def test_flipped_bit_is_found_and_suspends_expiry_until_a_check_passes(site):
    site.back_up(20)
    pack = site.back_up(1)
    site.make_prune_due()
    intact = corrupt(pack)
    assert site.verify().damaged
    assert (site.clean_up(), len(site.backups)) == ([], 2)
    pack.write_bytes(intact)
    check = site.verify()
    assert (check.damaged, check.count) == (0, 1)


def test_new_repository_is_verified_after_an_hour_within_the_window(site):
    site.make_prune_due()
    now = time.time()
    closed = replace(CONFIG, window="-".join(time.strftime("%H:%M", time.localtime(now + h * 3600)) for h in (6, 8)))
    counts = []
    for config, later in ((CONFIG, 0), (CONFIG, 60), (closed, 3601), (CONFIG, 3601), (CONFIG, 7200)):
        verification.verify_next(config, site, now + later)
        counts.append(upkeep.read_checks(site.stored)[JOB].count)
    assert counts == [0, 0, 0, 1, 1]


def test_unreachable_repository_is_neither_damaged_nor_verified(site):
    site.make_prune_due()
    shutil.rmtree(site.root / JOB)
    check = site.verify()
    assert (check.damaged, check.passed, check.count) == (0, 0, 0)


@pytest.mark.parametrize("still_exists", [True, False])
@pytest.mark.parametrize("damage", [corrupt, os.unlink])
def test_repair_completes_a_backup_whose_data_still_exists_and_deletes_the_others(
    site, monkeypatch, still_exists, damage
):
    # restic 0.18, like OpenNebula's. It also verifies here, because 0.14 keeps retrying a missing file in each check.
    programs = debian_13.unpack("restic") / "usr/bin"
    monkeypatch.setattr(repair, "RESTIC", str(programs / "restic"))
    monkeypatch.setattr(system, "PATH", f"{programs}:{system.PATH}")
    data = os.urandom(100_000)
    damage(site.back_up(2, data))
    site.make_prune_due()
    assert site.verify().damaged
    lines = []
    with pytest.raises(CloudError, match="repair --delete"):
        lines.extend(repair.repair(CONFIG, site, delete=False))
    assert lines == [f"Incomplete: the backup {site.backups[0].id} of VM web (1)"]
    site.back_up(1, data if still_exists else None)
    assert list(repair.repair(CONFIG, site, delete=True))[-1] == f"{JOB} is repaired."
    assert (len(site.backups), site.verify().damaged) == (2 if still_exists else 1, 0)
