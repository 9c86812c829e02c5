"""An OSD on a real block device, on a host with its own kernel and udev."""

from __future__ import annotations

import dataclasses
from pathlib import Path

import pytest

from lab.hosts import disks, machines
from lab.hosts.inventory import read_lab
from tests.support.drift.play import ROOT, run
from tests.support.guests.cloud import Site
from tests.support.guests.hyperconverged import ceph
from tests.support.zone.api import wait_for

pytestmark = pytest.mark.soak
NAME = "store5"


def test_an_osd_survives_a_power_loss_that_renames_its_disk(site: Site, inventory: Path) -> None:
    addition = ROOT / "molecule/ceph-operations/own_kernel.yml"
    lab = read_lab(inventory, addition)
    site, host = dataclasses.replace(site, lab=lab), lab.host(NAME)
    machines.create(lab, inventory, [host])
    # Give the new OSD no weight: backfilling an emulated host is slow and tests nothing new.
    site.shell("one1", "ceph config set osd osd_crush_initial_weight 0")
    join = ("molecule/ceph-operations/join.yml", inventory, f"--inventory={addition}")
    run(*join).must_succeed()
    (number,) = next(node["children"] for node in ceph(site, "osd tree")["nodes"] if node["name"] == NAME)

    def started() -> int:
        return next(osd["up"] and osd["up_from"] for osd in ceph(site, "osd dump")["osds"] if osd["osd"] == number)

    first = wait_for(started, bool, 60)
    site.shell(NAME, "sync", 120)
    machines.power_cut(host)
    one, other = disks.files(host)
    one.rename(other.with_name("spare3.img"))
    machines.power_on(lab, host)
    assert wait_for(started, lambda epoch: epoch > first, 600) > first
    block = f"/var/lib/ceph/osd/ceph-{number}/block"
    owner = f"udevadm trigger --settle /dev/vdc; readlink {block}; stat --dereference --format %U {block}"
    assert site.shell(NAME, owner, 120).split() == ["/dev/vdc", "ceph"]
    # The inventory's /dev/vdb is now another, blank disk, which must not become an OSD.
    assert run(*join).must_succeed().changes == ()
