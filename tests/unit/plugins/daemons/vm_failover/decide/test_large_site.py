# SPDX-License-Identifier: Apache-2.0
"""Failover, protection and maintenance on three servers with 256 GiB and 64 threads."""

from dataclasses import replace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.protection import Setup, evaluate
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.rules import decide
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.state import OFF, Action
from ansible_collections.nebula.ha.plugins.module_utils._health.vm_protection import summarize_protection
from ansible_collections.nebula.ha.plugins.module_utils._placement.reservations import Request
from ansible_collections.nebula.ha.plugins.module_utils._placement.scheduler import UNKNOWN, evacuate
from ansible_collections.nebula.ha.plugins.module_utils._placement.vm_return import list_departures, plan_return
from ansible_collections.nebula.ha.plugins.plugin_utils._init.blank import CPU_RATIO

from tests.support.ha_manager.large_site import HYPERCONVERGED, Site
from tests.support.ha_manager.states import ACT_POLICY, GIB, NAMES, cloud, make_unresponsive, report

INIT = Request(services=HYPERCONVERGED, cpu_ratio=CPU_RATIO)
WITHOUT_RATIO = replace(INIT, cpu_ratio=0)
# The GiB, vCPUs and number of each size: 150 VMs with 390 GiB and 280 vCPUs.
MIXED = ((64, 16, 1), (16, 8, 3), (8, 4, 8), (4, 4, 16), (2, 2, 22), (1, 1, 100))


def create_site(request, *sizes):
    """Deploy each VM on the node with the most free memory, within OpenNebula's limits."""
    site = Site()
    site.configure(request)
    for gib, cpus, count in sizes:
        for _vm in range(count):
            site.add(max(site.nodes, key=lambda node: node.memory).id, gib, cpus)
    assert all(node.memory >= 0 and node.cpu >= 0 for node in site.nodes)
    return site


def observe(site):
    reports = {node.name: report(running=list(node.vms)) for node in site.nodes}
    return replace(cloud(*site.guests.values(), **reports), nodes=site.nodes)


def protection(site):
    return evaluate(observe(site), ACT_POLICY, Setup(NAMES)).vms


def fail(site, node):
    """Carry out the failover of a node, and return the VMs that stay down."""
    state = observe(site)
    guests = [replace(guest, state=UNKNOWN) if guest.node == node else guest for guest in state.guests]
    decision = decide(make_unresponsive(replace(state, guests=guests), OFF, f"node{node}"), ACT_POLICY)
    site.move((step.guest, step.target) for step in decision.steps if step.action is Action.MOVE)
    return site.on(node)


def assert_memory_suffices(site):
    """Count the services, 2.4 GiB for restic, and a QEMU of 200 MiB with page tables for each VM."""
    for node in site.nodes:
        vms = sum(guest.memory * (1 + 2 / 512) + 200 * 1024 for guest in site.on(node.id))
        assert HYPERCONVERGED.estimate * 1024 + 2.4 * GIB + vms <= site.memory
        assert node.memory >= 0


@pytest.mark.parametrize("failed", [1, 2, 3])
def test_150_vms_survive_a_failover_and_the_maintenance_of_every_node(failed):
    site = create_site(INIT, *MIXED)
    assert summarize_protection(protection(site)) == "150 of 150 VMs are protected; any one node may fail."
    assert fail(site, failed) == []
    assert_memory_suffices(site)
    for number in (1, 2, 3):
        own, away = site.on(number), evacuate(f"node{number}", site.nodes, site.guests.values())
        assert not away.stays
        site.move(away.moves)
        assert_memory_suffices(site)
        site.move(plan_return(site.nodes[number - 1], site.guests.values(), (), list_departures(away)).moves)
        assert [guest.id for guest in site.on(number)] == [guest.id for guest in own]
    assert summarize_protection(protection(site)) == "150 of 150 VMs are protected; any one node may fail."


def test_site_that_is_filled_to_its_limit_does_not_run_out_of_memory_in_a_failover():
    site = create_site(INIT, (4, 2, 140))
    assert fail(site, 1)
    assert_memory_suffices(site)


def test_failover_exceeds_the_cpu_limit_and_spreads_the_load():
    site = create_site(WITHOUT_RATIO, (8, 4, 42))
    assert summarize_protection(protection(site)) == "42 of 42 VMs are protected; any one node may fail."
    assert fail(site, 1) == []
    assert [len(site.on(node)) for node in (2, 3)] == [21, 21]


def test_failover_keeps_the_cpu_limit_if_it_can():
    site = create_site(WITHOUT_RATIO)
    site.add(1, 8, cpus=4, count=2)
    site.add(2, 1, cpus=64)
    site.add(3, 100)
    assert fail(site, 1) == []
    assert len(site.on(3)) == 3


def test_failover_avoids_a_node_whose_cpus_are_all_reserved():
    site = create_site(WITHOUT_RATIO)
    site.templates[2]["RESERVED_CPU"] = "100%"
    site.add(1, 8, cpus=4)
    site.add(3, 100, cpus=64)
    assert (fail(site, 1), site.on(2)) == ([], [])


def test_maintenance_keeps_the_cpu_limit_and_names_the_ratio():
    site = create_site(WITHOUT_RATIO, (8, 4, 42))
    assert "only CPU is short: raise kvm_node_cpu_ratio" in evacuate("node1", site.nodes, site.guests.values()).sentence
    site.configure(INIT)
    assert not evacuate("node1", site.nodes, site.guests.values()).stays


def test_many_small_vms_are_not_protected_beyond_their_overhead_but_are_restarted():
    site = create_site(INIT, (1, 1, 381))
    unprotected = [vm for vm in protection(site) if vm.cause == "capacity"]
    assert 0 < len(unprotected) < 100
    assert "QEMU's overhead" in unprotected[0].reason
    assert fail(site, 1) == []


def test_protection_counts_the_services_that_an_operators_reserve_omits():
    site = create_site(replace(INIT, memory_mb=100), (80, 4, 6))
    assert {vm.state for vm in protection(site)} == {"unprotected"}
