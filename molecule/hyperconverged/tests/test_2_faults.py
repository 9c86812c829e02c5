"""Hosts lose their power or their link while each runs a VM that writes synced records."""

from __future__ import annotations

import dataclasses
import json
import os
from collections.abc import Callable
from pathlib import Path

import pytest

from lab.hosts.plan import Host
from tests.drift.play import ROOT
from tests.guests import hyperconverged
from tests.guests.cloud import Site
from tests.guests.hyperconverged import Outage, ceph, health, whole
from tests.zone.ask import wait_for

# Wide bounds, which Ceph's default timers would still miss. make bench gives the figures.
STALL_S, BACK_S, API_PAUSE_S = 25.0, 150.0, 25.0
HEAVY_IO_S = int(os.environ.get("HCI_HEAVY_IO_S", "600"))
FIGURES = ROOT / "tests" / "output" / "hyperconverged.jsonl"

Strike = Callable[[list[Host], str], Outage]


@pytest.fixture
def strike(site: Site, inventory: Path, auth_file: Path, tmp_path: Path, figures: list[str]) -> Strike:
    """Inject a fault, require that nothing is lost, and wait until the cloud is healthy without a command."""

    def inject(hosts: list[Host], fault: str) -> Outage:
        outage = hyperconverged.strike(site, hosts, fault, auth_file, tmp_path)
        figures.append(str(outage))
        with FIGURES.open("a") as lines:
            lines.write(json.dumps(dataclasses.asdict(outage)) + "\n")
        assert outage.wrong == []
        hyperconverged.wait_until_healthy(site, inventory)
        return outage

    return inject


def assert_brief(outage: Outage) -> None:
    assert outage.stall < STALL_S
    assert outage.back < BACK_S
    assert outage.api_pause < API_PAUSE_S


def test_the_leaders_host_loses_power(site: Site, strike: Strike) -> None:
    assert_brief(strike([site.leader()], "power"))


@whole
@pytest.mark.parametrize("name", ["one1", "one2", "one3"])
@pytest.mark.parametrize("fault", ["power", "link"])
def test_each_host_may_fail(site: Site, strike: Strike, fault: str, name: str) -> None:
    assert_brief(strike([site.lab.host(name)], fault))


@whole
def test_all_hosts_lose_power(site: Site, strike: Strike) -> None:
    assert strike(list(site.lab.hosts), "power").back < hyperconverged.BACK_WITHIN_S


@whole
def test_a_blocklisted_leader_steps_down(site: Site, inventory: Path) -> None:
    """The entry is an operator's, so the HA manager does not remove it."""
    leader = site.leader()
    other = next(host.name for host in site.lab.hosts if host != leader)
    for guest in hyperconverged.spread(site):
        site.move(guest, other if guest.node == leader.name else guest.node)
    site.shell(other, f"ceph osd blocklist add {leader.address}")
    try:
        journal = "journalctl --unit nebula-vm-failover --since -2min --output cat"
        assert "another one leads" in wait_for(
            lambda: site.shell(leader.name, journal), lambda log: "leads." in log, 90
        )
        site.wait_for_api()
        assert site.leader() != leader
        assert "ceph_blocklisted" in health(inventory)["codes"]
    finally:
        site.shell(other, f"ceph osd blocklist rm {leader.address}")
    hyperconverged.wait_until_healthy(site, inventory)


@whole
def test_heavy_io_marks_no_osd_down(site: Site, figures: list[str]) -> None:
    """Two hosts write large and small blocks as fast as they can."""

    def starts() -> list[int]:
        return [osd["up_from"] if osd["up"] else 0 for osd in ceph(site, "osd dump")["osds"]]

    before = starts()
    for host, size in (("one2", "4M"), ("one3", "4K")):
        bench = f"rbd bench --io-type write --io-pattern rand --io-size {size} --io-total 100T one/load-{size}"
        load = f"systemd-run --collect --unit lab-load --property RuntimeMaxSec={HEAVY_IO_S} {bench}"
        site.shell(host, f"rbd create --size 1G one/load-{size}; {load}")
    after = wait_for(starts, lambda now: now != before, HEAVY_IO_S)
    for host, size in (("one2", "4M"), ("one3", "4K")):
        site.shell(host, "! systemctl --quiet is-active lab-load || systemctl stop lab-load")
        rate = site.shell(host, "journalctl --unit lab-load --output cat | grep /s | tail -1").split()
        assert rate, "the load did not run"
        figures.append(f"{HEAVY_IO_S} s of {size} writes: {' '.join(rate[1:2])} operations")
        site.shell(host, f"until rbd rm --no-progress one/load-{size}; do sleep 2; done", 180)
    assert after == before
