"""A manually built zone is adopted, grown, repaired and shrunk, without losing any client's writes."""

from __future__ import annotations

import dataclasses
import json
import time
from collections.abc import Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import Any

import pytest
from testinfra.host import Host as Machine

from lab.hosts import machines as hosts
from lab.hosts.cgroups import groups
from lab.hosts.plan import Lab
from tests.support.drift.play import Run, run
from tests.support.members import by_hand
from tests.support.members.by_hand import SOLO, Frontend
from tests.support.members.steps import Step, Zone, check, under_writes
from tests.support.units import assert_retired
from tests.support.zone import api, database

THREE, FIVE = ("fe1", "fe2", "fe3"), ("fe1", "fe2", "fe3", "fe4", "fe5")
ADOPT = {"one_adopt": True}
ALONE = "written-alone"
PURGED_WITHIN = 300.0


@dataclasses.dataclass
class Members(Zone):
    inventory: Path

    def play(self, playbook: str, names: Sequence[str], **variables: Any) -> Run:
        lines = self.folder / f"{'-'.join(names)}.yml"
        lines.write_text(json.dumps({"frontends": {"hosts": dict.fromkeys(names)}}))
        given = json.dumps({**ADOPT, **variables})
        return run(f"playbooks/{playbook}.yml", self.inventory, f"--inventory={lines}", "--extra-vars", given)


@pytest.fixture(scope="module")
def bare(
    lab: Lab, machines: Mapping[str, Machine], inventory: Path, cloud: Any, tmp_path_factory: pytest.TempPathFactory
) -> Members:
    frontends = {name: Frontend(lab.host(name), machines[name]) for name in FIVE}
    session = by_hand.credentials(by_hand.secrets(inventory))
    return Members(frontends, session, tmp_path_factory.mktemp("members"), cloud, inventory)


@pytest.fixture(scope="module")
def first_start(bare: Members, lab: Lab) -> float:
    """Seconds that site.yml needs to form a zone of five. The hosts are recreated afterwards."""
    made = bare.play("site", FIVE).must_succeed()
    took = made.seconds(
        "Start oned in solo mode on the first front-end", "Wait until the started servers form a healthy zone"
    )
    assert api.wait_until_healthy(bare.endpoints(FIVE), bare.session, 0) == []
    for host in lab.hosts:
        hosts.raze(host, groups())
    hosts.create(lab, bare.inventory)
    return took


@pytest.fixture(scope="module")
def manual_seconds(bare: Members, first_start: float) -> float:
    """Seconds that the manual, sequential procedure needs for three servers."""
    return by_hand.make_zone([bare.frontends[name] for name in THREE], by_hand.secrets(bare.inventory))


@pytest.fixture(scope="module")
def zone(bare: Members, manual_seconds: float) -> Members:
    """A manually built zone on three of the five hosts."""
    return bare


def test_new_zone_starts_its_servers_in_parallel(first_start: float, manual_seconds: float, figures: list[str]) -> None:
    """The time to form a zone is compared with the manual procedure, which adds the servers one by one."""
    figures.append(f"zone of 5 by site.yml: {first_start:.1f} s; of 3, one after the other: {manual_seconds:.1f} s")
    assert first_start < 2 * manual_seconds


@pytest.fixture(scope="module")
def adopted(zone: Members) -> Step:
    """Adopt the zone, which is refused without one_adopt. There is no balancer yet, so each server gets a client."""
    refused = zone.play("preflight", THREE, one_adopt=False)
    assert "set one_adopt: true to adopt the existing zone" in " ".join(refused.failures)
    return under_writes(zone, "adopted-", THREE, lambda: zone.play("site", THREE), zone.endpoints(THREE))


def test_manually_built_zone_keeps_serving_while_site_adopts_it(
    zone: Members, adopted: Step, figures: list[str]
) -> None:
    check(adopted, "adopted", figures)
    zone.play("site", THREE).must_change_nothing()


@pytest.fixture(scope="module")
def foreign(zone: Members, adopted: Step) -> Frontend:
    """A joining host that ran its own solo oned, and has data of its own."""
    frontend = zone.frontends["fe5"]
    by_hand.make_alone(frontend, by_hand.secrets(zone.inventory), ALONE)
    return frontend


