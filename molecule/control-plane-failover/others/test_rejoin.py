"""An isolated leader with uncommitted writes rejoins, with or without a reboot, and its database does not diverge."""

from __future__ import annotations

import json
import os
import shlex
import time
from collections.abc import Mapping
from functools import partial
from typing import Any

import pytest
from testinfra.host import Host as Machine

from lab.hosts import machines
from lab.hosts.plan import Host
from tests.support.faults.injectors import cut_link
from tests.support.guests.cloud import Site
from tests.support.random_faults import observe
from tests.support.zone import api, database
from tests.support.zone.raft import leader, term

pytestmark = pytest.mark.soak
TRIALS = int(os.environ.get("RETURNS_TRIALS", "1"))
PENDING = 4
HEALTHY_WITHIN = 90.0
# An isolated leader's oned is killed within seconds, and systemd restarts it 5 s later.
HELD_WITHIN = 20.0
FOLLOWS_WITHIN = 60.0
# More than twice the longest election timeout.
CUT_FOR = 15.0

# Sends writes that cannot be committed. Each client times out, but oned keeps its record.
WRITES = """
import sys, threading, xmlrpc.client, http.client
endpoint, prefix, count = sys.argv[1], sys.argv[2], int(sys.argv[3])
session = open("/var/lib/one/.one/one_auth").readline().strip()
class Briefly(xmlrpc.client.Transport):
    def make_connection(self, host):
        return http.client.HTTPConnection(host, timeout=3)
def write(number):
    server = xmlrpc.client.ServerProxy(endpoint, transport=Briefly())
    try:
        server.one.document.allocate(session, f'NAME = "{prefix}{number}"', 4200)
    except OSError:
        pass
threads = [threading.Thread(target=write, args=(number,)) for number in range(count)]
[thread.start() for thread in threads]
[thread.join() for thread in threads]
"""
OUTLIVED = "/run/nebula-health-agent/outlived"
TAIL = "SELECT COUNT(*) FROM logdb WHERE log_index > (SELECT MAX(log_index) FROM logdb WHERE applied = '1')"


def run_inside(host: Host, *command: str) -> str:
    return observe.run_inside(host, shlex.join(command)).strip()


@pytest.mark.parametrize("number", range(TRIALS))
@pytest.mark.parametrize("way", ["reconnected", "powered_off"])
def test_rejoined_leader_has_the_same_database_as_the_other_servers(
    way: str, number: int, site: Site, frontends: Mapping[str, Machine], write: Any, figures: list[str]
) -> None:
    """The tables are equal, the logs are equal by index, term and SQL, and no record is left unapplied."""
    assert site.wrong(HEALTHY_WITHIN) == []
    old_leader = site.leader().name
    host, prefix = site.lab.host(old_leader), f"pending-{way}-{number}-{time.time_ns()}-"
    cut = cut_link(host)
    comes_back = cut.heal
    cut.do()
    try:
        run_inside(host, "python3", "-c", WRITES, site.endpoints[old_leader], prefix, str(PENDING))
        assert int(run_inside(host, "mariadb", "-BN", "opennebula", "-e", TAIL)) > 0, (
            "the isolated leader has no uncommitted record"
        )
        held = api.wait_for(lambda: _read_start_delay(host), bool, HELD_WITHIN)
        assert held and held["awaited"] == "majority", f"after {HELD_WITHIN:g} s without a quorum: {held}"
        assert _guard_survives_late_kill(host), "a late kill request also killed the start guard"
        new = api.wait_for(lambda: leader(site.servers(but=old_leader)), bool, HEALTHY_WITHIN)
        assert new
        elected = term(site.servers(but=old_leader))
        # These new Raft records replace the old leader's uncommitted ones.
        written = [write(site.endpoints[new], "committed") for _ in range(PENDING + 2)]
        if way == "powered_off":
            machines.power_cut(host)
            comes_back = partial(machines.power_on, site.lab, host)
    finally:
        comes_back()
    healed = time.monotonic()
    follows = api.wait_for(lambda: site.servers()[old_leader], bool, FOLLOWS_WITHIN)
    assert follows, "the former leader did not rejoin"
    figures.append(f"{way}: back after {time.monotonic() - healed:.0f} s")
    written.append(write(site.endpoints[new], "settle"))
    assert site.wrong(HEALTHY_WITHIN) == []
    assert term(site.servers()) == elected, "the former leader's return caused an election"
    assert database.wait_until_equal(frontends) == []
    for machine in frontends.values():
        assert database.unapplied(machine) == []
        assert set(written) <= set(database.documents(machine, ""))
        assert database.documents(machine, prefix) == []


def test_follower_that_was_cut_off_returns_without_an_election(site: Site, write: Any) -> None:
    assert site.wrong(HEALTHY_WITHIN) == []
    before, leading = site.servers(), site.leader().name
    with cut_link(site.lab.host(next(name for name in site.endpoints if name != leading))).lasting():
        until = time.monotonic() + CUT_FOR
        while time.monotonic() < until:
            write(site.endpoints[leading], "meanwhile")
            time.sleep(1)
    assert site.wrong(HEALTHY_WITHIN) == []
    assert term(site.servers()) == term(before), "the follower's return caused an election"


def _guard_survives_late_kill(host: Host) -> bool:
    """Return whether the start guard survives a second, late request to kill the isolated leader."""

    def guard() -> str:
        return run_inside(host, "systemctl", "show", "--property", "ControlPID", "--value", "opennebula")

    before = guard()
    run_inside(host, "touch", OUTLIVED)
    try:
        run_inside(host, "systemctl", "start", "nebula-outlived-leader.service")
    finally:
        run_inside(host, "rm", OUTLIVED)
    return before == guard() != "0"


def _read_start_delay(host: Host) -> dict[str, str]:
    """Return why the start guard delays oned, as the host's agent reports it."""
    url = f"http://{host.address}:2640/status"
    text = f"import urllib.request as r; print(r.urlopen('{url}', timeout=3).read().decode())"
    reason: dict[str, str] = json.loads(run_inside(host, "python3", "-c", text))["machine"]["held"] or {}
    return reason
