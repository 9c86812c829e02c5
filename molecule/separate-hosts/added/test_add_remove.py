"""A web host and a node are added and removed, and a front-end is drained and stopped, while users request pages.

Each test continues from the one before.
"""

from __future__ import annotations

import re
import time
from collections.abc import Callable, Mapping
from pathlib import Path

import pytest
from testinfra.host import Host as Machine

from lab.hosts import cgroups
from lab.hosts import machines as hosts
from lab.hosts.plan import Lab
from tests.support.client.load import Load, load
from tests.support.client.web import find_start_page
from tests.support.drift.play import Run, run
from tests.support.guests.cloud import Site
from tests.support.units import assert_retired
from tests.support.zone import api

WEB, NODE = "web1", "node3"
# Additional inventory files, each of which adds one host.
WEB_INVENTORY, NODE_INVENTORY = (f"--inventory={Path(__file__).with_name(name)}" for name in ("web.yml", "node.yml"))
DRAINED = "fe3"
MONITORED = "2"
UNITS = "opennebula mariadb opennebula-fireedge nebula-loopback memcached haproxy keepalived libvirtd"


def read_nodes(site: Site) -> dict[str, str]:
    return api.states(site.call("one.hostpool.info"))


def list_processes(site: Site) -> list[str]:
    command = f"systemctl show --property Id,MainPID {UNITS}"
    return [machine.check_output(command) for name, machine in site.machines.items() if name not in (WEB, NODE)]


def under_load(site: Site, per_second: int, play: Callable[[], Run]) -> tuple[Load, set[str]]:
    """Run a playbook while no request may fail. Return the load, and the hosts that served it after the run."""
    with load(find_start_page(site.web, site.ca), site.ca, per_second) as traffic:
        time.sleep(1)
        play().must_succeed()
        after = time.time()
        assert api.wait_for(lambda: sum(one.sent > after for one in traffic.asked) > 60, bool, 30)
    assert traffic.wrong == []
    return traffic, traffic.served(after)


def test_added_web_host_serves_and_added_node_is_monitored(site: Site, inventory: Path, figures: list[str]) -> None:
    """Adding a host takes one line in the inventory, and at most reloads the existing services."""
    before = list_processes(site)
    traffic, served = under_load(site, 10, lambda: run("playbooks/site.yml", inventory, WEB_INVENTORY, NODE_INVENTORY))
    figures.append(f"added {WEB} and {NODE}: {len(traffic.asked)} requests, {len(traffic.wrong)} failed")
    assert len(traffic.asked) > 100
    assert WEB in served
    assert read_nodes(site) == {"node1": MONITORED, "node2": MONITORED, NODE: MONITORED}
    assert list_processes(site) == before


@pytest.mark.soak
def test_second_run_with_the_added_hosts_changes_nothing(inventory: Path) -> None:
    run("playbooks/site.yml", inventory, WEB_INVENTORY, NODE_INVENTORY).must_change_nothing()


def test_drained_front_end_reboots_without_a_failed_request_and_serves_again(
    site: Site, inventory: Path, tmp_path: Path, figures: list[str]
) -> None:
    play = tmp_path / "drain.yml"
    play.write_text(
        "- hosts: balancers\n  become: true\n  gather_facts: false\n  tasks:\n    - ansible.builtin.include_role:\n"
        "        name: nebula.ha.balancer\n        tasks_from: drain.yml\n"
    )

    def state(wanted: str) -> None:
        variables = f'{{"balancer_drain_host": "{DRAINED}", "balancer_drain_state": "{wanted}"}}'
        run(str(play), inventory, WEB_INVENTORY, NODE_INVENTORY, "--extra-vars", variables).must_succeed()

    host = site.lab.host(DRAINED)
    with load(find_start_page(site.web, site.ca), site.ca, 50) as traffic:
        time.sleep(1)
        state("drain")
        quiet = time.time()
        time.sleep(2)
        cgroups.groups().halt(host)
        off = time.time()
        time.sleep(5)
    hosts.power_on(site.lab, host)
    state("ready")
    with load(find_start_page(site.web, site.ca), site.ca, 20) as afterwards:
        assert DRAINED in api.wait_for(afterwards.served, lambda served: DRAINED in served, 60)
    figures.append(f"{DRAINED} drained and stopped: {len(traffic.asked)} requests, {len(traffic.wrong)} failed")
    assert DRAINED in traffic.served(), "the front-end served no request before the drain"
    assert DRAINED not in traffic.served(quiet)
    assert len([one for one in traffic.asked if one.sent > off]) > 100
    assert traffic.wrong == []
    assert site.wrong(90) == []


def test_removed_web_host_stops_serving_and_removed_node_is_deleted(
    site: Site, inventory: Path, figures: list[str]
) -> None:
    """The web host is no longer in the inventory when the node is removed."""

    def remove(name: str, *lines: str) -> tuple[Load, set[str]]:
        variables = f'{{"remove_host": "{name}", "remove_confirm": true}}'
        return under_load(site, 20, lambda: run("playbooks/remove.yml", inventory, *lines, "--extra-vars", variables))

    traffic, served = remove(WEB, WEB_INVENTORY, NODE_INVENTORY)
    remove(NODE, NODE_INVENTORY)
    figures.append(f"removed {WEB}: {len(traffic.asked)} requests, {len(traffic.wrong)} failed")
    assert WEB in traffic.served(), "the web host served no request before its removal"
    assert WEB not in served
    assert read_nodes(site) == {"node1": MONITORED, "node2": MONITORED}
    assert_retired(site.machines[WEB], "opennebula-fireedge", "nebula-loopback")
    assert_retired(site.machines[NODE], "libvirtd", "nebula-firewall", "nebula-vm-agent")


def test_removed_hosts_are_deleted_from_the_firewall_rules(lab: Lab, machines: Mapping[str, Machine]) -> None:
    def named(name: str, rules: str) -> bool:
        return bool(re.search(rf"(?<![\d.]){re.escape(str(lab.host(name).address))}(?![\d.])", rules))

    for name, of in ((WEB, ("fe1", "cache1")), (NODE, ("fe1", "node1"))):
        for other in of:
            rules = machines[other].check_output("nft list table inet nebula_ha_firewall")
            assert named("fe2", rules)
            assert not named(name, rules), (name, other)
        assert machines[name].run("nft list table inet nebula_ha_firewall").rc != 0


@pytest.mark.soak
def test_run_without_the_removed_hosts_changes_nothing(inventory: Path) -> None:
    run("playbooks/site.yml", inventory).must_change_nothing()