def test_joining_hosts_database_is_not_replaced_if_it_has_its_own_data(zone: Members, foreign: Frontend) -> None:
    """The error lists the joining host's own rows and the variable that allows their loss. The zone is unchanged."""
    refused = zone.play("site", FIVE)
    said = " ".join(refused.failures)
    assert refused.returncode != 0
    assert "rows that the zone never had: 1 in document_pool (0)" in said, said
    assert f"""-e '{{"frontend_replace_databases": ["{foreign.name}"]}}'""" in said
    assert database.documents(foreign.machine, ALONE) == [ALONE]
    assert len(api.server(zone.leads(THREE).endpoint, zone.session).ids) == 3  # type: ignore[union-attr]


@pytest.fixture(scope="module")
def grown(zone: Members, foreign: Frontend) -> Step:
    """Allow the database to be replaced, and add both hosts."""
    return under_writes(
        zone, "grown-", FIVE, lambda: zone.play("site", FIVE, frontend_replace_databases=[foreign.name])
    )


def test_zone_grows_from_three_to_five_servers_under_writes(grown: Step, foreign: Frontend, figures: list[str]) -> None:
    check(grown, "3 to 5", figures)
    assert dump_contains(foreign, ALONE)


def dump_contains(frontend: Frontend, name: str) -> bool:
    """Return whether a dump in the host's root-only backup directory contains a document of this name."""
    folder = "/var/backups/nebula-ha"
    assert frontend.machine.check_output("stat --format '%%a %%U' %s", folder) == "700 root"
    return frontend.machine.run(f"zcat {folder}/*.sql.gz | grep --quiet %s", name).rc == 0


def reinstall(zone: Members, lab: Lab) -> None:
    """Reinstall a follower, which gives it new host keys."""
    frontend = zone.follower(FIVE)
    hosts.raze(frontend.host, groups())
    hosts.create(lab, zone.inventory, [frontend.host])


def drop(zone: Members, _lab: Lab) -> None:
    """Drop a follower's database, and leave the rest intact."""
    frontend = zone.follower(FIVE)
    frontend.run("systemctl stop opennebula")
    frontend.sql("DROP DATABASE opennebula; CREATE DATABASE opennebula")


def fall_behind_the_log(zone: Members, _lab: Lab) -> None:
    """Stop a follower until the leader has purged the records that it lacks."""
    frontend = zone.follower(FIVE)
    frontend.run("systemctl stop opennebula")
    leading = zone.leads([name for name in FIVE if name != frontend.name])
    last = int(database.query(frontend.machine, "SELECT MAX(log_index) FROM logdb")[0][0])
    deadline = time.monotonic() + PURGED_WITHIN
    while int(database.query(leading.machine, "SELECT MIN(log_index) FROM logdb WHERE log_index > 0")[0][0]) <= last:
        assert time.monotonic() < deadline, "the leader has not purged the records that the follower lacks"
        for _ in range(100):
            name = f'NAME = "outrun-{time.time_ns()}"'
            api.ask(leading.endpoint, zone.session, "one.document.allocate", name, 4200)


def skip(zone: Members, frontend: Frontend) -> None:
    """Make a server skip one Raft record, as happens when an isolated leader returns. It does not rebuild itself."""
    frontend.run("sed -i /rebuild_directory/d /etc/nebula-ha/health-agent.json")
    frontend.run("systemctl restart nebula-health-agent")
    api.ask(zone.leads(FIVE).endpoint, zone.session, "one.document.allocate", 'NAME = "skipped"', 4200)
    api.ask(zone.leads(FIVE).endpoint, zone.session, "one.document.allocate", 'NAME = "after it"', 4200)
    assert api.wait_for(lambda: database.documents(frontend.machine, "after it"), bool, 20)
    frontend.run("systemctl stop opennebula")
    frontend.sql(
        "DELETE FROM opennebula.document_pool WHERE name = 'skipped'; UPDATE opennebula.logdb SET applied = 0 "
        "ORDER BY log_index DESC LIMIT 3; UPDATE opennebula.logdb SET applied = 1 ORDER BY log_index DESC LIMIT 1"
    )
    frontend.run("systemctl start opennebula")
    assert database.unapplied(frontend.machine)
    api.wait_until_healthy(zone.endpoints(FIVE), zone.session, 60)


