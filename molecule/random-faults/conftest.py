"""The cloud of the gray failures."""

from collections.abc import Iterator

import pytest

from lab.guest import shell
from tests.support.gray import faults, load
from tests.support.guests.cloud import Site, provide
from tests.support.zone.api import wait_for


@pytest.fixture(scope="module")
def prepared(site: Site, declared_backups: None) -> Iterator[Site]:
    """The cloud with the guests' image, and with packets of a real network's size."""
    provide(site.lab, shell.built())
    load.provide_image(site)
    faults.send_single_packets(site)
    # A container inherits the lab server's congestion control. BBR would ignore loss, unlike Debian's CUBIC.
    setting = "/proc/sys/net/ipv4/tcp_congestion_control"
    for host in site.lab.hosts:
        site.shell(host.name, f"echo cubic >{setting} || echo reno >{setting}")
    yield site
    for name, guest in site.guests().items():
        if name.startswith("gray-"):
            site.call("one.vm.action", "terminate-hard", guest.number)
    assert wait_for(lambda: [name for name in site.guests() if name.startswith("gray-")], [].__eq__, site.timeout) == []
