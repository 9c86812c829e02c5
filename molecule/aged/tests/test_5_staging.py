"""Images cannot fill a disk, and a leader with a full disk hands over. Only small tmpfs mounts are filled."""

from __future__ import annotations

import xml.etree.ElementTree as ET
from collections.abc import Iterator

import pytest

from tests.support.client.fireedge import FireEdgeUser
from tests.support.guests.cloud import DISK, IMAGE_READY, Site
from tests.support.zone.api import wait_for

REPLACE, MERGE = 0, 1
SMALL, SOURCE = "/run/lab-staging", "/var/tmp/lab-source.qcow2"  # noqa: S108
LEFTOVERS = "find /var/tmp -maxdepth 1 -regextype egrep -regex '.*[0-9a-f]{32}.*'"


def find_datastore(site: Site, driver: str) -> int:
    pool = ET.fromstring(site.call("one.datastorepool.info"))
    return int(pool.findtext(f"DATASTORE[DS_MAD='{driver}']/ID", ""))


def try_image(site: Site, template: str, driver: str = "ceph") -> str:
    """Create and delete an image. Return its error, which is empty if it became ready."""
    number = site.call("one.image.allocate", template, find_datastore(site, driver), False)
    image = site.wait_for_copy(number)
    site.call("one.image.delete", number, True)
    return "" if image.findtext("STATE") == IMAGE_READY else image.findtext("TEMPLATE/ERROR", "failed")


@pytest.fixture
def cramped(site: Site) -> Iterator[str]:
    """Give the Ceph datastore 100 MiB for staging, and return the leader's name."""
    leader, store = site.leader().name, find_datastore(site, "ceph")
    (before,) = site.read("datastore", store).findall("TEMPLATE")
    site.shell(leader, f"mkdir -p {SMALL} && mount -t tmpfs -o size=100m lab {SMALL}")
    site.call("one.datastore.update", store, f'STAGING_DIR="{SMALL}"', MERGE)
    yield leader
    site.call("one.datastore.update", store, ET.tostring(before, encoding="unicode"), REPLACE)
    site.shell(leader, f"umount {SMALL} && rm -f {SOURCE}")


@pytest.mark.parametrize(("mib", "fits"), [(110, False), (60, True)])
def test_image_is_refused_only_if_its_converted_data_does_not_fit(
    site: Site, cramped: str, mib: int, fits: bool
) -> None:
    fill = f"qemu-io -c 'write -c -P 1 0 {mib}M' {SOURCE}"
    site.shell(cramped, f"qemu-img create -f qcow2 {SOURCE} 1G && {fill} && chmod 644 {SOURCE}")
    error = try_image(site, f'NAME=staged-{mib} PATH="{SOURCE}"')
    assert (error == "") if fits else ("Not enough free space" in error), error
    assert site.shell(cramped, f"ls -A {SMALL}").split() == []


def test_formatted_datablock_leaves_no_file(site: Site) -> None:
    before = site.shell(site.leader().name, LEFTOVERS)
    assert try_image(site, "NAME=formatted TYPE=DATABLOCK SIZE=32 FORMAT=raw FS=ext4") == ""
    assert site.shell(site.leader().name, LEFTOVERS) == before


def test_file_is_copied_to_the_shared_file_system(site: Site) -> None:
    assert try_image(site, f'NAME=copied TYPE=CONTEXT PATH="/{DISK}"', "fs") == ""


def test_upload_is_deleted_after_its_copy(site: Site) -> None:
    user = FireEdgeUser(site.web, site.ca)
    assert user.login(site.session) == 200
    path = user.upload("disk.img", b"data" * 2**20)
    assert try_image(site, f'NAME=uploaded PATH="{path}"') == ""
    site.shell(path.split("/")[-2], f"timeout 50 sh -c 'while [ -e {path} ]; do sleep 1; done'")


def test_leader_with_a_full_disk_hands_over(site: Site) -> None:
    leader = site.leader().name
    others = [name for name in site.endpoints if name != leader]
    # An empty file system that is smaller than health_agent_min_free_mb.
    site.shell(leader, "mount -t tmpfs -o size=64m,uid=9869,gid=9869,mode=750 lab /var/log/one")
    try:
        marker = "find /run/nebula-health-agent/ -name leads"
        assert wait_for(lambda: any(site.shell(name, marker).strip() for name in others), bool, 120)
        site.wait_for_api()
        assert try_image(site, "NAME=after-handover TYPE=DATABLOCK SIZE=1") == ""
    finally:
        site.shell(leader, "umount --lazy /var/log/one && systemctl restart opennebula", timeout=300)
    site.wait_until_healthy()
