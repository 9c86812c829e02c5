"""A web host and a node are added and removed, and a front-end is drained and stopped, while users request pages."""

from __future__ import annotations

import dataclasses
import re
import time
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import pytest
from testinfra.host import Host as Machine

from lab.hosts import cgroups
from lab.hosts import machines as hosts
from lab.hosts.plan import Lab
from tests.support.client.load import Load, load
from tests.support.client.web import find_start_page
from tests.support.drift.play import Run, run
from tests.support.zone import api

WEB, NODE = "web1", "node3"
# Additional inventory files, each of which adds one host.
WEB_INVENTORY, NODE_INVENTORY = (f"--inventory={Path(__file__).with_name(name)}" for name in ("web.yml", "node.yml"))
DRAINED = "fe3"
MONITORED = "2"
UNITS = "opennebula mariadb opennebula-fireedge nebula-loopback memcached haproxy keepalived libvirtd"


def nodes(endpoints: Mapping[str, str], session: str) -> dict[str, str]:
    """Return the state of every host in the zone, as the first front-end reports it."""
    pool = api.ask(next(iter(endpoints.values())), session, "one.hostpool.info")
    return api.states(str(pool))


def processes(machines: Mapping[str, Machine]) -> dict[str, str]:
    """Return the main PID of each of the cloud's services, by host."""
    return {
        name: machine.check_output(f"systemctl show --property Id,MainPID {UNITS}")
        for name, machine in machines.items()
        if name not in (WEB, NODE)
    }


@dataclasses.dataclass
class Step:
    """A playbook run under load, and the hosts that served requests after it."""

    play: Run
    asked: Load
    served: set[str]
    nodes: Mapping[str, str]


def under_load(cloud: Any, per_second: int, play: Any, read_nodes: Any) -> Step:
    """Run a playbook while clients send requests, and keep sending for a while afterwards."""
    with load(find_start_page(cloud.web, cloud.ca), cloud.ca, per_second) as traffic:
        time.sleep(1)
        done = play().must_succeed()
        after = time.time()
        enough = api.wait_for(lambda: [one for one in traffic.asked if one.sent > after], lambda new: len(new) > 60, 30)
        assert len(enough) > 60
    return Step(done, traffic, traffic.served(after), read_nodes())


@pytest.fixture(scope="module")
def before(machines: Mapping[str, Machine]) -> dict[str, str]:
    """The services' PIDs before any host is added."""
    return processes(machines)


@pytest.fixture(scope="module")
def added(before: Mapping[str, str], cloud: Any, inventory: Path, endpoints: Mapping[str, str], session: str) -> Step:
    """Add the web host and the node."""
    return under_load(
        cloud,
        10,
        lambda: run("playbooks/site.yml", inventory, WEB_INVENTORY, NODE_INVENTORY),
        lambda: nodes(endpoints, session),
    )


def test_added_web_host_serves_and_added_node_is_monitored(added: Step, figures: list[str]) -> None:
    """Adding a host takes only one line in the inventory."""
    figures.append(f"added {WEB} and {NODE}: {len(added.asked.asked)} requests, {len(added.asked.wrong)} failed")
    assert WEB in added.served
    assert added.nodes == {"node1": MONITORED, "node2": MONITORED, NODE: MONITORED}


def test_adding_hosts_fails_no_request(added: Step) -> None:
    assert len(added.asked.asked) > 100
    assert added.asked.wrong == []


def test_adding_hosts_restarts_no_service(
    before: Mapping[str, str], added: Step, machines: Mapping[str, Machine]
) -> None:
    """Adding hosts at most reloads the existing services, so every PID is unchanged."""
    assert processes(machines) == before


@pytest.mark.soak
def test_second_run_with_the_added_hosts_changes_nothing(added: Step, inventory: Path) -> None:
    again = run("playbooks/site.yml", inventory, WEB_INVENTORY, NODE_INVENTORY).must_succeed()
    assert not any(again.changed.values()), again.changes


@pytest.fixture(scope="module")
def drained(
    added: Step, cloud: Any, lab: Lab, inventory: Path, machines: Mapping[str, Machine], tmp_path_factory: Any
) -> Any:
    """Drain a front-end at the balancers, power it off and on, and return it to service."""
    play = tmp_path_factory.mktemp("drain") / "drain.yml"
    play.write_text(
        "- hosts: balancers\n  become: true\n  gather_facts: false\n  tasks:\n    - ansible.builtin.include_role:\n"
        "        name: nebula.ha.balancer\n        tasks_from: drain.yml\n"
    )

    def state(wanted: str) -> None:
        variables = f'{{"balancer_drain_host": "{DRAINED}", "balancer_drain_state": "{wanted}"}}'
        run(str(play), inventory, WEB_INVENTORY, NODE_INVENTORY, "--extra-vars", variables).must_succeed()

    host = lab.host(DRAINED)
    with load(find_start_page(cloud.web, cloud.ca), cloud.ca, 50) as traffic:
        time.sleep(1)
        state("drain")
        quiet = time.time()
        time.sleep(2)
        cgroups.groups().halt(host)
        off = time.time()
        time.sleep(5)
    hosts.power_on(lab, host)
    state("ready")
    with load(find_start_page(cloud.web, cloud.ca), cloud.ca, 20) as afterwards:
        api.wait_for(afterwards.served, lambda served: DRAINED in served, 60)
    return traffic, quiet, off, afterwards


