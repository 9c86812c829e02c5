"""A host loses its storage link, but keeps its own monitor and OSDs, and the front-ends still reach it."""

from __future__ import annotations

import json
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from lab.hosts.plan import NODE
from plugins.daemons.vm_failover.guard import read_threads
from tests.support.backup.steps import terminate
from tests.support.guests import qemu
from tests.support.guests.client import Client
from tests.support.guests.cloud import Site
from tests.support.guests.hyperconverged import wait_until_healthy
from tests.support.zone.api import wait_for

NAME = "storage-link"
PORTS = "{ 3300, 6789, 6800-7300 }"
CHAINS = (
    f'chain {hook} {{\ntype filter hook {hook} priority -10\n{side} "lo" accept\n'
    f"tcp dport {PORTS} drop\ntcp sport {PORTS} drop\n}}\n"
    for hook, side in (("input", "iifname"), ("output", "oifname"))
)
CUT = f"nft -f - <<'END'\ntable inet lab_storage {{\n{''.join(CHAINS)}}}\nEND"
RESTORE = "nft add table inet lab_storage; nft delete table inet lab_storage"
# The node is fenced after 60 s, plus twice the time for which Ceph pauses for the other nodes.
REPORTED_S, RESTARTED_S = 150, 300


def read_status(site: Site, host: str, number: int) -> dict[str, Any]:
    """Return a VM's entry in the status, or an empty one during an election."""
    output = site.shell(host, "runuser -u oneadmin -- /usr/local/bin/nebula-vm-failover status --json || echo {}", 120)
    return next((vm for vm in json.loads(output).get("vms", ()) if vm["id"] == number), {})


def read_log(site: Site, host: str, since: float) -> str:
    units = "-u nebula-vm-failover -u nebula-vm-agent -u nebula-vm-guard"
    return site.shell(host, f"journalctl --no-pager --since @{int(since)} {units}")


@pytest.fixture
def began(site: Site) -> Iterator[float]:
    """The time at which the test began. Afterwards the logs are printed for pytest's report, and the VM is removed."""
    since = time.time()
    yield since
    for host in site.lab.of(NODE):
        site.shell(host.name, RESTORE)
        print(read_log(site, host.name, since))
    site.wait_for_api()
    print(guest := site.guests().get(NAME))
    site.wait_until_healthy(300)
    if guest:
        terminate(site, site.running(NAME))


def test_vm_restarts_elsewhere_when_the_leaders_host_loses_its_storage_link(
    site: Site, inventory: Path, began: float
) -> None:
    """The leader steps down, so this also covers a follower's host."""
    cut = site.leader().name
    others = [host.name for host in site.lab.of(NODE) if host.name != cut]
    guest = site.instantiate(NAME, node=cut)
    stale = qemu.running(site, guest)

    def status() -> dict[str, Any]:
        return read_status(site, others[0], guest.number)

    with Client(guest.address, 4, 1) as client:
        assert wait_for(lambda: client.answers, bool, 120), f"{guest} does not respond"
        before = wait_for(status, lambda vm: vm.get("state") == "protected", 90, every=3)
        assert before.get("state") == "protected", before
        boot, cut_at = client.answers[-1].record.boot, time.monotonic()
        site.shell(cut, CUT)

        reported = wait_for(status, lambda vm: vm.get("state") == "down", REPORTED_S, every=5)
        assert (reported.get("state"), "Ceph" in reported.get("reason", "")) == ("down", True), reported
        assert wait_for(lambda: any(one.started > cut_at for one in qemu.processes(site, guest)), bool, RESTARTED_S)
        # A thread that is blocked on the lost storage (D) stops as soon as it returns.
        threads = read_threads(stale.pid)
        assert {"T"} <= set(threads.values()) <= {"T", "D"}, f"the stale VM is not frozen: {threads}"
        assert wait_for(lambda: client.answers[-1].record.boot != boot, bool, 120), "the new VM does not respond"
        assert site.running(NAME).node in others
        assert [name for name, (_number, _serves, mark) in site.hosts().items() if mark] == [cut]
        assert "completed no I/O on Ceph" in read_log(site, cut, began)
        assert f"{cut} has lost" in "".join(read_log(site, name, began) for name in others)

        site.shell(cut, RESTORE)
        assert wait_for(lambda: stale not in qemu.processes(site, guest), bool, 180), "the stale VM remains"
        assert client.end() == []
    wait_until_healthy(site, inventory)
    assert len(qemu.processes(site, guest)) == 1
