# SPDX-License-Identifier: Apache-2.0
"""The modules mount_point and shared_storage, and the health probe, on real mounts in a private namespace."""

import json
import os
import subprocess
import sys
import tempfile
from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.modules import shared_storage

ONEADMIN = 9869
# Without these capabilities, root has the access to oneadmin's files that it has under root_squash.
SQUASH = ["setpriv", "--inh-caps=-all", "--bounding-set=-dac_override,-dac_read_search,-chown,-fowner"]


class Host:
    """A mount point, and a directory that simulates the server's export."""

    def __init__(self, root):
        self.local, self.export, self.fstab = root / "one/datastores", root / "export", root / "fstab"
        for directory in (self.local, self.export):
            directory.mkdir(parents=True)
            os.chown(directory, ONEADMIN, ONEADMIN)
            directory.chmod(0o750)

    def call(self, module, *, mounted=True, squash=False, check=False, **arguments):
        mount = f"mount --no-mtab --bind {self.export} {self.local} && " if mounted else ""
        if self.fstab.exists():
            mount += f"mount --no-mtab --bind {self.fstab} /etc/fstab && "
        program = [*(SQUASH if squash else ()), sys.executable, "-m", f"{shared_storage.__package__}.{module}"]
        done = subprocess.run(
            ["unshare", "--mount", "sh", "-c", f'{mount}exec "$@"', "sh", *program],
            input=json.dumps({"ANSIBLE_MODULE_ARGS": {**arguments, "_ansible_check_mode": check}}),
            env={**os.environ, "PYTHONPATH": str(Path(shared_storage.__file__).parents[5])},
            capture_output=True,
            text=True,
            check=False,
        )
        assert done.stdout, done.stderr
        return json.loads(done.stdout)

    def protect(self, **options):
        return self.call("mount_point", path=str(self.local), **options)

    def is_ready(self, mounted=True, **expected):
        return self.protect(mounted=mounted, storage={"cloud": "home", "datastores": [0, 1], **expected})["ready"]

    def storage(self, state="initialized", **options):
        return self.call(
            "shared_storage", path=str(self.local), cloud="home", datastores=[0, 1], state=state, **options
        )


@pytest.fixture
def host():
    with tempfile.TemporaryDirectory() as root:
        Path(root).chmod(0o755)
        yield Host(Path(root))


def read_tree(top):
    return {str(p.relative_to(top)): (p.stat().st_uid, p.stat().st_mode & 0o777) for p in (top, *top.rglob("*"))}


def create(path, content=""):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(content)


@pytest.mark.parametrize(
    ("squash", "before", "after"),
    [
        (True, (ONEADMIN, 0o750), (ONEADMIN, 0o751)),
        (True, (1024, 0o777), (1024, 0o777)),
        (False, (0, 0o700), (ONEADMIN, 0o750)),
    ],
    ids=["root_squash", "NAS export that is open to all", "no_root_squash"],
)
def test_new_storage_is_initialized_once(host, squash, before, after):
    os.chown(host.export, before[0], before[0])
    host.export.chmod(before[1])
    assert host.storage(squash=squash, check=True)["changed"]
    assert read_tree(host.export) == {".": before}
    assert [host.storage(squash=squash, check=check)["changed"] for check in (False, False, True)] == [
        True,
        False,
        False,
    ]
    datastore = (ONEADMIN, 0o751 if squash else 0o750)
    assert read_tree(host.export) == {".": after, "0": datastore, "1": datastore, ".nebula-share": (ONEADMIN, 0o644)}
    assert "failed" not in host.storage("verified", squash=squash)


def test_storage_health_probe_works_with_root_squash(host):
    create(host.export / ".nebula-share", "home\n")
    share = {"path": str(host.local), "sentinel": ".nebula-share", "belongs_to": "home"}
    found = host.call("machine_info", squash=True, share=share)["looks"]["share"]
    assert (found["failure"], found["sentinel"], found["writable"]) == (None, "home", True)


def test_root_squash_export_with_the_wrong_owner_is_rejected_with_a_chown_hint(host):
    os.chown(host.export, 1024, 1024)
    host.export.chmod(0o755)
    assert "chown 9869:9869" in host.storage(squash=True)["msg"]


