"""No front-end serves without a write that the zone has acknowledged. Each test leaves the cloud healthy."""

import contextlib
import dataclasses
import secrets
import xml.etree.ElementTree as ET
from collections.abc import Iterable, Iterator

import pytest

from lab.hosts.cgroups import groups
from tests.support.client.rpc import call
from tests.support.guests.cloud import ALL, ALL_OWNERS, Site
from tests.support.zone import api, database, raft
from tests.support.zone.api import wait_for

pytestmark = pytest.mark.usefixtures("real_opennebula")

RECOVERY_S = 400
PREFIX = "writes-"
ONE_AUTH = "/var/lib/one/.one/one_auth"
# The error of a full disk.
REFUSE = (
    "CREATE TRIGGER lab_refuse BEFORE INSERT ON template_pool FOR EACH ROW "
    "SIGNAL SQLSTATE 'HY000' SET MYSQL_ERRNO = 1114, MESSAGE_TEXT = 'The table is full'"
)
MARKED = "SELECT MAX(log_index) FROM logdb WHERE applied = 1"


def sql(site: Site, host: str, statement: str) -> str:
    return site.shell(host, f'mariadb --batch --skip-column-names opennebula --execute "{statement}"').strip()


def attempt(site: Site, host: str, command: str) -> str:
    """Return the output of a command that may fail, for example while a rebuild has dropped the database."""
    return site.machines[host].run(command).stdout


def read_start(site: Site, host: str) -> str:
    return site.shell(host, "systemctl show --value --property=InvocationID opennebula").strip()


def list_templates(site: Site) -> dict[str, int]:
    pool = ET.fromstring(site.call("one.templatepool.info", ALL_OWNERS, ALL, ALL))
    return {one.findtext("NAME", ""): int(one.findtext("ID", "")) for one in pool}


def create(site: Site) -> str:
    """Create a template as soon as the API accepts one, and return its name."""

    def allocate() -> str:
        name = PREFIX + secrets.token_hex(4)
        answer = call(site.api, "one.template.allocate", (site.session, f'NAME = "{name}"'), 20, site.ca)
        return name if answer.outcome == "acknowledged" else ""

    name = wait_for(allocate, bool, RECOVERY_S, 2)
    assert name, "the API accepts no writes"
    return name


def wait_until_applied(site: Site, leader: str, hosts: Iterable[str]) -> None:
    index = int(sql(site, leader, MARKED))
    for host in hosts:
        assert wait_for(lambda: int(sql(site, host, MARKED)), index.__le__, 60) >= index  # noqa: B023


@contextlib.contextmanager
def refusing(site: Site, hosts: list[str]) -> Iterator[None]:
    try:
        for host in hosts:
            sql(site, host, REFUSE)
        yield
    finally:
        for host in hosts:
            attempt(site, host, "mariadb --execute 'DROP TRIGGER IF EXISTS opennebula.lab_refuse'")


def list_problems(site: Site) -> list[str]:
    """Return the problems of the servers, and those that the first server's health agent reports."""
    name, endpoint = next(iter(site.endpoints.items()))
    health = attempt(site, name, f"curl --silent {endpoint.rpartition(':')[0]}:2640/health")
    return site.wrong(0) + ([] if '"problems": []' in health else [health])


@pytest.fixture
def names(site: Site) -> Iterator[list[str]]:
    """The leader and its followers, in a zone that is healthy before and after the test."""
    assert wait_for(lambda: list_problems(site), [].__eq__, RECOVERY_S, 2) == []
    leader = site.leader().name
    yield [leader, *(name for name in site.endpoints if name != leader)]
    for name in site.endpoints:
        site.shell(name, "systemctl start --no-block nebula-health-agent opennebula")
    create(site)
    assert wait_for(lambda: list_problems(site), [].__eq__, RECOVERY_S, 2) == []
    for name, number in list_templates(site).items():
        if name.startswith(PREFIX):
            site.call("one.template.delete", number, False)
    assert database.wait_until_equal({name: site.machines[name] for name in site.endpoints}, 120) == []


def test_follower_that_refused_a_write_without_its_agent_is_rebuilt(site: Site, names: list[str]) -> None:
    leader, follower, other = names
    starts = [read_start(site, name) for name in (leader, other)]
    site.shell(follower, "systemctl stop nebula-health-agent")
    with refusing(site, [follower]):
        name = create(site)
        wait_until_applied(site, leader, [follower])
    has_it = f"mariadb -BN opennebula --execute \"SELECT name FROM template_pool WHERE name = '{name}'\""
    assert not site.shell(follower, has_it)
    site.shell(follower, "systemctl start nebula-health-agent")
    assert wait_for(lambda: attempt(site, follower, has_it), bool, RECOVERY_S, 2)
    assert wait_for(lambda: list_problems(site), [].__eq__, RECOVERY_S, 2) == []
    assert set(site.shell(follower, "stat --format=%a /var/backups/nebula-ha/rebuild/*").split()) == {"600"}
    assert [read_start(site, name) for name in (leader, other)] == starts


