"""A user's VM with a 2 TiB disk and 1 GiB of data is backed up and restored, while /var/tmp has 200 MiB."""

from __future__ import annotations

import dataclasses
import secrets
import time
import xml.etree.ElementTree as ET
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.support.backup.disks import GIB, MIB, TIB, Disk, declare_disk
from tests.support.backup.measure import measure
from tests.support.backup.s3_server import S3Server
from tests.support.backup.sftp_server import BackupServer
from tests.support.backup.steps import ask, real, restore, settings, terminate
from tests.support.guests.cloud import ALL, ALL_OWNERS, CMDLINE, KERNEL, RUNNING, Site
from tests.support.zone.api import wait_for

pytestmark = real
DISK, DATA = 2 * TIB, GIB
USERS, BACKUP_IMAGE = 1, "6"
UEFI = f"""
MEMORY=256
OS=[ARCH=x86_64,MACHINE=q35,FIRMWARE=UEFI,KERNEL="/{KERNEL}/kernel",INITRD="/{KERNEL}/initrd",KERNEL_CMD="{CMDLINE}"]
"""
# An overlay keeps the drivers in /var/tmp/one available.
LIMIT_VAR_TMP = """
mkdir -p /run/small && mount -t tmpfs -o size=200m none /run/small && mkdir -m 1777 /run/small/upper /run/small/work
mount -t overlay -o lowerdir=/var/tmp,upperdir=/run/small/upper,workdir=/run/small/work none /var/tmp
df --output=size --block-size=1M /var/tmp
"""


@dataclasses.dataclass(frozen=True)
class Repository:
    """The directory of a repository on the lab server, and the options that select it in a playbook."""

    name: str
    directory: Path
    options: tuple[str, ...] = ()


@pytest.fixture
def repository(
    request: pytest.FixtureRequest, site: Site, inventory: Path, backup_server: BackupServer
) -> Iterator[Repository]:
    if request.param == "sftp":
        yield Repository("SFTP", backup_server.backups)
        return
    server = S3Server(str(site.lab.subnet[1]), 9000, site.lab.folder / "s3-server")
    with server, settings(inventory, server.variables) as option:
        yield Repository("S3", server.backups, (option,))


@pytest.fixture
def small_var_tmp(site: Site, repository: Repository) -> Iterator[None]:
    for host in site.lab.hosts:
        assert site.shell(host.name, LIMIT_VAR_TMP).split()[-1] == "200"
    yield
    for host in site.lab.hosts:
        site.shell(host.name, "umount --lazy /var/tmp /run/small")


def list_images(site: Site) -> set[str]:
    """Return the names of OpenNebula's images, without backups, and of the RBD images."""
    pool = ET.fromstring(site.call("one.imagepool.info", ALL_OWNERS, ALL, ALL))
    names = {image.findtext("NAME", "") for image in pool if image.findtext("TYPE") != BACKUP_IMAGE}
    return names | set(site.shell("one1", "rbd ls one").split())


@pytest.mark.usefixtures("small_var_tmp")
@pytest.mark.parametrize(("repository", "firmware"), [("sftp", "bios"), ("s3", "uefi")], indirect=["repository"])
def test_deleted_vm_returns_to_its_owner_with_equal_data(
    site: Site, inventory: Path, repository: Repository, firmware: str, figures: list[str]
) -> None:
    name, password, images = f"thin-{secrets.token_hex(2)}", secrets.token_hex(16), list_images(site)
    owner = site.call("one.user.allocate", name, password, "")
    user = dataclasses.replace(site, session=f"{name}:{password}")
    guest = site.instantiate(name, declare_disk(DISK) + (UEFI if firmware == "uefi" else ""), "one3")
    site.call("one.vm.chown", guest.number, owner, USERS)
    disk = Disk.of(site, guest)
    disk.write("fill", DATA)
    ask(guest, "record")
    first = measure(site, guest, repository.directory / "vms")
    figures.append(f"{repository.name}, first backup of 1 GiB on 2 TiB: {first}")

    user.call("one.vm.disksnapshotcreate", guest.number, 0, "by-the-user")
    site.reaches(guest, RUNNING)
    assert user.read("vm", guest.number).findtext("SNAPSHOTS/SNAPSHOT/NAME") == "by-the-user"
    changed = disk.write("scattered", DATA)
    ask(guest, "record")
    if firmware == "uefi":
        assert ask(guest, "efivar?kept") == "kept"
    second = measure(site, guest, repository.directory / "vms")
    figures.append(f"  second backup, after {changed / MIB:.1f} MiB of scattered changes: {second}")
    records, contents = ask(guest, "records"), disk.summarize()
    assert contents["size"] == DISK and contents["data"] >= DATA
    terminate(user, guest)

    began = time.monotonic()
    restore(inventory, *repository.options, vm=name).must_succeed()
    figures.append(f"  restore: {time.monotonic() - began:.0f} s")
    restored = user.running(name)
    assert (user.read("vm", restored.number).findtext("UID"), restored.address) == (str(owner), guest.address)
    assert Disk.of(site, restored).summarize() == contents
    assert ask(restored, "records") == records
    assert DATA <= first.uploaded < 1.1 * DATA
    assert changed <= second.uploaded < first.uploaded / 2
    if firmware == "uefi":
        assert ask(restored, "efivar") == "kept"
        terminate(user, restored)
        assert wait_for(lambda: list_images(site) - images, lambda left: not left, 360, 5) == set()
