"""The measurements of `make bench ROUNDS=restore`. RESTORE_MIB lists the amounts of random data, smallest first.

Ceph holds one copy of the data at a time, and the lab's server also the backup or the imported file.
"""

import dataclasses
import os
import time

import pytest

from tests.support.backup.disks import MIB, Disk
from tests.support.backup.measure import TIMEOUT_S, Cost, measure_call
from tests.support.backup.steps import terminate
from tests.support.everyday.backups import back_up
from tests.support.everyday.settings import GROUP
from tests.support.everyday.tenant import Tenant, temporary_tenant
from tests.support.guests import bench
from tests.support.guests.cloud import IMAGE, RUNNING, Site

SIZES = [int(one) * MIB for one in os.environ.get("RESTORE_MIB", "614 6144").split()]
FILE, IMPORTED = "/root/restore-cost.raw", "one/restore-cost"


def time_import(site: Site, data: int) -> float:
    """Return the seconds in which `rbd import` copies a local file of random data."""
    host = site.leader().name
    try:
        site.shell(host, f"head --bytes={data} /dev/urandom >{FILE} && sync {FILE}", TIMEOUT_S)
        began = time.monotonic()
        site.shell(host, f"rbd import --no-progress {FILE} {IMPORTED}", TIMEOUT_S)
        return time.monotonic() - began
    finally:
        site.shell(host, f"rm -f {FILE}; ! rbd info {IMPORTED} || rbd rm --no-progress {IMPORTED}", TIMEOUT_S)


def save_and_restore(site: Site, tenant: Tenant, data: int) -> tuple[Cost, Cost]:
    """Fill a VM's disk, back it up, delete the VM and restore it. Return the costs of the backup and the restore."""
    vm = tenant.start("filled", DISK={"IMAGE_ID": tenant.find("image", IMAGE), "SIZE": data // MIB + 4})
    guest, repository = vm.guest, site.lab.folder / "backup-server/srv/backups"
    disk = Disk.of(site, guest)
    written = disk.write("fill", data)
    contents = disk.summarize()
    backup = measure_call(site, guest, repository, lambda: back_up(site, vm))
    assert min(contents["data"], backup.uploaded) >= written
    terminate(site, guest)

    leader, command = site.leader().name, f"nebula-backup restore-vm {vm.id}"
    restore = measure_call(site, guest, repository, lambda: site.shell(leader, command, TIMEOUT_S))
    restored = site.guests()[guest.name]
    assert restored.number != vm.id
    site.reaches(restored, RUNNING, timeout=site.timeout)
    assert Disk.of(site, site.guests()[guest.name]).summarize() == contents
    return backup, restore


@pytest.mark.soak
@pytest.mark.usefixtures("backups")
def test_random_data_returns_unchanged_at_a_steady_cost(site: Site, figures: list[str]) -> None:
    memories = []
    for data in SIZES:
        import_s = time_import(site, data)
        with temporary_tenant(site, "restore-cost", GROUP) as tenant:
            backup, restore = save_and_restore(site, tenant, data)
            figures.append(f"{data // MIB} MiB: backup {backup}; restore {restore}; rbd import {import_s:.0f} s")
        costs = {"backup": dataclasses.asdict(backup), "restore": dataclasses.asdict(restore)}
        bench.store("restore", {"data": data, "import_s": import_s, **costs})
        memories.append(restore.memory)
    assert memories[-1] < 2 * memories[0]
    assert restore.seconds < 5 * import_s + 60
