"""A daemon or a host fails and returns. control-plane-failover has the return of a leader, and of a cut link."""

import contextlib

import pytest

from lab.hosts import access, machines
from tests.support.faults.injectors import lock_database, main_process
from tests.support.gray import load
from tests.support.gray.cloud import choose_hosts, wait_until_healthy
from tests.support.guests import trial
from tests.support.guests.hyperconverged import ceph
from tests.support.status import read_status
from tests.support.zone import api, raft
from tests.support.zone.api import wait_for

# Half of the first delay, and six times that of an ordinary restart.
HELD_S = 30
STOPS_WITHIN_S, RETURNS_WITHIN_S = 60, 240


@pytest.fixture(scope="module", autouse=True)
def healthy(site, declared_backups):
    wait_until_healthy(site)
    yield
    wait_until_healthy(site)


def read_leadership(site):
    servers = site.servers()
    return raft.leader(servers), raft.term(servers)


def test_osd_that_keeps_exiting_stays_out_until_an_operator_starts_it(site):
    (osd,) = ceph(site, "osd ls-tree one3")
    unit, record, machine = f"ceph-osd@{osd}.service", f"/run/nebula-ceph-restarts/{osd}", site.machines["one3"]

    def read_start():
        """Return the epoch in which the OSD came up, or 0 if it is down."""
        return next(one["up"] * one["up_from"] for one in ceph(site, "osd dump")["osds"] if one["osd"] == osd)

    def exit_osd():
        # The status is 0, as when an OSD has been marked down too often.
        machine.check_output("kill -TERM %s", str(main_process(machine, unit)))

    def read_substate():
        return machine.check_output("systemctl show --property=SubState --value %s", unit)

    site.shell("one3", f"rm -f {record}")
    first = read_start()
    try:
        exit_osd()
        assert wait_for(read_start, first.__lt__, 120, 2) > first
        exit_osd()
        assert wait_for(read_substate, "start-pre".__eq__, STOPS_WITHIN_S) == "start-pre"
        assert wait_for(read_substate, "start-pre".__ne__, HELD_S, 2) == "start-pre"
        assert "ceph_osd_down" in [problem["code"] for problem in read_status(site.lab, "one1")["problems"]]
    finally:
        site.shell("one3", f"systemctl restart {unit}", 120)
    assert not machine.file(record).exists
    assert wait_for(read_start, bool, 120, 2)


def locked_database(site, host):
    return lock_database(site.machines[host.name]).lasting()


@contextlib.contextmanager
def power_loss(site, host):
    trial.off(host)
    try:
        yield
    finally:
        machines.power_on(site.lab, host)
        access.close_masters(site.lab.masters)


@pytest.mark.parametrize("fault", [locked_database, power_loss])
def test_follower_returns_without_an_election(site, fault):
    site.wait_for_api()
    host, before, writer = choose_hosts(site, "follower")[0], read_leadership(site), load.ApiWriter(site)

    def follows():
        server = api.server(site.endpoints[host.name], site.session)
        return bool(server and server.state == raft.FOLLOWER)

    with writer.running():
        with fault(site, host):
            assert not wait_for(follows, lambda found: not found, STOPS_WITHIN_S)
            # That outlasts the 10 s after which the agent has oned killed for its database.
            writer.await_writes(15, STOPS_WITHIN_S)
        assert wait_for(follows, bool, RETURNS_WITHIN_S, 2)
        # A lagging server catches up only with a write.
        writer.await_writes(3, STOPS_WITHIN_S)
    site.wait_for_api()
    assert read_leadership(site) == before
    assert writer.list_violations() == []