def test_a_drained_front_end_is_stopped_without_a_failed_request(drained: Any, figures: list[str]) -> None:
    """Clients send 50 requests per second, from before the drain until after the host is off."""
    traffic, quiet, off, _ = drained
    figures.append(f"{DRAINED} drained and stopped: {len(traffic.asked)} requests, {len(traffic.wrong)} failed")
    assert DRAINED in traffic.served(), "the front-end served no request before the drain"
    assert DRAINED not in traffic.served(quiet)
    assert len([one for one in traffic.asked if one.sent > off]) > 100
    assert traffic.wrong == []


def test_drained_front_end_serves_requests_again_after_its_reboot(
    drained: Any, endpoints: Mapping[str, str], session: str
) -> None:
    """After its reboot, the drained front-end is ready at the balancers, and a Raft follower again."""
    assert DRAINED in drained[3].served()
    assert api.wait_until_healthy(list(endpoints.values()), session, 90) == []


@pytest.fixture(scope="module")
def removed(drained: Any, cloud: Any, inventory: Path, endpoints: Mapping[str, str], session: str) -> list[Step]:
    """Remove the web host, then the node. The web host is no longer in the inventory when the node is removed."""

    def remove(name: str, *lines: str) -> Step:
        variables = f'{{"remove_host": "{name}", "remove_confirm": true}}'
        return under_load(
            cloud,
            20,
            lambda: run("playbooks/remove.yml", inventory, *lines, "--extra-vars", variables),
            lambda: nodes(endpoints, session),
        )

    return [remove(WEB, WEB_INVENTORY, NODE_INVENTORY), remove(NODE, NODE_INVENTORY)]


def test_removed_web_host_stops_serving_and_removed_node_is_deleted(removed: list[Step], figures: list[str]) -> None:
    web, node = removed
    figures.append(f"removed {WEB}: {len(web.asked.asked)} requests, {len(web.asked.wrong)} failed")
    assert WEB in web.asked.served(), "the web host served no request before its removal"
    assert WEB not in web.served
    assert node.nodes == {"node1": MONITORED, "node2": MONITORED}


def test_removing_hosts_fails_no_request(removed: list[Step]) -> None:
    assert all(step.asked.wrong == [] for step in removed)


def test_removed_hosts_have_their_services_stopped_and_disabled(
    removed: list[Step], machines: Mapping[str, Machine]
) -> None:
    stopped = {
        WEB: ("opennebula-fireedge", "nebula-loopback"),
        NODE: ("libvirtd", "nebula-firewall", "nebula-vm-agent"),
    }
    for name, units in stopped.items():
        assert machines[name].run("systemctl list-unit-files --state=enabled --no-legend 'nebula-*'").stdout == ""
        for unit in units:
            assert machines[name].run("systemctl is-active %s", unit).stdout.strip() != "active", (name, unit)
            assert machines[name].run("systemctl is-enabled %s", unit).stdout.strip() != "enabled", (name, unit)


def test_removed_hosts_are_deleted_from_the_firewall_rules(
    removed: list[Step], lab: Lab, machines: Mapping[str, Machine]
) -> None:
    """The other hosts' rules no longer have the removed addresses, and the removed hosts' table is deleted."""

    def named(name: str, rules: str) -> bool:
        return bool(re.search(rf"(?<![\d.]){re.escape(str(lab.host(name).address))}(?![\d.])", rules))

    for name, of in ((WEB, ("fe1", "cache1")), (NODE, ("fe1", "node1"))):
        for other in of:
            rules = machines[other].check_output("nft list table inet nebula_ha_firewall")
            assert named("fe2", rules)
            assert not named(name, rules), (name, other)
        assert machines[name].run("nft list table inet nebula_ha_firewall").rc != 0


@pytest.mark.soak
def test_run_without_the_removed_hosts_changes_nothing(removed: list[Step], inventory: Path) -> None:
    again = run("playbooks/site.yml", inventory).must_succeed()
    assert not any(again.changed.values()), again.changes