def skip_leading(zone: Members, _lab: Lab) -> None:
    """Make the leader skip a Raft record, so that its database must not be copied to other servers."""
    frontend = zone.leads(FIVE)
    skip(zone, frontend)
    others = [name for name in FIVE if name != frontend.name]
    for _ in range(10):
        if zone.leads(FIVE) == frontend:
            return
        zone.leads(others).run("systemctl restart opennebula")
        api.wait_until_healthy(zone.endpoints(FIVE), zone.session, 60)
    raise AssertionError(f"{frontend.name} did not become the leader after ten leader restarts")


def use_duplicate_id(zone: Members, _lab: Lab) -> None:
    frontend = zone.follower(FIVE)
    own = api.server(frontend.endpoint, zone.session)
    assert own
    frontend.restart_as(next(number for number in own.ids.values() if number != own.server_id))


def run_solo(zone: Members, _lab: Lab) -> Frontend:
    frontend = zone.follower(FIVE)
    frontend.restart_as(-1)
    frontend.becomes(SOLO, zone.session)
    return frontend


BROKEN = {
    "reinstalled": reinstall,
    "without its database": drop,
    "out of the leader's log": fall_behind_the_log,
    "a follower that skipped a record": lambda zone, _lab: skip(zone, zone.follower(FIVE)),
    "a leader that skipped a record": skip_leading,
    "with the id of another": use_duplicate_id,
    "with an id that nobody has": lambda zone, _lab: zone.follower(FIVE).restart_as(99),
    "solo": run_solo,
}


@pytest.mark.usefixtures("grown")
@pytest.mark.parametrize("how", BROKEN, ids=lambda text: text.replace(" ", "-").replace("'", ""))
def test_site_repairs_a_broken_server(zone: Members, lab: Lab, how: str, figures: list[str]) -> None:
    BROKEN[how](zone, lab)
    step = under_writes(zone, f"repaired-{list(BROKEN).index(how)}-", FIVE, lambda: zone.play("site", FIVE))
    assert any("Copy the zone's database" in change.task for change in step.play.changes)
    check(step, how, figures)
    zone.play("site", FIVE).must_change_nothing()


def test_database_written_in_solo_mode_is_replaced_only_on_request(zone: Members, lab: Lab, grown: Step) -> None:
    """The replaced database is kept as a dump."""
    frontend = run_solo(zone, lab)
    name = f"{ALONE}-by-{frontend.name}"
    api.ask(frontend.endpoint, zone.session, "one.document.allocate", f'NAME = "{name}"', 4200)
    refused = zone.play("site", FIVE)
    assert refused.returncode != 0
    assert f"{frontend.name} runs in solo mode although it is server" in " ".join(refused.failures)
    step = under_writes(
        zone, "said-", FIVE, lambda: zone.play("site", FIVE, frontend_replace_databases=[frontend.name])
    )
    check(step, "solo with writes of its own", [])
    assert dump_contains(frontend, name)


@pytest.mark.usefixtures("grown")
def test_leader_and_follower_are_removed_and_added_again_under_writes(zone: Members, figures: list[str]) -> None:
    leading = zone.leads(FIVE).name
    names = (leading, next(name for name in reversed(FIVE) if name != leading))
    rest = tuple(name for name in FIVE if name not in names)
    remove = partial(zone.play, "remove", FIVE, remove_host=",".join(names), remove_confirm=True)
    check(under_writes(zone, "shrunk-", rest, remove), "5 to 3", figures)
    # A deleted server that kept running would request votes forever.
    for name in names:
        assert_retired(zone.frontends[name].machine, "opennebula", "mariadb", "nebula-health-agent")
    status = api.server(zone.leads(rest).endpoint, zone.session)
    assert status
    assert set(status.ids) == set(zone.endpoints(rest))
    # The first run shortens the election timeouts of servers that moved up in rank.
    zone.play("site", rest).must_succeed()
    zone.play("site", rest).must_change_nothing()
    # Their databases are only outdated copies of the zone's, so replacing them needs no confirmation.
    check(under_writes(zone, "back-", FIVE, lambda: zone.play("site", FIVE)), "two come back", figures)
