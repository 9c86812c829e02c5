"""The fixture that selects the nodes for a test's VM, and cleans up after it."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from lab.hosts.plan import NODE
from tests.support.backup.steps import terminate
from tests.support.guests import qemu
from tests.support.guests.cloud import Site


def pytest_itemcollected(item: pytest.Item) -> None:
    item.add_marker(pytest.mark.soak)


@pytest.fixture
def followers(site: Site) -> Iterator[list[str]]:
    """The nodes that do not lead. Afterwards the logs are printed for pytest's report, and new VMs are terminated."""
    leader, earlier = site.leader().name, site.guests()
    yield [host.name for host in site.lab.of(NODE) if host.name != leader]
    for host in site.lab.of(NODE):
        print(site.shell(host.name, "journalctl --no-pager --lines=25 -u nebula-vm-failover -u nebula-cephfs"))
    for guest in (guest for name, guest in site.guests().items() if name not in earlier):
        print(guest, site.read_log(guest))
        # A throttled migration has to end first.
        for process in qemu.processes(site, guest):
            site.shell(process.node, f"virsh --connect qemu:///system migrate-setspeed one-{guest.number} 10000")
        terminate(site, site.running(guest.name))
        assert f"one-sys-{guest.number}-" not in site.shell("one1", "rbd ls one")
