"""Virtual machines survive their node: back within the limit, once, with every record that was answered."""

from __future__ import annotations

import json
import os
import secrets
import time
from collections.abc import Iterator, Mapping
from functools import partial
from pathlib import Path
from typing import Any

import pytest
from testinfra.host import Host as Machine

from lab.hosts import network
from lab.hosts.plan import NODE, Lab
from tests.drift.play import run
from tests.guests import bench, board, trial
from tests.guests.cloud import RUNNING, Guest, Site, boards_of, provide, resources
from tests.zone.ask import wait_for

WHOLE = bool(os.environ.get("GUESTS_WHOLE"))
USER = "operator"
DISABLE = 1
# Seconds in which the failover would have acted, had it not been told to leave something alone.
QUIET_S = 30.0

slow = pytest.mark.skipif(not WHOLE, reason="needs GUESTS_WHOLE=1, as in make test-all")


@pytest.fixture(scope="module")
def site(
    lab: Lab,
    inventory: Path,
    cloud: Any,
    session: str,
    endpoints: Mapping[str, str],
    machines: Mapping[str, Machine],
    tmp_path_factory: pytest.TempPathFactory,
) -> Iterator[Site]:
    """The cloud with a network, an image, a template, and a board for each node."""
    folder, password = tmp_path_factory.mktemp("guests"), secrets.token_hex(16)
    provide(lab)
    with board.serving(lab, USER, password, folder) as boards:
        (folder / "variables.json").write_text(json.dumps({**resources(lab), **boards_of(boards, USER, password)}))
        run("molecule/guests/guests.yml", inventory, "-e", f"@{folder / 'variables.json'}").must_succeed()
        yield Site(lab, cloud.api, cloud.ca, session, endpoints, machines, boards)


@pytest.fixture(scope="module")
def guest(site: Site) -> Guest:
    """A virtual machine that shall survive."""
    return site.kept()


@pytest.mark.parametrize("fault", bench.faults("guests", trial.FAULTS if WHOLE else ["power"]))
def test_a_virtual_machine_survives_its_node(site: Site, guest: Guest, fault: str, figures: list[str]) -> None:
    """And one whose owner wants it so stays off."""
    here = site.running(guest.name)
    left = site.move(site.start(f"left-{secrets.token_hex(3)}", 'NEBULA_HA_FAILOVER = "NO"'), here.node)
    done = trial.try_one(site, here, fault)
    figures.append(f"{fault}: back after {done.seconds:.1f} s, {done.records} records answered")
    bench.keep("guests", done)
    assert done.wrong == []
    assert done.seconds < trial.BACK_WITHIN
    assert site.running(guest.name).node != here.node
    assert site.guests()[left.name].state != RUNNING
    site.call("one.vm.action", "terminate-hard", left.number)


def test_ssh_gives_up_a_dead_node(site: Site) -> None:
    """OpenNebula's does; nobody else's is changed."""
    leader = site.machines[site.leader().name]

    def limited(user: str, host: str) -> bool:
        return "connecttimeout 10" in leader.check_output("runuser -u %s -- ssh -G %s", user, host).splitlines()

    assert (limited("oneadmin", "node2"), limited("oneadmin", "fe1"), limited("root", "node2")) == (True, False, False)


@slow
def test_two_silent_nodes_are_only_told_of(site: Site, guest: Guest) -> None:
    """As when a switch fails: what runs goes on."""
    nodes = site.lab.of(NODE)

    def outage() -> None:
        for node in nodes:
            network.switch(node, "down")
        assert "assuming a network failure" in wait_for(site.waits, bool, 60)
        for node in nodes:
            network.switch(node, "up")

    seen = trial.watched(site.running(guest.name), outage)
    assert (seen.wrong, seen.restarted) == ([], False)
    site.whole()


@slow
def test_without_proof_nothing_moves(site: Site, guest: Guest) -> None:
    """The board does not answer; a person is told what to do, and when it answers the rest is done."""
    here = site.running(guest.name)
    assert site.boards is not None
    site.boards.broken = True
    trial.off(site.lab.host(here.node))
    assert f"is-off {here.node}" in wait_for(site.waits, bool, 60)
    time.sleep(QUIET_S)
    assert site.guests()[guest.name].node == here.node
    site.boards.broken = False
    assert wait_for(lambda: site.guests()[guest.name].node, lambda node: node != here.node, 120) != here.node
    trial.heal(site)


@slow
def test_a_node_is_emptied_live(site: Site, guest: Guest, inventory: Path, figures: list[str]) -> None:
    """The virtual machine is not restarted, and answers all the time."""
    here = site.running(guest.name)
    maintain = ("-e", f"maintain_host={here.node}", "-e", "maintain_reboot=true")
    seen = trial.watched(here, lambda: run("playbooks/maintain.yml", inventory, *maintain).must_succeed())
    figures.append(f"moved live: no answer for {seen.pause:.2f} s")
    assert site.running(guest.name).node != here.node
    assert (seen.wrong, seen.restarted) == ([], False)
    assert seen.pause < 3.0


@slow
def test_an_update_that_was_interrupted_is_finished(site: Site, inventory: Path) -> None:
    """The run was killed after the last package: none is left to install, and the node is disabled."""
    update = partial(run, "playbooks/maintain.yml", inventory, "-e", "maintain_host=node1 maintain_update=true")
    update().must_succeed()
    site.call("one.host.status", site.hosts()["node1"][0], DISABLE)
    site.machines["node1"].check_output("touch /var/lib/nebula-ha-updating")
    update().must_succeed()
    site.whole()
    assert update().must_succeed().changes == ()
