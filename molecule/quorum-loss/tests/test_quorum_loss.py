"""Permanent loss of two of three front-ends: recover.yml shows what would be lost, and recovers once confirmed."""

from __future__ import annotations

import dataclasses
import time
from pathlib import Path

import pytest

from lab.hosts import machines
from lab.hosts.plan import Lab
from tests.support.client.evaluation import Ledger, judge_ledger
from tests.support.drift.play import Run, run
from tests.support.members.by_hand import Frontend
from tests.support.members.runbook import commands
from tests.support.members.steps import Zone, settled, writing
from tests.support.zone import api, database
from tests.support.zone.raft import LEADER

NAMES = ("fe1", "fe2", "fe3")
PREFIX = "lost-"
# Seconds for the old zone to elect a leader, once the returned hosts give it a quorum again.
BACK_WITHIN = 90.0


@dataclasses.dataclass
class Story:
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


def old_zone_leads(zone: Zone, lost: tuple[str, str]) -> str:
    """Wait until the returned hosts have elected a leader among themselves, and return its name."""

    def leads() -> str:
        told = api.servers(zone.endpoints(lost), zone.session)
        return next((name for name in lost if (one := told[zone.frontends[name].endpoint]) and one.state == LEADER), "")

    return api.wait_for(leads, bool, BACK_WITHIN)


@pytest.fixture(scope="module")
def story(zone: Zone, lab: Lab, inventory: Path, figures: list[str]) -> Story:
    """Power off the leader and a follower, recover the zone, and power them on with their old zone."""
    assert api.wait_until_whole(zone.endpoints(NAMES), zone.session, 60) == []
    with writing(zone, f"{PREFIX}before", [zone.cloud.api]) as before:
        time.sleep(2)
    assert settled(zone, NAMES) == ([], [])
    leading = zone.leads(NAMES).name
    survivor = zone.follower(NAMES)
    lost = (leading, next(name for name in NAMES if name not in (leading, survivor.name)))
    for name in lost:
        machines.power_cut(lab.host(name))
    look, word, take_in = commands("Permanent loss of quorum", {"fe2": survivor.name})
    plan = run(look[0], inventory, *look[1])
    refused = run(word[0], inventory)
    said = time.monotonic()
    recovered = run(word[0], inventory, *word[1])
    figures.append(f"the zone was recovered from {survivor.name} in {time.monotonic() - said:.0f} s")
    with writing(zone, f"{PREFIX}alone", [zone.cloud.api]) as alone:
        for name in lost:
            machines.power_on(lab, lab.host(name))
        old_leader = old_zone_leads(zone, lost)
        # Keep writing: calls must go to the current leader, not to the old quorum.
        time.sleep(3)
    returned = run(take_in[0], inventory, *take_in[1])
    wrong, differing = settled(zone, NAMES)
    calls = [call for client in (*before, *alone) for call in client]
    held = {name: database.documents(zone.frontends[name].machine, PREFIX) for name in NAMES}
    again = run("playbooks/site.yml", inventory)
    ledger = judge_ledger(calls, held, PREFIX)
    return Story(survivor, lost, plan, refused, recovered, old_leader, returned, again, ledger, wrong, differing)


def test_recover_in_check_mode_shows_which_writes_would_be_lost(story: Story) -> None:
    story.plan.must_succeed()
    said = " ".join(story.plan.said)
    assert f"Writes that reached only {' and '.join(sorted(story.lost))} would be lost" in said, said
    assert f"{story.survivor.name} has the Raft log up to record" in said
    assert f"-e recover_survivor={story.survivor.name}" in said


def test_recover_changes_nothing_unless_the_survivor_is_named(story: Story) -> None:
    """The error message names the variable recover_survivor."""
    assert story.refused.returncode != 0
    assert f"-e recover_survivor={story.survivor.name}" in " ".join(story.refused.failures)
    assert not any(story.refused.changed.values()), story.refused.changes


def test_zone_recovers_from_the_named_survivor(story: Story) -> None:
    """The run also tells the operator to rejoin the lost hosts with site.yml."""
    story.recovered.must_succeed()
    assert "run nebula.ha.site to rejoin them" in " ".join(story.recovered.said)


def test_lost_servers_rejoin_the_recovered_zone(story: Story) -> None:
    """Before they rejoined, the lost servers had a quorum and a leader in the old zone."""
    assert story.old_leader in story.lost
    story.returned.must_succeed()
    assert story.wrong == []
    story.again.must_succeed()
    assert not any(story.again.changed.values()), story.again.changes


def test_no_acknowledged_write_is_lost(story: Story, figures: list[str]) -> None:
    """Earlier writes were on all three servers. The survivor's later ones are kept although the old quorum returned."""
    figures.append(f"{len(story.ledger.acknowledged)} writes acknowledged before and after")
    assert len(story.ledger.acknowledged) > 50
    assert story.ledger.sound, story.ledger
    assert story.differing == []
