"""Faults of a switch port and of a disk. They are injected outside the hosts, which can neither see nor end them."""

from __future__ import annotations

import contextlib
import json
import os
import threading
from collections.abc import Iterator
from pathlib import Path

import pytest

from lab.hosts import disks, network
from lab.hosts.plan import Host
from lab.hosts.run import run
from tests.support.guests.cloud import Site
from tests.support.pace import in_background

NIC, STORAGE_NIC = "host0", "host1"
# cgroup v1's limit for all processes, so that it also holds for an OSD that has restarted.
THROTTLE = Path("/sys/fs/cgroup/blkio/blkio.throttle.write_iops_device")


def get_port(host: Host, nic: str) -> str:
    return host.link if nic == NIC else host.storage_link


def send_single_packets(site: Site) -> None:
    """Turn off segmentation offload. A veth passes 64 KiB at once, which a fault would treat as one large packet."""
    run(["ip", "link", "set", site.lab.bridge, "gso_max_segs", "1"])
    for host in site.lab.hosts:
        site.shell(host.name, "for nic in /sys/class/net/host?; do ip link set ${nic##*/} gso_max_segs 1; done")


@contextlib.contextmanager
def drop(site: Site, port: str, received: str, sent: str) -> Iterator[None]:
    """Drop the matching frames that a switch port receives and sends, and require that there were some.

    An empty match leaves its direction alone.
    """
    table = f"fault_{port}"
    chains = (
        f'chain {hook}_frames {{ type filter hook {hook} device "{port}" priority 0; {match} counter drop; }};'
        for hook, match in (("ingress", received), ("egress", sent))
        if match
    )
    run(["nft", "-f", "-"], stdin=f"table netdev {table} {{ {' '.join(chains)} }}\n")
    try:
        yield
        listing = json.loads(run(["nft", "--json", "list", "table", "netdev", table]))["nftables"]
        assert any(item["rule"]["expr"][-2]["counter"]["packets"] for item in listing if "rule" in item)
    finally:
        run(["nft", "delete", "table", "netdev", table])


def break_path(site: Site, host: Host, peer: Host, nic: str = NIC) -> contextlib.AbstractContextManager[None]:
    """Drop the frames between two hosts, as a dead member of a bond does."""

    def read_mac(end: Host) -> str:
        device = f"/sys/class/net/{nic}"
        return site.shell(end.name, f"cat {device}/master/address 2>/dev/null || cat {device}/address").strip()

    own, other = read_mac(host), read_mac(peer)
    match = "ether saddr {} ether daddr {}".format
    return drop(site, get_port(host, nic), match(own, other), match(other, own))


def drop_large_packets(site: Site, host: Host, nic: str = NIC) -> contextlib.AbstractContextManager[None]:
    """Give a host's switch port an MTU of 1400."""
    return drop(site, get_port(host, nic), "ip length > 1400", "ip length > 1400")


def lose_packets(site: Site, host: Host, percent: int) -> contextlib.AbstractContextManager[None]:
    """Lose a share of a host's frames in each direction."""
    return drop(site, host.link, *[f"numgen random mod 100 <= {percent - 1}"] * 2)


@contextlib.contextmanager
def flap(host: Host, down_s: float = 5, up_s: float = 15) -> Iterator[None]:
    """Take a host's link down again and again, each time too briefly for the host to count as failed."""

    def repeat(ends: threading.Event) -> None:
        while not ends.is_set():
            network.switch(host, "down")
            ends.wait(down_s)
            network.switch(host, "up")
            ends.wait(up_s)

    with in_background(repeat):
        yield


def find_device(host: Host) -> Path:
    return Path(run(["losetup", "--noheadings", "--output=NAME", "--associated", disks.files(host)[0]]).strip())


@contextlib.contextmanager
def slow_disk(host: Host, writes_per_second: int = 5) -> Iterator[None]:
    if not THROTTLE.exists():
        pytest.skip("needs the blkio controller of cgroup v1")
    number = find_device(host).stat().st_rdev
    device = f"{os.major(number)}:{os.minor(number)}"
    THROTTLE.write_text(f"{device} {writes_per_second}")
    try:
        yield
    finally:
        THROTTLE.write_text(f"{device} 0")
