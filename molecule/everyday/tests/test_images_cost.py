"""The measurements of `make bench ROUNDS=imports`: a tenant's import beside an administrator's unconfined one."""

import os
import statistics
import time

import pytest

from tests.support.everyday import storage
from tests.support.everyday.images import qemu_img
from tests.support.everyday.tenant import to_xml
from tests.support.guests import bench
from tests.support.guests.cloud import IMAGE_ERROR, IMAGE_READY
from tests.support.tenants.users import list_ids
from tests.support.zone.api import wait_for

DATA_MIB, TRIALS = 256, 3


@pytest.mark.soak
def test_confined_import_takes_little_longer_than_the_drivers(site, tenant, figures, tmp_path):
    def time_import(api, url, datastore):
        started = time.monotonic()
        number = api.call("one.image.allocate", to_xml({"NAME": tenant.name, "PATH": url}), datastore)
        done = (IMAGE_READY, IMAGE_ERROR)
        state = wait_for(lambda: site.read("image", number).findtext("STATE"), done.__contains__, 600, 0.2)
        seconds = time.monotonic() - started
        site.call("one.image.delete", number)
        assert wait_for(lambda: number not in list_ids(site, "image").values(), bool, site.timeout, 0.5)
        assert state == IMAGE_READY
        return seconds

    (tmp_path / "raw").write_bytes(os.urandom(DATA_MIB << 20))
    qemu_img(tmp_path, "convert", "-f", "raw", "-O", "qcow2", "raw", "qcow2")
    files = site.call("one.datastore.allocate", f"NAME={tenant.name} DS_MAD=fs TM_MAD=shared", -1)
    record = {}
    try:
        site.call("one.datastore.chown", files, tenant.id, -1)
        tenant.wait("datastore", files, lambda found: found.findtext("FREE_MB") != "0")
        with storage.serving(tmp_path, str(site.lab.gateway)) as url:
            for place, datastore in (("Ceph", tenant.find("datastore", "default")), ("files", files)):
                for name in ("raw", "qcow2"):
                    trials = [
                        [time_import(api, f"{url}/{name}", datastore) for api in (tenant.api, site)]
                        for _ in range(TRIALS)
                    ]
                    record[f"{name} to {place}"] = [
                        round(statistics.median(one), 1) for one in zip(*trials, strict=True)
                    ]
    finally:
        site.call("one.datastore.delete", files)
    bench.store("imports", record)
    figures.append(f"Imports, confined and by the driver: {record}")
    assert all(confined < 3 * driver for confined, driver in record.values())
