"""The measurements of `make bench ROUNDS=blocks`. BLOCKS_MIB lists the amounts of data."""

import dataclasses
import os

import pytest

from tests.support.backup.disks import GIB, MIB, Disk
from tests.support.backup.measure import measure_call
from tests.support.everyday.backups import back_up
from tests.support.everyday.tenant import Tenant
from tests.support.guests import bench
from tests.support.guests.cloud import IMAGE, RUNNING, Site

SIZES = [int(one) * MIB for one in os.environ.get("BLOCKS_MIB", "").split()]
# oned refuses an owner's backup whose virtual size exceeds the free space. ROUNDS=backup measures 2 TiB.
THIN = 32 * GIB
CASES = [
    *(
        pytest.param(data, data + 4 * MIB, {"first": "fill", "extents": "extents"}, id=str(data // MIB))
        for data in SIZES
    ),
    *(pytest.param(data, THIN, {"thin": "fill"}, id="thin") for data in SIZES[:1]),
]


@pytest.mark.usefixtures("backups")
@pytest.mark.parametrize(("data", "size", "steps"), CASES)
def test_backups_upload_all_new_data(
    site: Site, tenant: Tenant, figures: list[str], data: int, size: int, steps: dict[str, str]
) -> None:
    vm = tenant.create(str(size // MIB), hold=True, DISK={"IMAGE_ID": tenant.find("image", IMAGE), "SIZE": size // MIB})
    # The scheduler places no disk that is larger than the pool.
    site.call("one.vm.deploy", vm.id, site.hosts()["one3"][0], False, -1, "")
    vm.wait_for_state(RUNNING)
    vm.boot_id()
    disk, repository = Disk.of(site, vm.guest), site.lab.folder / "backup-server/srv/backups"
    for step, pattern in steps.items():
        written = disk.write(pattern, data)
        cost = measure_call(site, vm.guest, repository, lambda: back_up(site, vm))
        figures.append(f"{data // MIB} MiB, {step}: {cost}, {cost.read} bytes read")
        bench.store("blocks", {"mode": "FULL", "data": data, "step": step} | dataclasses.asdict(cost))
        assert cost.uploaded >= written, "the backup lacks some of the random data"