@pytest.mark.parametrize(
    ("file", "message"),
    [
        (".nebula-share", 'says "other" and this cloud is "home"'),
        ("photos/1.jpg", "'photos', which is not a datastore"),
        (".meta/graphs/active/vms-write-behind", "gluster volume set vms performance.write-behind off"),
    ],
)
def test_shared_storage_with_foreign_contents_or_write_behind_is_rejected_and_left_unchanged(host, file, message):
    create(host.export / file, "other")
    before = read_tree(host.export)
    result = host.storage()
    assert result["rejected"] and message in result["msg"]
    assert read_tree(host.export) == before


def test_nas_system_directories_do_not_block_initialization(host):
    for name in ("@eaDir", "#recycle", ".snapshot", "lost+found"):
        (host.export / name).mkdir()
    assert host.storage()["changed"]


def test_gluster_write_behind_on_initialized_storage_only_warns(host):
    create(host.export / ".nebula-share", "home\n")
    create(host.export / ".meta/graphs/active/vms-write-behind")
    assert "failed" not in host.storage()
    assert "write-behind off" in str(host.storage("verified")["warnings"])


def test_shared_storage_verification_fails_without_the_sentinel_file(host):
    assert ".nebula-share is missing" in host.storage("verified")["msg"]


def test_unmounted_mount_point_is_never_initialized(host):
    assert "nothing is mounted" in host.storage(mounted=False)["msg"]
    assert list(host.local.iterdir()) == []


@pytest.mark.parametrize("mounted", [False, True])
def test_directory_under_the_mount_is_made_read_only_without_touching_the_shared_storage(host, mounted):
    create(host.local / "1/.monitor")
    create(host.export / "1/image")
    local, export = read_tree(host.local), read_tree(host.export)
    assert host.protect(mounted=mounted, check=True)["changed"]
    assert read_tree(host.local) == local
    first, second = host.protect(mounted=mounted), host.protect(mounted=mounted)
    assert (first["changed"], second["changed"], bool(first["source"])) == (True, False, mounted)
    assert (read_tree(host.local), read_tree(host.export)) == ({".": (0, 0o555)}, export)


def test_local_images_that_the_mount_would_hide_are_reported_and_kept(host):
    create(host.local / "1/image", "data")
    assert "1/image, which the shared storage would hide" in host.protect(mounted=False)["msg"]
    assert "1/image" in str(host.protect()["warnings"])
    assert ((host.local / "1/image").read_text(), read_tree(host.local)["1"]) == ("data", (0, 0o555))


def test_storage_is_ready_once_it_is_mounted_and_initialized(host):
    assert not host.is_ready()
    assert list(host.export.iterdir()) == []
    host.storage()
    assert (host.is_ready(), host.is_ready(mounted=False), host.is_ready(cloud="other")) == (True, False, False)


@pytest.mark.parametrize(
    "drift",
    [
        lambda export: (export / "1").rmdir(),
        lambda export: (export / "1").chmod(0o777),
        lambda export: os.chown(export, 0, 0),
        lambda export: create(export / ".meta/graphs/active/vms-write-behind"),
    ],
    ids=["directory", "mode", "owner", "write-behind"],
)
def test_drifted_storage_is_not_ready_and_left_unchanged(host, drift):
    host.storage()
    drift(host.export)
    before = read_tree(host.export)
    assert not host.is_ready()
    assert read_tree(host.export) == before


@pytest.mark.parametrize(
    ("line", "ready"),
    [
        ("nas:/Cloud\\040Images\t{} nfs hard,password=hidden 0 0 # comment", True),
        ("nas:/Cloud\\040Images {} nfs soft 0 0", False),
        ("#nas:/Cloud\\040Images {} nfs hard,password=hidden 0 0", False),
    ],
    ids=["equal", "other options", "commented out"],
)
def test_storage_is_ready_only_with_its_fstab_entry(host, line, ready):
    host.storage()
    host.fstab.write_text(f"/dev/sda1 / ext4 defaults 0 1\n\n{line.format(host.local)}\n")
    storage = {"cloud": "home", "source": "nas:/Cloud Images", "fstype": "nfs", "options": "hard,password=hidden"}
    result = host.protect(storage=storage)
    assert result["ready"] is ready and "hidden" not in str(result)
