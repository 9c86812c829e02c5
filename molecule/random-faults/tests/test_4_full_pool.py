"""A VM crashes while Ceph is full. Lowered ratios make it so without filling the disks."""

from typing import Any

import pytest

from tests.support.gray.cloud import wait_until_healthy
from tests.support.guests import qemu
from tests.support.guests.cloud import RUNNING, Site
from tests.support.status import read_status
from tests.support.zone.api import wait_for

pytestmark = pytest.mark.usefixtures("real_opennebula", "backup_server")

RATIOS = {"nearfull": 0.85, "backfillfull": 0.9, "full": 0.95}


def wait_for_problems(site: Site, *texts: str) -> dict[str, Any]:
    """Return a status whose problems have all these texts, and for which the HA manager has responded."""

    def is_complete(status: dict[str, Any]) -> bool:
        return bool(status["protection"]) and all(text in str(status["problems"]) for text in texts)

    status = wait_for(lambda: read_status(site.lab, "one1"), is_complete, 120, 2)
    assert is_complete(status), status["problems"]
    return status


def test_advised_ratio_ends_a_full_pool_and_a_crashed_vm_then_restarts(site: Site) -> None:
    wait_until_healthy(site)
    guest = next(one for one in site.guests().values() if one.state == RUNNING)
    try:
        site.shell("one1", "; ".join(f"ceph osd set-{name}-ratio 0.001" for name in RATIOS))
        assert wait_for_problems(site, "set-full-ratio")["protection"]["protected"] == 0
        qemu.kill(site, guest)
        status = wait_for_problems(site, "set-full-ratio", "cannot start while Ceph is full")
        assert not {"share_unwritable", "share_full", "ceph_full", "ceph_nearly_full"} & set(status["codes"])
        (full,) = (one for one in status["problems"] if one["code"] == "ceph_osd_full")
        site.shell("one1", full["next_step"].split("`")[1])
        site.running(guest.name)
        qemu.running(site, guest)
        site.shell("one1", "timeout 60 rbd create --size 4M one/probe && timeout 60 rbd rm --no-progress one/probe")
    finally:
        site.shell("one1", "; ".join(f"ceph osd set-{name}-ratio {value}" for name, value in RATIOS.items()))
    wait_until_healthy(site)
