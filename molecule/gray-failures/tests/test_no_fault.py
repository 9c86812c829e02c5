"""Load and unequal hardware take nothing out of service."""

from __future__ import annotations

import contextlib
import os
from pathlib import Path

import pytest

from tests.support.gray import faults, load
from tests.support.gray.cloud import wait_until_healthy
from tests.support.guests.hyperconverged import ceph
from tests.support.zone.api import wait_for

SATURATED_S, BENCH_S = 300, 90
# The random writes of a disk with 7,200 rpm.
HARD_DISK_WRITES = 150


def read_service(site):
    """Return what any action on a link or a disk would change."""
    return {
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
def rbd_bench(site):
    """Write large and small blocks from two hosts, as fast as they can."""
    sizes = {"one2": "4M", "one3": "4K"}
    bench = "rbd bench --io-type write --io-pattern rand --io-size {0} --io-total 100T one/load-{0}".format
    for host, size in sizes.items():
        site.shell(host, f"rbd info one/load-{size} || rbd create --size 512M one/load-{size}")
    with run_on(site, {host: bench(size) for host, size in sizes.items()}):
        yield
    for host, size in sizes.items():
        site.shell(host, f"until rbd rm --no-progress one/load-{size}; do sleep 2; done", 300)


def restart_osds(site, host, meanwhile="true"):
    site.shell(host.name, f"systemctl stop ceph-osd.target; {meanwhile}; systemctl start ceph-osd.target", 300)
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
        assert_service_stays(prepared, BENCH_S)


def test_recovery_takes_nothing_out_of_service(prepared):
    write = "rbd create --size 2G one/missed; rbd bench --io-type write --io-size 4M --io-total 2G one/missed"
    restart_osds(prepared, prepared.lab.host("one3"), write)
    before = read_service(prepared)

    def has_recovered_or_changed():
        return ceph(prepared, "health")["status"] == "HEALTH_OK" or read_service(prepared) != before

    assert ceph(prepared, "health")["status"] != "HEALTH_OK"
    assert wait_for(has_recovered_or_changed, bool, 900, 5)
    assert read_service(prepared) == before
    prepared.shell("one3", "rbd rm --no-progress one/missed", 300)


def test_hard_disk_beside_ssds_stays_in_service(prepared):
    host = prepared.lab.host("one3")
    rotational = Path("/sys/block", faults.find_device(host).name, "queue/rotational")
    rotational.write_text("1\n")
    try:
        with faults.slow_disk(host, HARD_DISK_WRITES):
            restart_osds(prepared, host)
            with rbd_bench(prepared):
                assert_service_stays(prepared, BENCH_S)
    finally:
        rotational.write_text("0\n")
        restart_osds(prepared, host)
