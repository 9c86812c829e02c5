"""The snapshots of the VMs 7 and 8 have the same short ID, in a real repository."""

import base64
import hashlib
import json
import os
import shutil
import subprocess
from dataclasses import replace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.backup import catalog, repair, retention, vm_plan
from ansible_collections.nebula.ha.plugins.daemons.backup.restic import Repository, Snapshot, find_snapshot
from ansible_collections.nebula.ha.plugins.daemons.backup.restore.disks import PermanentError
from ansible_collections.nebula.ha.plugins.daemons.backup.restore.vm import Backup, Contents
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud import system
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.model import READY, Image, Point
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.system import run

from tests.support import debian_13

from . import empty_repository
from .samples import DAY, NOW, snapshot
from .test_drivers import FILES

VMS = (7, 8)
pytestmark = pytest.mark.skipif(not shutil.which("restic"), reason="needs restic")


def open_repository(path):
    return Repository(str(path), {"RESTIC_PASSWORD": "test", "RESTIC_CACHE_DIR": f"{path}.cache"}, as_oneadmin=False)


@pytest.fixture(scope="module")
def original(tmp_path_factory):
    root = tmp_path_factory.mktemp("collision")
    key, repository = empty_repository.create(root / "saved", "test"), open_repository(root / "saved")
    documents = []
    for vm in VMS:
        (staging := root / f"{vm}/backup").mkdir(parents=True)
        (staging / "vm.xml").write_bytes(base64.b64encode(b"<VM><ID>%d</ID></VM>" % vm))
        (staging / "disk.0.0").write_text(f"disk of {vm}")
        # VM 7 has the largest pack.
        (staging / "disk.1.0").write_bytes(os.urandom(100_000 if vm == 7 else 1))
        saved = repository.save_files(map(str, staging.iterdir()), [f"one-{vm}", vm_plan.UNSCHEDULED], print)
        documents.append(json.loads(run(repository.command("cat", "snapshot", saved))))
        next(root.glob("saved/snapshots/*")).unlink()
    for sealed in empty_repository.seal_colliding(key, documents):
        (root / "saved/snapshots" / hashlib.sha256(sealed).hexdigest()).write_bytes(sealed)
    return root


@pytest.fixture
def repository(original, tmp_path, monkeypatch):
    """With restic 0.18, like OpenNebula's and Debian 13's."""
    monkeypatch.setattr(system, "PATH", f"{debian_13.unpack('restic')}/usr/bin:{system.PATH}")
    return open_repository(shutil.copytree(original / "saved", tmp_path / "saved"))


@pytest.fixture
def images(repository):
    (short,) = {one.id for one in repository.snapshots()}
    return {vm: Image(vm, "", READY, 100, short, vm=vm, points=(Point(0, -1, short),)) for vm in VMS}


def read_contents(repository, image):
    return Contents(repository, Backup(image, image.points[0]))


def list_vms(repository):
    return [vm for vm in VMS if any(f"one-{vm}" in one.tags for one in repository.snapshots())]


def test_restore_reads_each_vms_own_disk(repository, images):
    for vm, image in images.items():
        (file,) = read_contents(repository, image).files[0]
        assert run(repository.command("dump", *file.split("/", 1))) == b"disk of %d" % vm


def test_deleted_backup_is_forgotten_and_the_other_stays(repository, images):
    retention.forget(repository, vm_plan.find_deleted(repository.snapshots(), [], [images[8]], 0))
    assert list_vms(repository) == [8]
    with pytest.raises(PermanentError, match="no longer complete"):
        read_contents(repository, images[7])


def test_both_orphans_are_forgotten(repository):
    retention.forget(repository, vm_plan.find_orphans(repository.snapshots(), [], 14, 2**40))
    assert list_vms(repository) == []


def test_repair_names_only_the_incomplete_snapshot(repository, tmp_path, monkeypatch):
    monkeypatch.setattr(repair, "RESTIC", f"{debian_13.unpack('restic')}/usr/bin/restic")
    max(tmp_path.glob("saved/data/*/*"), key=lambda pack: pack.stat().st_size).unlink()
    assert [one.may_be_of(7) for one in repair.drop_unreadable(repository, "1/1", 0)] == [True]


DRIVER = """
    require 'open3'
    require 'rexml/document'
    class Restic
        def initialize(action) = @doc = REXML::Document.new(action).root
        def restic(command, options = {}) = ["restic --no-cache #{command}", *options.keys].join(' --')
        def resticenv_sh = 'export RESTIC_PASSWORD=test'
        def [](path) = @doc.text(path)
        def execute(command) = run_action('', "#{resticenv_sh}; #{restic(command)}").stdout
        private
        def safe_get(path, default) = @doc.text(path) || default
        def run_action(_name, script)
            output, status = Open3.capture2('bash', :stdin_data => script)
            Struct.new(:stdout, :code).new(output, status.to_i)
        end
    end
    require 'nebula_restic_ids'
    driver = Restic.new("<ACTION>#{ENV['IMAGE']}</ACTION>")
    # Like `stat`, change the document's own string.
    driver['IMAGE/PATH']&.delete_prefix!('restic://')
    print driver.execute(ENV['COMMAND'])
"""
BACKUP = "<IMAGE><VMS><ID>{}</ID></VMS></IMAGE>"


def drive(tmp_path, command, image="", argument=""):
    variables = {"PATH": system.PATH, "RESTIC_REPOSITORY": tmp_path / "saved", "IMAGE": image, "COMMAND": command}
    words = ["ruby", "-I", FILES, "-e", DRIVER, argument]
    return subprocess.run(words, env=variables, stdout=subprocess.PIPE, text=True, check=True).stdout


@pytest.mark.parametrize(("script", "vm"), [("restore", 7), ("stat", 8), ("downloader", 7)])
def test_opennebulas_driver_reads_the_vms_own_disk(original, images, tmp_path, script, vm):
    short, path = images[vm].source, f"{original}/{vm}/backup/disk.0.0"
    url = f"restic://100/3/0:{short}{path}"
    given = {"restore": [BACKUP.format(vm)], "stat": [f"<IMAGE><PATH>{url}</PATH></IMAGE>"], "downloader": ["", url]}
    assert drive(tmp_path, f"dump '{short}' '{path}'", *given[script]) == f"disk of {vm}"
    assert drive(tmp_path, f"snapshots '{short}'", *given[script]).count("one-") == 1


def test_opennebulas_driver_deletes_only_the_vms_own_snapshot_even_if_repeated(repository, images, tmp_path):
    for vm, left in ((7, [8]), (7, [8]), (8, [])):
        drive(tmp_path, f"forget {images[vm].source}", BACKUP.format(vm))
        assert list_vms(repository) == left


def test_time_tells_one_vms_snapshots_apart():
    snapshots = [Snapshot("0a1b2c3d", day * DAY + 60, ("one-7",), (), str(day)) for day in (1, 2, 3)]
    assert find_snapshot(snapshots, 7, Point(2 * DAY, -1, "0a1b2c3d")) == snapshots[1]


def test_expired_part_of_the_control_plane_goes_without_a_running_backups():
    old, new = (replace(snapshot("0a1b2c3d", days), other_digits=str(days)) for days in (30, 0))
    assert catalog.find_expired([old, new], 14, NOW) == {old.full_id}
