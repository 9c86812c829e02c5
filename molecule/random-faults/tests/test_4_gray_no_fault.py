"""Load and unequal hardware take nothing out of service."""

import contextlib
import os
from pathlib import Path

import pytest

from tests.support.gray import faults, load
from tests.support.gray.cloud import read_relief, wait_until_healthy
from tests.support.guests.hyperconverged import ceph
from tests.support.zone.api import wait_for

SATURATED_S, BENCH_S, RECOVERY_S = 300, 90, 600
# The random writes of a disk with 7,200 rpm.
HARD_DISK_WRITES = 150


def read_service(site):
    """Return what any action on a link or a disk would change."""
    return {
        "measures": read_relief(site),
        "osds": [osd["up_from"] if osd["up"] else 0 for osd in ceph(site, "osd dump")["osds"]],
        "quorum": ceph(site, "quorum_status")["quorum_names"],
        "routes": [site.shell(host.name, "ip -4 route show table all type unicast") for host in site.lab.hosts],
        "guests": {name: guest.node for name, guest in site.guests().items() if name.startswith("gray-")},
    }


def assert_service_stays(site, seconds):
    before = read_service(site)
    assert wait_for(lambda: read_service(site), before.__ne__, seconds, 10) == before


@contextlib.contextmanager
def run_on(site, commands):
    """Run a command on each of these hosts, as a unit that ends by itself if the test is killed."""
    for host, command in commands.items():
        site.shell(host, f"systemd-run --collect --unit lab-load --property RuntimeMaxSec=600 {command}")
    try:
        yield
        assert all(site.machines[host].service("lab-load").is_running for host in commands)
    finally:
        for host in commands:
            site.shell(host, "! systemctl --quiet is-active lab-load || systemctl stop lab-load", 180)


@contextlib.contextmanager
def scratch_image(site, name, size):
    site.shell("one1", f"rbd info {name} || rbd create --size {size} {name}")
    try:
        yield
    finally:
        # Ceph keeps the watch of a killed client for 30 s.
        remove = f"until rbd rm --no-progress {name}; do sleep 2; done"
        site.shell("one1", f"timeout 280 sh -c '{remove}'", 300)


@contextlib.contextmanager
def rbd_bench(site):
    """Write large and small blocks from two hosts, as fast as they can."""
    sizes = {"one2": "4M", "one3": "4K"}
    bench = "rbd bench --io-type write --io-pattern rand --io-size {0} --io-total 100T one/load-{0}".format
    with contextlib.ExitStack() as stack:
        for size in sizes.values():
            stack.enter_context(scratch_image(site, f"one/load-{size}", "512M"))
        stack.enter_context(run_on(site, {host: bench(size) for host, size in sizes.items()}))
        yield


def is_clean(site):
    """Ceph's health is no measure of a recovery, because a warning of slow operations can last for a day."""
    states = ceph(site, "pg stat")["pg_summary"]["num_pg_by_state"]
    return all(state["name"].startswith("active+clean") for state in states)


def restart_osds(site, host, meanwhile="true"):
    try:
        site.shell(host.name, f"systemctl stop ceph-osd.target; {meanwhile}", 300)
    finally:
        site.shell(host.name, "systemctl start ceph-osd.target", 120)
    assert all(wait_for(lambda: read_service(site)["osds"], all, 120, 2))


@pytest.fixture(autouse=True)
def writers(prepared):
    wait_until_healthy(prepared)
    with load.writing(prepared, ["one1", "one2"]) as running:
        yield
    assert [violation for writer in running for violation in writer.list_violations()] == []


def test_saturated_cores_take_nothing_out_of_service(prepared):
    burn = f"sh -c '{'sha256sum /dev/zero & ' * os.cpu_count()}wait'"
    with run_on(prepared, {host.name: burn for host in prepared.lab.hosts}):
        assert_service_stays(prepared, SATURATED_S)


def test_rbd_bench_takes_nothing_out_of_service(prepared):
    with rbd_bench(prepared):
        assert_service_stays(prepared, SATURATED_S)


def test_recovery_takes_nothing_out_of_service(prepared):
    write = "rbd bench --io-type write --io-size 4M --io-total 2G one/missed"
    with scratch_image(prepared, "one/missed", "2G"):
        restart_osds(prepared, prepared.lab.host("one3"), write)
        assert not is_clean(prepared)
        before = read_service(prepared)
        assert wait_for(lambda: is_clean(prepared) or read_service(prepared) != before, bool, RECOVERY_S, 5)
        assert read_service(prepared) == before


def test_hard_disk_beside_ssds_stays_in_service(prepared):
    host = prepared.lab.host("one3")
    rotational = Path("/sys/block", faults.find_device(host).name, "queue/rotational")
    kind = rotational.read_text()
    rotational.write_text("1\n")
    try:
        with faults.slow_disk(host, HARD_DISK_WRITES):
            restart_osds(prepared, host)
            with rbd_bench(prepared):
                assert_service_stays(prepared, BENCH_S)
    finally:
        rotational.write_text(kind)
        restart_osds(prepared, host)
