"""The backup status for the health report."""

from dataclasses import replace

from ansible_collections.nebula.ha.plugins.daemons.backup import status
from ansible_collections.nebula.ha.plugins.daemons.backup.model import Image, Vm
from ansible_collections.nebula.ha.plugins.daemons.backup.state import STATE_ATTRIBUTE

from .documents import FILE, RBD, backup, vm
from .samples import DAY, DONE, HOUR, NOW, SUPPORT


def test_backup_status_lists_vms_without_a_recent_backup():
    vms = [*map(Vm.parse, (vm(1), vm(2), vm(3, state=(9, 0)), vm(4, disks=[RBD, FILE])))]
    vms.append(replace(Vm.parse(vm(5)), created=NOW - HOUR))
    images = map(Image.parse, (backup(1, 1, NOW - 9 * DAY, NOW - DAY), backup(2, 2, NOW - 3 * DAY), backup(3, 3, 9)))
    found = status.summarize({STATE_ATTRIBUTE: DONE.serialize()}, vms, images, SUPPORT, ["02:00"], NOW)
    assert [(one["id"], one["overdue"]) for one in found["without"]] == [(2, True), (4, True), (5, False)]
    assert not found["overdue"]
    assert status.summarize({STATE_ATTRIBUTE: DONE.serialize()}, [], [], SUPPORT, ["02:00"], NOW + 2 * DAY)["overdue"]
