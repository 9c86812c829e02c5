"""The order in which a cloud's images and VMs are restored, and what a failure stops."""

import random
import threading
from unittest.mock import Mock
from xml.etree.ElementTree import fromstring

import pytest
from ansible_collections.nebula.ha.plugins.daemons.backup.restore import data
from ansible_collections.nebula.ha.plugins.daemons.backup.restore.order import Item, list_needs, select_next, sort_items
from ansible_collections.nebula.ha.plugins.daemons.backup.restore.vm import Backup
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.model import READY, Image, Point
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.system import CloudError
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.transfer import Progress

CD, UNUSED = Item(False, 1, "cd", 50), Item(False, 2, "unused", 1)
URGENT = Item(True, 1, "urgent", 900, priority=10, starts=True, needs=frozenset({1}))
SMALL, LARGE = Item(True, 3, "small", 5, starts=True), Item(True, 2, "large", 500, starts=True)
OFF = Item(True, 4, "off", 1, priority=99)
ITEMS = [CD, URGENT, SMALL, LARGE, OFF, UNUSED]


def test_running_vms_come_first_by_priority_and_unused_images_last():
    assert sort_items(ITEMS[::-1]) == ITEMS


def test_vm_waits_only_for_its_own_images_and_takes_the_next_slot():
    assert select_next(ITEMS, [], 3) == [CD, SMALL, LARGE]
    assert select_next([URGENT, OFF, UNUSED], [CD, LARGE], 3) == [OFF]
    assert select_next([URGENT, OFF, UNUSED], [SMALL, LARGE], 3) == [URGENT]


@pytest.mark.parametrize("seed", range(20))
def test_every_item_runs_once_after_its_images_whatever_ends_first(seed):
    chance = random.Random(seed)
    items = [Item(False, oid, size=chance.randrange(9)) for oid in range(5)]
    items += [
        Item(True, oid, "", 1, chance.randrange(3), chance.random() < 0.7, frozenset(chance.sample(range(9), 2)))
        for oid in range(12)
    ]
    waiting, running, ended = sort_items(items), [], []
    while waiting or running:
        for item in select_next(waiting, running, 3):
            assert {image for image in items[:5] if image.id in item.needs} <= set(ended)
            waiting.remove(item)
            running.append(item)
        assert 0 < len(running) <= 3
        ended.append(running.pop(chance.randrange(len(running))))
    assert sorted(ended, key=items.index) == items


def test_vm_needs_its_cds_kernel_and_context_files_but_not_the_images_of_its_disks():
    record = fromstring(
        "<VM><TEMPLATE><DISK><TYPE>RBD</TYPE><IMAGE_ID>0</IMAGE_ID></DISK>"
        "<DISK><TYPE>RBD_CDROM</TYPE><IMAGE_ID>1</IMAGE_ID></DISK><OS><KERNEL_DS_ID>2</KERNEL_DS_ID></OS>"
        "<CONTEXT><FILES_DS>/files/3:'init.sh' </FILES_DS></CONTEXT></TEMPLATE></VM>"
    )
    assert list_needs(record, [Image(oid, "", READY, 1, f"/files/{oid}") for oid in range(5)]) == {1, 2, 3}


def test_failed_and_slow_items_stop_no_other_and_all_failures_are_reported_last(monkeypatch):
    monkeypatch.setattr(data, "REPORT_S", 0.01)
    released, lines, messages = threading.Event(), [], []

    def restore_slowly(report):
        report(Progress(2**30, 2**32, 600))
        assert released.wait(60)
        return "small"

    def fail(_report):
        raise CloudError("the pack is damaged")

    def observe(line):
        lines.append(line)
        if line.startswith("5 of 6") and "left" in line:
            released.set()

    actions = {item: lambda _report, item=item: item.title for item in ITEMS}
    actions.update({SMALL: restore_slowly, CD: fail, OFF: lambda _report: {}["bug"]})
    with pytest.raises(CloudError) as caught:
        messages.extend(data.execute(actions, observe))
    assert (sorted(messages[:-1]), messages[-1]) == (["large", "unused", "urgent"], "small")
    assert "cd was not restored: the pack is damaged" in str(caught.value)
    assert "off was not restored: KeyError('bug')" in str(caught.value)
    assert lines[-1].startswith("5 of 6 images and VMs are done, 2 failed: 1.0 GiB of 4.0 GiB, about ")
    assert lines[-1].endswith("small: 1.0 GiB of 4.0 GiB, about 30 min left")


def test_restored_vm_without_a_backup_gets_its_origin_unless_another_vm_does():
    def record(origin):
        return fromstring(
            f"<VM><USER_TEMPLATE><NEBULA_HA_RESTORED_FROM>{origin}</NEBULA_HA_RESTORED_FROM></USER_TEMPLATE></VM>"
        )

    backups = {vm: [Backup(Image(vm + 10, "", READY, 1), Point(0, step, "")) for step in (0, 1)] for vm in (1, 2, 3)}
    lost = {2: record(""), 5: record("1 11.0"), 6: record("2 12.0"), 7: record("3 13.0"), 8: record("3 13.1")}
    assert {vm: backup.name for vm, backup in data.choose_backups(lost, backups).items()} == {2: "12.1", 5: "11.0"}


@pytest.mark.parametrize(("stored", "left"), [([], 1), (["own"], 2)])
def test_backup_that_its_owner_has_deleted_since_gives_way_to_the_scheduled_one(monkeypatch, stored, left):
    backups = [Backup(Image(1, "", READY, 1, job=job), Point(0, -1, name)) for job, name in ((0, "night"), (-1, "own"))]
    monkeypatch.setattr(
        data.Repository, "of", lambda *_: Mock(snapshots=lambda: [data.Snapshot(one, 0) for one in stored])
    )
    assert data.drop_deleted(None, backups) == backups[:left]
