"""Services end or restart under API writes and running VMs, and nobody helps."""

import json
import time
from collections.abc import Iterator
from pathlib import Path

import pytest

from lab.hosts import access, machines
from plugins.daemons.leader_services.reconcile import STARTED
from tests.support.client import trial
from tests.support.client.evaluation import compare_writes
from tests.support.client.run import Plan
from tests.support.gray.cloud import wait_until_healthy
from tests.support.guests import client, hyperconverged
from tests.support.guests.cloud import Site
from tests.support.units import has_restarted, read_units
from tests.support.zone import database, raft
from tests.support.zone.api import wait_for

ONED = "opennebula.service"
HEALTHY_S = 300


@pytest.fixture(scope="module")
def guests_keep_running(site: Site) -> Iterator[None]:
    """Require that each host's VM responds afterwards, without having restarted."""

    def read_boots() -> list[str]:
        records = [wait_for(lambda one=guest: client.ask(one.address, "record"), bool, 120) for guest in guests]
        assert all(records), records
        return [client.parse(record).boot for record in records]

    guests = hyperconverged.spread(site)
    boots = read_boots()
    yield
    assert read_boots() == boots


pytestmark = pytest.mark.usefixtures("guests_keep_running")


def test_every_service_restarts_after_any_exit(site: Site) -> None:
    wanted = {"Restart": "always", "RestartPreventExitStatus": "", "StartLimitIntervalUSec": "0"}
    for host in site.lab.hosts:
        units = read_units(site, host.name)
        assert ONED in units
        assert [name for name, unit in units.items() if wanted.items() - unit.items()] == []


@pytest.mark.parametrize("role", ["follower", "leader"])
def test_oned_returns_after_a_crash_of_mariadb(site: Site, tmp_path: Path, role: str) -> None:
    leader, prefix = site.leader(), f"crash-{time.time_ns()}-"
    host = next(one.name for one in site.lab.hosts if (one == leader) == (role == "leader"))
    oned, term = read_units(site, host)[ONED], raft.term(site.servers())
    with trial.client(tmp_path, Plan(site.api, site.session, prefix, ca=site.ca, interval=0.5)) as writer:
        site.shell(host, "systemctl kill --signal=KILL mariadb")
        assert has_restarted(site, host, oned)
        site.wait_for_api()
        writer.stop_at(time.time())
        calls = writer.ended(trial.SLACK)
    # Only the leader's crash may cause an election, and terms must not restart at 0.
    after = raft.term(site.servers())
    assert after > term if role == "leader" else after == term

    def compare() -> object:
        stored = {one.name: database.documents(site.machines[one.name], prefix) for one in site.lab.hosts}
        return compare_writes(calls, stored, prefix)

    assert wait_for(compare, lambda ledger: ledger.sound, 30).sound, compare()


def test_restart_of_networkd_on_all_hosts_leaves_the_network_as_it_was(site: Site) -> None:
    def read_network(host: str) -> list[object]:
        """The virtual IP may move."""
        links = json.loads(site.shell(host, "ip -json address"))
        return [
            [link.get(key) for key in ("ifname", "address", "mtu", "master")]
            + sorted({one["local"] for one in link["addr_info"]} - {str(site.lab.floating)})
            for link in links
        ] + [site.shell(host, "ip route")]

    before = {host.name: read_network(host.name) for host in site.lab.hosts}
    script = "systemctl restart systemd-networkd; /lib/systemd/systemd-networkd-wait-online --interface=br0"
    machines.each(lambda host: site.shell(host.name, script), site.lab.hosts)
    wait_until_healthy(site, HEALTHY_S)
    assert {name: read_network(name) for name in before} == before


@pytest.mark.slow
def test_every_service_returns_after_sigterm(site: Site) -> None:
    """After this signal most programs exit with status 0. The leader has the most services."""
    host = site.leader().name
    # The leader's services come first, because the end of oned makes the host a follower.
    for name in sorted(read_units(site, host), key=lambda name: (name not in STARTED, name)):
        if unit := read_units(site, host).get(name):
            site.shell(host, f"systemctl kill --signal=TERM {name}")
            access.wait_until_answering(site.lab, site.lab.host(host))
            assert has_restarted(site, host, unit), name
    wait_until_healthy(site, HEALTHY_S)


@pytest.mark.slow
def test_stopped_oned_stays_stopped_and_waits_for_a_stopped_mariadb(site: Site) -> None:
    host = next(one.name for one in site.lab.hosts if one != site.leader())
    show = f"systemctl show --value --property=SubState --property=StatusText {ONED} | sort"
    site.shell(host, f"systemctl stop {ONED} mariadb", 180)
    try:
        assert wait_for(lambda: site.shell(host, show).split(), ["dead"].__ne__, 20) == ["dead"]
        site.shell(host, f"systemctl start --no-block {ONED}")
        assert "MariaDB does not run" in wait_for(lambda: site.shell(host, show), lambda text: "MariaDB" in text, 60)
    finally:
        site.shell(host, f"systemctl start mariadb {ONED}", 180)
    wait_until_healthy(site, HEALTHY_S)
