"""What a VM's backup or restore loads of other VMs' backups is limited, however large the site is."""

import random
import xml.etree.ElementTree as ET
from collections import Counter
from dataclasses import replace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.backup import repositories, upkeep
from ansible_collections.nebula.ha.plugins.daemons.backup.repositories import FULL_MB, FULL_VMS, MOVE_DAYS
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.model import READY, Disk, Image, Point, Vm

from .samples import DAY

GIB, JOB = 1024, 3


def server(free_percent=60, backend="SFTP"):
    sizes = f"<TOTAL_MB>{100 * FULL_MB}</TOTAL_MB><FREE_MB>{free_percent * FULL_MB}</FREE_MB>"
    return ET.fromstring(f"<D>{sizes}<TEMPLATE><RESTIC_BACKEND>{backend}</RESTIC_BACKEND></TEMPLATE></D>")


def vm(number, size_mb=100 * GIB):
    return Vm(number, "", 3, 3, disks=(Disk(size_mb, True, False),))


def backup(of, repository, day=0):
    """Without a repository, the backup has no label, like an earlier release's."""
    points, size = (Point(day * DAY, -1, "0a1b2c3d"),), of.disks[0].size_mb
    values = {"vm": of.id, "points": points, "job": JOB, "retention": "YES", "placed": repository, "size_mb": size}
    return Image(day * 1000 + of.id, "", READY, 100, **values)


def run_round(vms, images, day, datastore):
    """Back up each VM, keep only its last backup, and return the VMs that uploaded everything."""
    uploads = []
    for one in vms:
        movable = repositories.may_move(one, datastore, day * DAY + 7200.5)
        repository = repositories.select(one, images.values(), JOB, True, movable)
        if one.id not in images or images[one.id].repository != repository:
            uploads.append(one)
        images[one.id] = backup(one, repository, day)
    return uploads


def find_largest(images):
    """Return the most VMs and the most MiB in one repository."""
    sizes = Counter()
    for image in images.values():
        sizes[upkeep.directory_of(image)] += image.size_mb
    return max(Counter(map(upkeep.directory_of, images.values())).values()), max(sizes.values())


@pytest.mark.parametrize("count", [15, 150])
@pytest.mark.parametrize("largest_gib", [1, 255])
def test_new_vms_share_repositories_up_to_a_limit_and_stay(count, largest_gib):
    rng, images = random.Random(0), {}
    vms = [vm(number, rng.randint(1, largest_gib) * GIB) for number in range(count)]
    assert run_round(vms, images, 0, server()) == vms
    members, size = find_largest(images)
    assert 5 <= members <= FULL_VMS and size <= FULL_MB
    assert [run_round(vms, images, day, server()) for day in (1, 2, 3)] == [[], [], []]


def test_crowded_repository_of_an_earlier_release_loses_a_few_vms_a_day():
    vms = [vm(number, 200 * GIB) for number in range(24)]
    images = {one.id: backup(one, None) for one in vms}
    rounds = [run_round(vms, images, day, server()) for day in range(1, MOVE_DAYS + 1)]
    assert max(map(len, rounds)) == 1
    assert max(Counter(one.id for uploads in rounds for one in uploads).values()) == 1
    assert find_largest(images)[1] <= 2 * FULL_MB + 200 * GIB


@pytest.mark.parametrize(("datastore", "moves"), [(server(), True), (server(25), False), (server(0, "S3"), True)])
def test_vm_moves_only_if_the_server_has_room(datastore, moves):
    assert repositories.may_move(vm(1), datastore, DAY) == moves


def test_chain_of_increments_never_moves():
    images = [backup(vm(number), None) for number in range(99)]
    assert repositories.select(replace(vm(1), chain=1), images, JOB, True, movable=True) == JOB
    assert repositories.select(vm(1), images, JOB, True, movable=True) == repositories.FIRST_EXTRA


def test_huge_vm_keeps_its_own_repository():
    huge = vm(1, 9 * FULL_MB)
    assert repositories.select(huge, [], JOB, False, movable=True) == JOB
    assert repositories.select(huge, [backup(huge, JOB)], JOB, False, movable=True) == JOB
