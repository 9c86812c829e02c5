"""Backups in a repository that the backup role, drivers and service of deployment format 3 have written."""

from __future__ import annotations

import dataclasses
import re
import secrets
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from lab.molecule.earlier import checkout
from tests.support.backup.disks import MIB, Disk, declare_disk
from tests.support.backup.steps import (
    SETTINGS,
    ask,
    delete_backup,
    list_backups,
    real,
    restore,
    restore_copy,
    settings,
    terminate,
)
from tests.support.drift.play import run
from tests.support.guests.cloud import Guest, Site
from tests.support.zone.api import wait_for

pytestmark = real
FORMAT, DISK, DATA = 3, 64 * MIB, 32 * MIB
DEFAULT_DATASTORE = 1
EXPORT = "nebula_ceph_export.rb"
# The earlier role adds its own lines to OpenNebula's drivers, but would leave those of later releases.
UNPATCH_DRIVERS = r"""
rm -rf /usr/local/lib/nebula-ha/patches
added="^require_relative '.*nebula_[a-z0-9_]*'$"
grep -rlI --exclude='nebula_*' "$added" /var/lib/one/remotes /var/tmp/one | xargs sed -i "/$added/d"
"""


@dataclasses.dataclass(frozen=True)
class Saved:
    """What the earlier release has backed up. `option` selects its repository in a playbook."""

    option: str
    control_plane: str
    user: int
    image: int
    image_contents: dict[str, Any]
    guest: Guest
    disk_contents: dict[str, Any]


def install_earlier_release(site: Site, inventory: Path, option: str) -> None:
    for host in site.lab.hosts:
        site.shell(host.name, UNPATCH_DRIVERS)
    root = checkout(FORMAT)
    run(SETTINGS, inventory, option, env={"ANSIBLE_CONFIG": str(root / "ansible.cfg")}, cwd=root).must_succeed()
    assert site.shell("one2", f"cat /var/tmp/one/tm/lib/{EXPORT}") == (root / "roles/backup/files" / EXPORT).read_text()


def open_image(site: Site, number: int) -> Disk:
    return Disk(site, "one1", site.wait_for_image(number).findtext("SOURCE", ""))


@pytest.fixture(scope="module")
def saved(site: Site, inventory: Path) -> Iterator[Saved]:
    """Make two backups with the earlier release, and install the current one again."""
    name = f"earlier-{secrets.token_hex(2)}"
    guest = site.instantiate(name, f"{declare_disk(DISK)} NEBULA_HA_BACKUP=INCREMENT", "one2")
    user = site.call("one.user.allocate", name, secrets.token_hex(16), "")
    template = f"NAME={name} TYPE=DATABLOCK FORMAT=raw SIZE={DISK // MIB}"
    image = site.call("one.image.allocate", template, DEFAULT_DATASTORE, False)
    open_image(site, image).write("fill", DATA)
    disk = Disk.of(site, guest)

    variables = {"one_backup_repository": f"sftp://backup@{site.lab.subnet[1]}:2222//srv/home/{name}"}
    install_earlier_release(site, inventory, f"--extra-vars=one_backup_repository={variables['one_backup_repository']}")
    for pattern in ("fill", "scattered"):
        disk.write(pattern, DATA)
        ask(guest, "record")
        site.shell("one1", "nebula-backup run", 900)
    backup = re.findall(r"^  ([0-9a-f]{8}) ", site.shell("one1", "nebula-backup list", 180), re.MULTILINE)[-1]
    with settings(inventory, variables) as option:
        yield Saved(option, backup, user, image, open_image(site, image).summarize(), guest, disk.summarize())


def test_chain_of_the_earlier_release_is_restored_and_continued(site: Site, saved: Saved) -> None:
    copy = restore_copy(site, saved.guest)
    assert Disk.of_held(site, copy).summarize() == saved.disk_contents
    terminate(site, copy)

    disk = Disk.of(site, saved.guest)
    disk.write("contiguous", DATA)
    site.shell("one1", "nebula-backup run", 900)
    assert [name.partition(".")[2] for name in list_backups(site, saved.guest)] == ["0", "1", "2"]
    assert Disk.of_held(site, restore_copy(site, saved.guest)).summarize() == disk.summarize() != saved.disk_contents


def test_control_plane_and_image_of_the_earlier_release_are_restored(site: Site, inventory: Path, saved: Saved) -> None:
    image = open_image(site, saved.image).name.partition("/")[2]
    site.call("one.user.delete", saved.user)
    delete_backup(site, saved.image)
    assert wait_for(lambda: image not in site.shell("one1", "rbd ls one").split(), bool, 120)

    restore(inventory, saved.option, control_plane=True, backup=saved.control_plane).must_succeed()
    site.wait_until_healthy()
    restore(inventory, saved.option, confirm=True).must_succeed()
    assert site.read("user", saved.user).findtext("NAME") == saved.guest.name
    assert open_image(site, saved.image).summarize() == saved.image_contents
