# SPDX-License-Identifier: Apache-2.0
"""Pulls from a repository that is erased, overwritten and forged."""

import hashlib
import shutil
from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.daemons.backup_copy import cli, rules
from ansible_collections.nebula.ha.plugins.daemons.backup_copy.remote import ChangedError, Remote
from ansible_collections.nebula.ha.plugins.daemons.backup_copy.store import Store, list_tree
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.system import CloudError

DAY, START = 86400, 1_800_000_000


class Directory(Remote):
    """Saves the start of an rclone for each step."""

    def list_files(self, *patterns):
        files = (one for pattern in patterns for one in Path(self.root).rglob(pattern.replace("**", "*")))
        return rules.parse_listing("\n".join(f"{one.stat().st_size};{one.relative_to(self.root)}" for one in files))

    def _copy(self, paths, source, target, *_limits):
        for path in paths:
            write(Path(target, path), Path(source, path).read_bytes())

    def leave_receipt(self, host, moment):
        write(Path(self.root, "copies", host), b"%d" % moment)


def write(file, data):
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_bytes(data)
    return file


def read(root):
    return {path: (root / path).read_bytes() for path in list_tree(root) if not path.startswith("copies/")}


class Site:
    def __init__(self, root):
        self.source, self.store = root / "source", Store(root / "copy")
        self.store.root.mkdir()
        self.remote = Directory(f"{self.source}/", {})
        for name in ("vms/job_0", "control-plane"):
            write(self.source / name / "config", b"config")
            *_, self.index, self.pack = (
                self.add(kind, kind, name) for kind in ("keys", "snapshots", "index", "data/3a")
            )
        self.original = read(self.source)

    def add(self, kind, text, name="control-plane"):
        return write(self.source / name / kind / hashlib.sha256(text.encode()).hexdigest(), text.encode())

    def pull(self, day):
        cli.pull(cli.Config("safe1", "", "", 3, 0), self.store, self.remote, START + day * DAY)

    def contents(self):
        return [read(self.store.root / name) for name in self.store.generations()]


@pytest.fixture
def site(tmp_path, monkeypatch):
    monkeypatch.setattr(f"{Store.__module__}.run", lambda _sync: b"")
    return Site(tmp_path)


def test_rclone_brings_back_an_erased_repository(site):
    site.remote = Remote(site.remote.root, {})
    site.add("locks", "lock")
    site.pull(0)
    assert (site.source / "copies/safe1").read_text() == str(START)
    shutil.rmtree(site.source)
    site.store.push(site.remote, *site.store.generations())
    assert read(site.source) == site.original


def test_copy_of_an_idle_or_erased_repository_does_not_age(site):
    site.pull(0)
    site.pull(1)
    shutil.rmtree(site.source)
    with pytest.raises(CloudError, match="erased"):
        site.pull(999)
    assert site.contents() == [site.original]


def test_overwritten_and_forged_files_change_no_generation(site):
    site.pull(0)
    for path, data in site.original.items():
        write(site.source / path, data.upper())
    for number in range(50):
        site.add("snapshots", f"forged {number}")
    site.pull(1)
    first, second = site.contents()
    assert first == site.original
    assert {Path(path).name for path in first if second[path] != first[path]} == {"config"}
    assert list(cli.describe(site.store))[-1].split()[1:] == ["51", "50", "0"]
    with pytest.raises(CloudError, match="not empty"):
        site.store.push(site.remote, site.store.generations()[0])


def test_damaged_file_is_left_out_and_gets_no_receipt_until_it_is_repaired(site):
    data = site.pack.read_bytes()
    site.pack.write_bytes(b"other")
    with pytest.raises(CloudError, match=f"-incomplete lacks.*{site.pack.name}"):
        site.pull(0)
    assert not (site.source / "copies").exists()
    site.pack.write_bytes(data)
    site.pull(1)
    assert [one == site.original for one in site.contents()] == [False, True]


def test_flood_is_refused_before_its_download(site):
    site.pull(0)
    with site.add("data/00", "flood").open("wb") as file:
        file.truncate(2 * shutil.disk_usage(site.source).free)
    site.remote.download = None
    with pytest.raises(CloudError, match="can spare"):
        site.pull(1)
    assert site.contents() == [site.original]


def test_pruned_data_leaves_the_copy_and_the_rest_is_stored_once(site):
    for day in range(6):
        pack = site.add("data/00", f"day {day}")
        site.pull(day)
        pack.unlink()
    assert {data for data in read(site.store.root).values() if b"day" in data} == {b"day %d" % n for n in range(2, 6)}
    assert {one.stat().st_nlink for one in site.store.root.rglob(site.pack.name)} == {4}


def test_scrub_repairs_all_generations(site):
    site.pull(0)
    site.add("snapshots", "second")
    site.pull(1)
    before = site.contents()
    next(site.store.root.rglob(site.pack.name)).write_bytes(b"rotten")
    site.pull(1 + rules.SCRUB_DAYS)
    assert site.contents() == before


def test_prune_during_the_listing_makes_no_generation(site):
    def list_files(*patterns):
        if "config" in patterns:
            site.index.unlink()
        return Directory.list_files(site.remote, *patterns)

    site.remote.list_files = list_files
    with pytest.raises(ChangedError):
        site.store.pull(site.remote, START)
    assert not site.contents()


def test_interrupted_push_leaves_no_usable_repository_and_continues(site):
    def upload(paths, source):
        Directory.upload(site.remote, paths, source)
        raise CloudError("connection lost")

    site.pull(0)
    shutil.rmtree(site.source)
    site.remote.upload = upload
    with pytest.raises(CloudError, match="lost"):
        site.store.push(site.remote, *site.store.generations())
    assert not list(site.source.rglob("config"))
    del site.remote.upload
    site.store.push(site.remote, *site.store.generations())
    assert read(site.source) == site.original
