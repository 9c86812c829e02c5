"""Permanent loss of two of three front-ends: recover.yml shows what would be lost, and recovers once confirmed."""

from __future__ import annotations

import dataclasses
import time
from pathlib import Path
from typing import Any

import pytest

from lab.hosts import machines
from lab.hosts.plan import Lab
from tests.support.client.evaluation import Ledger, compare_writes
from tests.support.drift.play import Run, run
from tests.support.members.by_hand import Frontend
from tests.support.members.runbook import commands
from tests.support.members.steps import Zone, settled, writing
from tests.support.status import read_status
from tests.support.zone import api, database
from tests.support.zone.raft import LEADER

NAMES = ("fe1", "fe2", "fe3")
PREFIX = "lost-"
# Seconds for the old zone to elect a leader, once the returned hosts give it a quorum again.
BACK_WITHIN = 90.0


@dataclasses.dataclass
class Recovery:
    """The results of the runs, from the loss of the hosts to their return."""

    survivor: Frontend
    lost: tuple[str, str]
    plan: Run
    refused: Run
    recovered: Run
    old_leader: str
    returned: Run
    again: Run
    ledger: Ledger
    wrong: list[str]
    differing: list[str]
    status: dict[str, Any]


def old_zone_leads(zone: Zone, lost: tuple[str, str]) -> str:
    """Wait until the returned hosts have elected a leader among themselves, and return its name."""

    def leads() -> str:
        servers = api.servers(zone.endpoints(lost), zone.session)
        return next(
            (name for name in lost if (one := servers[zone.frontends[name].endpoint]) and one.state == LEADER), ""
        )

    return api.wait_for(leads, bool, BACK_WITHIN)


@pytest.fixture(scope="module")
def recovery(zone: Zone, lab: Lab, inventory: Path, figures: list[str]) -> Recovery:
    """Power off the leader and a follower, recover the zone, and power them on with their old zone."""
    assert api.wait_until_healthy(zone.endpoints(NAMES), zone.session, 60) == []
    with writing(zone, f"{PREFIX}before", [zone.cloud.api]) as before:
        time.sleep(2)
    assert settled(zone, NAMES) == ([], [])
    leading = zone.leads(NAMES).name
    survivor = zone.follower(NAMES)
    lost = (leading, next(name for name in NAMES if name not in (leading, survivor.name)))
    for name in lost:
        machines.power_cut(lab.host(name))
    check_command, recover_command, rejoin_command = commands("Permanent loss of quorum", {"fe2": survivor.name})
    plan = run(check_command[0], inventory, *check_command[1])
    status = read_status(lab, survivor.name)
    refused = run(recover_command[0], inventory)
    said = time.monotonic()
    recovered = run(recover_command[0], inventory, *recover_command[1])
    figures.append(f"the zone was recovered from {survivor.name} in {time.monotonic() - said:.0f} s")
    with writing(zone, f"{PREFIX}alone", [zone.cloud.api]) as alone:
        for name in lost:
            machines.power_on(lab, lab.host(name))
        old_leader = old_zone_leads(zone, lost)
        # Let the client keep writing: its calls must go to the recovered leader, not to the returned hosts' old leader.
        time.sleep(3)
    returned = run(rejoin_command[0], inventory, *rejoin_command[1])
    wrong, differing = settled(zone, NAMES)
    calls = [call for client in (*before, *alone) for call in client]
    held = {name: database.documents(zone.frontends[name].machine, PREFIX) for name in NAMES}
    again = run("playbooks/site.yml", inventory)
    ledger = compare_writes(calls, held, PREFIX)
    return Recovery(
        survivor, lost, plan, refused, recovered, old_leader, returned, again, ledger, wrong, differing, status
    )


def test_recover_in_check_mode_shows_which_writes_would_be_lost(recovery: Recovery) -> None:
    recovery.plan.must_succeed()
    said = " ".join(recovery.plan.debug_lines)
    assert f"Writes that reached only {' and '.join(sorted(recovery.lost))} would be lost" in said, said
    assert f"{recovery.survivor.name} has the Raft log up to record" in said
    assert f"-e recover_survivor={recovery.survivor.name}" in said


def test_recover_changes_nothing_unless_the_operator_names_the_surviving_front_end(recovery: Recovery) -> None:
    """The error message of recover.yml names the variable recover_survivor."""
    assert recovery.refused.returncode != 0
    assert f"-e recover_survivor={recovery.survivor.name}" in " ".join(recovery.refused.failures)
    assert not any(recovery.refused.changed.values()), recovery.refused.changes


def test_zone_without_quorum_is_recovered_from_the_surviving_front_end(recovery: Recovery) -> None:
    """recover.yml also tells the operator to rejoin the lost hosts with site.yml."""
    recovery.recovered.must_succeed()
    assert "run nebula.ha.site to rejoin them" in " ".join(recovery.recovered.debug_lines)


def test_lost_servers_rejoin_the_recovered_zone(recovery: Recovery) -> None:
    """Before they rejoined, the lost servers had a quorum and a leader in the old zone."""
    assert recovery.old_leader in recovery.lost
    recovery.returned.must_succeed()
    assert recovery.wrong == []
    recovery.again.must_succeed()
    assert not any(recovery.again.changed.values()), recovery.again.changes


def test_no_acknowledged_write_is_lost(recovery: Recovery, figures: list[str]) -> None:
    """Writes from before the quorum loss are kept, and so are the survivor's later ones after the lost hosts return."""
    figures.append(f"{len(recovery.ledger.acknowledged)} writes acknowledged before and after")
    assert len(recovery.ledger.acknowledged) > 50
    assert recovery.ledger.sound, recovery.ledger
    assert recovery.differing == []


def test_nebula_ha_works_without_quorum(recovery: Recovery) -> None:
    status = recovery.status
    assert (status["exit"], status["leader"], status["reaches_quorum"]) == (2, None, False)
    assert status["down"] == sorted(recovery.lost)
    assert "no_quorum" in status["codes"]
