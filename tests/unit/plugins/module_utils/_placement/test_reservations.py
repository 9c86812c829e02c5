# SPDX-License-Identifier: Apache-2.0
"""The reserve of a node, and its effect on a cloud that already runs."""

from dataclasses import replace

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._placement.memory import Services, compute_reserve
from ansible_collections.nebula.ha.plugins.module_utils._placement.reservations import Request, parse_waiting
from ansible_collections.nebula.ha.plugins.module_utils._placement.scheduler import evacuate

from tests.support.ha_manager.large_site import HYPERCONVERGED, Site
from tests.support.ha_manager.states import GIB

AUTO, WITHOUT_CEPH = Request(services=HYPERCONVERGED), Request(services=Services(1024))
# The services, 4 GiB for backups, and a tenth of what the services leave.
WHOLE = 26061 + 4096 + 23608


def create_earlier_site():
    return Site(templates={number: {"RESERVED_MEM": str(26061 * 1024)} for number in (1, 2, 3)})


@pytest.mark.parametrize(
    ("settings", "reserve"),
    [
        (AUTO, WHOLE),
        (WITHOUT_CEPH, 1024 + 4096 + 26112),
        (Request(services=replace(HYPERCONVERGED, extra=10000)), WHOLE + 9000),
        (replace(AUTO, memory_mb=16384), 16384),
    ],
)
def test_reserve_is_set_once(settings, reserve):
    site = Site()
    assert not site.configure(settings).warnings
    assert site.reserves_mb == [reserve] * 3
    site.memory += 3000
    assert not site.configure(settings).changes


@pytest.mark.parametrize("memory", [1024, 2048, 4096, 8192])
def test_small_host_keeps_most_of_its_memory_for_vms(memory):
    assert compute_reserve(memory, Services(3328)).total < 0.4 * memory


def test_small_vms_of_a_small_host_have_room_for_their_overhead():
    site = Site(memory=3 * GIB)
    site.configure(Request(services=Services(3328)))
    for node in (1, 2, 3):
        site.add(node, 96 / 1024, count=3)
    plan = evacuate("node1", site.nodes, site.guests.values())
    assert (len(plan.moves), plan.cramped) == (3, frozenset())


@pytest.mark.parametrize(("ratio", "threads"), [(4, 256), (1.5, 96), (1, 64), (0.75, 48)])
def test_cpu_ratio_multiplies_the_threads(ratio, threads):
    site = Site()
    site.configure(replace(AUTO, cpu_ratio=ratio))
    assert [node.cpu for node in site.nodes] == [100 * threads] * 3


def test_closed_node_stays_closed_and_gets_its_cpu_ratio_when_it_is_opened():
    site = Site()
    site.templates[1].update(RESERVED_CPU="100%", NEBULA_HA_CLOSED="RESERVED_CPU=")
    site.configure(replace(AUTO, cpu_ratio=4))
    assert [node.cpu for node in site.nodes] == [0, 25600, 25600]
    assert site.templates[1]["NEBULA_HA_CLOSED"] == "RESERVED_CPU=-300%"
    assert not site.configure(replace(AUTO, cpu_ratio=4)).changes


def test_operators_reservations_in_opennebula_are_kept():
    site = Site(cluster_reserve="20%")
    site.templates[1].update(RESERVED_MEM="1024", RESERVED_CPU="-100%")
    before = site.nodes
    found = site.configure(WITHOUT_CEPH)
    assert site.nodes == before
    assert list(found.warnings) == ["node1"]
    assert "keeps RESERVED_MEM=1024" in found.warnings["node1"]


def test_operators_change_of_the_computed_reserve_is_kept():
    site = Site()
    site.configure(WITHOUT_CEPH)
    site.templates[1]["RESERVED_MEM"] = str(50 * GIB)
    assert not site.configure(WITHOUT_CEPH).changes


def test_zero_keeps_the_reserve_and_auto_replaces_the_inventorys_number():
    site = Site()
    site.configure(replace(WITHOUT_CEPH, memory_mb=100))
    assert not site.configure(replace(WITHOUT_CEPH, memory_mb=0)).changes
    site.configure(WITHOUT_CEPH)
    assert site.reserves_mb == [31232] * 3


def test_earlier_cloud_with_spare_memory_gets_the_whole_reserve():
    site = create_earlier_site()
    for node in (1, 2, 3):
        site.add(node, 8, count=16)
    assert not site.configure(AUTO).warnings
    assert site.reserves_mb == [WHOLE] * 3


@pytest.mark.parametrize(
    ("vms", "waiting"),
    [
        pytest.param([(node, 8, 18) for node in (1, 2, 3)], [], id="failover"),
        pytest.param([(1, 8, 27)], [], id="return after maintenance"),
        pytest.param([], [220 * GIB], id="undeployed VM"),
        pytest.param([], [8 * GIB] * 81, id="undeployed cloud"),
    ],
)
def test_larger_reserve_waits_while_vms_need_the_memory(vms, waiting):
    site = create_earlier_site()
    site.waiting = waiting
    for node, gib, count in vms:
        site.add(node, gib, count=count)
    assert f"reserves 26061 MiB instead of {WHOLE}" in site.configure(AUTO).warnings["node1"]
    assert site.reserves_mb == [26061] * 3
    assert not site.configure(AUTO).changes
    site.guests, site.waiting = {}, []
    site.configure(AUTO)
    assert site.reserves_mb == [WHOLE] * 3


@pytest.mark.parametrize("count", [75, 200])
def test_undeployed_vms_that_fit_either_way_or_never_postpone_nothing(count):
    site = create_earlier_site()
    site.waiting = [8 * GIB] * count
    assert not site.configure(AUTO).warnings


def test_reserve_is_not_given_up_when_the_cloud_fills():
    site = Site()
    site.configure(AUTO)
    for node in (1, 2, 3):
        site.add(node, 8, count=25)
    assert not site.configure(AUTO).changes


def test_only_vms_without_a_host_are_waiting():
    vms = (f"<VM><STATE>{state}</STATE><TEMPLATE><MEMORY>{state}</MEMORY></TEMPLATE></VM>" for state in range(1, 10))
    assert parse_waiting(f"<VM_POOL>{''.join(vms)}</VM_POOL>") == [1024, 2048, 4096, 9216]