def test_follower_that_refused_a_write_does_not_succeed_a_dead_leader(site: Site, names: list[str]) -> None:
    leader, *followers = names
    timeout = "grep -oP '^\\s*ELECTION_TIMEOUT_MS\\s*=\\s*\"?\\K\\d+' /etc/one/oned.conf"
    successor, other = sorted(followers, key=lambda name: int(site.shell(name, timeout)))
    with refusing(site, [successor]):
        name = create(site)
        site.shell(leader, "systemctl kill --kill-whom=main --signal=KILL opennebula; systemctl stop opennebula")
        wait_until_applied(site, leader, [successor])
    create(site)
    assert name in list_templates(site)
    assert raft.leader(site.servers(but=leader)) == other


def test_api_keeps_working_if_all_servers_refuse_a_write(site: Site, names: list[str]) -> None:
    starts = [read_start(site, name) for name in names]
    with refusing(site, names):
        answer = call(site.api, "one.template.allocate", (site.session, f'NAME = "{PREFIX}refused"'), 20, site.ca)
        wait_until_applied(site, names[0], names)
    assert answer.outcome != "acknowledged"

    def write() -> list[str]:
        site.call("one.template.allocate", f'NAME = "{PREFIX}{secrets.token_hex(4)}"')
        return list_problems(site)

    assert wait_for(write, bool, 20, 2) == []
    assert [read_start(site, name) for name in names] == starts


def test_frozen_leader_is_restarted_although_the_watchdog_kills_its_agent(site: Site, names: list[str]) -> None:
    leader = site.lab.host(names[0])
    start = read_start(site, leader.name)
    agent = site.shell(leader.name, "systemctl show --value --property=MainPID nebula-health-agent").strip()
    # The agent does nothing between the thaw and its kill, as after a freeze that outlasts its watchdog.
    site.shell(leader.name, f"kill -STOP {agent}")
    groups().freeze(leader)
    try:
        site.wait_for_other_leader(leader)
        name = create(site)
    finally:
        groups().freeze(leader, thaw=True)
        attempt(site, leader.name, f"kill -KILL {agent}")
    assert wait_for(lambda: read_start(site, leader.name), lambda found: found not in ("", start), 120, 2) != start
    assert "replaced it as the leader" in site.shell(leader.name, "journalctl -u nebula-health-agent --since=-3min")
    assert name in list_templates(site)


def write_session(site: Site, session: str) -> None:
    for name in site.endpoints:
        site.shell(name, f"echo '{session}' >{ONE_AUTH}")
    for name in site.endpoints:
        site.shell(name, "systemctl restart nebula-health-agent")


def test_failed_authentication_restarts_no_term_and_loses_no_write(site: Site, names: list[str]) -> None:
    """The absent server has the last real term in its log, and would win against any restarted one."""
    leader, follower, absent = names
    create(site)
    term = int(sql(site, leader, "SELECT term FROM logdb ORDER BY log_index DESC LIMIT 1"))
    changed = dataclasses.replace(site, session=f"oneadmin:{secrets.token_hex(12)}")
    kills = "journalctl -u nebula-health-agent --since=@{} | grep 'ended its Raft terms'"
    kills = kills.format(site.shell(leader, "date +%s").strip())

    def set_password(old: Site, new: Site) -> None:
        assert old.wrong(RECOVERY_S) == []
        arguments = (old.session, 0, new.session.partition(":")[2])
        assert call(site.endpoints[old.leader().name], "one.user.passwd", arguments, 30).outcome == "acknowledged"

    def write_directly() -> str:
        """Create a template at a leader. The API gates still have the old password."""
        name = PREFIX + secrets.token_hex(4)
        arguments = (changed.session, f'NAME = "{name}"')
        answers = (call(site.endpoints[host], "one.template.allocate", arguments, 10) for host in (leader, follower))
        return name if any(answer.outcome == "acknowledged" for answer in answers) else ""

    set_password(site, changed)
    try:
        try:
            wait_until_applied(site, leader, names)
            site.shell(absent, "systemctl stop opennebula", 200)
            site.shell(follower, "systemctl restart --no-block opennebula")
            assert wait_for(lambda: attempt(site, leader, kills), bool, RECOVERY_S, 2)
        finally:
            write_session(site, changed.session)
        written = {wait_for(write_directly, bool, RECOVERY_S, 2) for _template in range(5)}
        last = raft.leader(changed.servers(but=absent))
        assert last
        assert int(sql(site, last, "SELECT term FROM logdb ORDER BY log_index DESC LIMIT 1")) > term
        site.shell(last, "systemctl stop opennebula", 200)
        site.shell(absent, "systemctl start --no-block opennebula")
        assert wait_for(lambda: raft.leader(changed.servers(but=last)), bool, RECOVERY_S, 2)
    finally:
        for name in names:
            site.shell(name, "systemctl start --no-block opennebula")
        # In an idle zone, a returning server catches up only with the next write.
        wait_for(lambda: write_directly() and changed.wrong(10), [].__eq__, RECOVERY_S, 2)
        set_password(changed, site)
        write_session(site, site.session)
    api.wait_for_user(site.endpoints.values(), site.session, 60)
    create(site)
    assert written <= list_templates(site).keys()
    assert [sql(site, name, database.TERM_FALLS) for name in names] == [""] * 3
