# SPDX-License-Identifier: Apache-2.0
"""When a measure against a gray failure begins, and when it ends."""

from __future__ import annotations

from dataclasses import replace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide import holds
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.advice import CephState, View, advise, explain
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.rules import decide
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.state import Action
from ansible_collections.nebula.ha.plugins.module_utils._gray.model import Disk, Part, Suspect, Symptom

from tests.support.ha_manager.states import ACT_POLICY, cloud, only, record, report, steps, vm

HOSTS = frozenset("abc")
NETWORKS = {name: {host: f"{host}.{name[0]}" for host in HOSTS} for name in ("management", "storage", "migration")}
CEPH = CephState({"a": [0], "b": [1], "c": [2, 3]}, frozenset(), HOSTS, 3, stoppable=frozenset({2, 3}))
VIEW = View("a", NETWORKS, HOSTS, measures=dict.fromkeys(HOSTS, frozenset()), serving=HOSTS, ceph=CEPH)
SLOW_DISK = Suspect(Part.DISK, ("c",), Symptom.SLOW, disk=Disk(2))
RECOVERING = replace(CEPH, recovering=True)


def link(network, symptom=Symptom.FLAPPING, **more):
    return Suspect(Part.LINK, ("c",), symptom, (network,), **{"proven": (network,), **more})


def begun(*suspects, **changes):
    advice = advise(replace(VIEW, suspects=suspects, **changes))
    return {f"{node}: {measure}" for node, one in advice.items() for measure in one.begin}


@pytest.mark.parametrize(
    ("suspect", "expected"),
    [
        (link("management"), {"c: edge", "c: zone", "c: vms"}),
        (link("storage"), {"c: monitor", "c: osd 2", "c: osd 3", "c: vms"}),
        (link("migration"), set()),
        (link("migration", Symptom.LOSS), {"a: resend c.m", "b: resend c.m", "c: resend a.m", "c: resend b.m"}),
        (link("storage", Symptom.CUT), set()),
        (link("management", Symptom.SIZE, largest=300), {"c: edge"}),
        (link("management", Symptom.SIZE, largest=300, proven=()), set()),
        (link("management", proven=()), set()),
        (replace(link("management"), networks=("management", "storage")), {"c: edge", "c: zone", "c: vms"}),
        (
            Suspect(Part.PATH, ("a", "c"), Symptom.SIZE, ("storage",), largest=1500),
            {"a: mtu c.s 1500", "c: mtu a.s 1500"},
        ),
        (
            link("storage", Symptom.SIZE, largest=1500),
            {"a: mtu c.s 1500", "b: mtu c.s 1500", "c: mtu a.s 1500", "c: mtu b.s 1500"},
        ),
        (
            Suspect(Part.PATH, ("a", "c"), Symptom.CUT, ("storage",)),
            {"a: detour c.s b.s", "b: relay a.s c.s", "c: detour a.s b.s"},
        ),
        (SLOW_DISK, {"c: disk 2"}),
    ],
)
def test_only_what_uses_the_faulty_part_is_changed(suspect, expected):
    assert begun(suspect) == expected


@pytest.mark.parametrize(
    ("changes", "why"),
    [
        ({"paused": True}, "HA is paused"),
        ({"suspects": (SLOW_DISK, link("management"))}, "more than one part"),
        ({"ceph": RECOVERING}, "recovery"),
        ({"backing_up": True}, "backup"),
        ({"ceph": replace(CEPH, down=frozenset({0}))}, "cannot carry on"),
        ({"absent": frozenset("b")}, "cannot carry on"),
    ],
)
def test_slow_disk_is_only_reported_in_doubt(changes, why):
    view = replace(VIEW, **{"suspects": (SLOW_DISK,), **changes})
    assert not any(advice.begin for advice in advise(view).values())
    assert why in explain(view)[0]


def test_lossy_host_that_is_needed_is_reported_as_such_although_it_resends_sooner():
    view = replace(VIEW, suspects=(link("management", Symptom.LOSS),), serving=frozenset("ac"))
    view = replace(view, measures={**VIEW.measures, "c": frozenset({"resend a.m"})})
    assert "cannot carry on" in explain(view)[0]


def test_osd_stops_only_with_cephs_consent():
    assert not begun(SLOW_DISK, ceph=replace(CEPH, stoppable=frozenset()))
    assert not begun(SLOW_DISK, ceph=None)


def test_recovery_excuses_neither_lost_packets_nor_a_disk_on_trial():
    assert "c: osd 2" in begun(link("storage", Symptom.LOSS), ceph=RECOVERING, backing_up=True)
    assert begun(SLOW_DISK, ceph=RECOVERING, tried=frozenset({2})) == {"c: disk 2"}


def test_front_end_behind_the_bad_link_does_not_judge_the_others():
    view = replace(VIEW, name="c", suspects=(link("management"),), serving=frozenset("c"), absent=frozenset("ab"))
    assert advise(view)["c"].safe == {"vms": True}
    assert not advise(view)["c"].begin


def test_keepalived_returns_if_no_other_host_takes_the_virtual_ip():
    view = replace(VIEW, measures={**VIEW.measures, "c": frozenset({"edge"})})
    assert advise(view)["c"].safe == {"edge": True}
    assert advise(replace(view, has_virtual_ip=False))["c"].safe == {"edge": False}


def test_hold_time_doubles_with_each_relapse():
    current, now, lengths = {}, 0, []
    for _relapse in range(4):
        current, began = holds.follow(current, holds.Advice({"disk 2": ""}, frozenset({"disk 2"})), now), now
        while holds.list_in_force(current):
            now += 20
            current = holds.expire(holds.follow(current, holds.Advice(safe={"disk 2": True}), now), now)
        lengths.append((now - began) / 60)
    assert lengths == [5, 10, 16, 16]


@pytest.mark.parametrize(("relapses", "spare", "stays"), [(1, {2}, False), (2, {2}, True), (2, set(), False)])
def test_disk_stays_stopped_the_third_time_if_its_data_fits_elsewhere(relapses, spare, stays):
    view = replace(VIEW, measures={**VIEW.measures, "c": frozenset({"disk 2"})}, ceph=replace(CEPH, spare=spare))
    current = {"disk 2": holds.Hold("disk:c:2", 0, 0, relapses)}
    for now in range(0, 7200, 20):
        current = holds.expire(holds.follow(current, advise(view)["c"], now), now)
    assert (bool(holds.list_in_force(current)), current["disk 2"].final) == (stays, stays)


def test_measure_ends_when_the_disk_has_been_replaced():
    view = replace(VIEW, measures={**VIEW.measures, "c": frozenset({"disk 2"})})
    assert advise(replace(view, ceph=replace(CEPH, osds={**CEPH.osds, "c": [3]})))["c"].safe == {"disk 2": False}


@pytest.mark.parametrize(("ceph", "safe"), [(CEPH, True), (RECOVERING, True), (replace(CEPH, blocked=True), False)])
def test_disk_that_is_out_returns_only_if_data_is_unavailable(ceph, safe):
    ceph = replace(ceph, down=frozenset({0}), out=frozenset({2}))
    view = replace(VIEW, measures={**VIEW.measures, "c": frozenset({"disk 2"})}, ceph=ceph)
    assert (advise(view)["c"].safe, advise(view)["c"].keep) == ({"disk 2": safe}, {"disk 2"})


def test_slow_ssd_under_load_is_only_reported_and_delays_no_other_measure():
    busy = replace(SLOW_DISK, disk=Disk(2, latency_ms=500, iops=100, rotational=False))
    path = Suspect(Part.PATH, ("a", "c"), Symptom.CUT, ("storage",))
    assert not begun(busy)
    assert begun(busy, path) == begun(path) != set()


def test_measure_ends_at_once_if_its_part_is_needed_and_soon_without_any_advice():
    advice = holds.Advice({"zone": "link:c"}, frozenset({"zone"}))
    current = holds.follow({}, advice, 0)
    aborted = holds.follow(current, holds.Advice(safe={"zone": False}), 1)
    assert not holds.list_in_force(holds.follow(aborted, advice, 2))
    assert holds.list_in_force(holds.expire(current, holds.LEASE_S - 1))
    assert not holds.list_in_force(holds.expire(current, holds.LEASE_S))


def test_vms_leave_a_node_with_a_bad_link_one_at_a_time():
    guests = vm(1), vm(2), vm(3, record(node=2))
    state = cloud(*guests, node1=report(running=[1, 2], relief={"vms": ""}), node2=report(running=[3]))
    assert steps(state) == [(Action.MIGRATE, "vm1")]
    assert steps(replace(state, migrated=frozenset({1}))) == [(Action.MIGRATE, "vm2")]
    assert steps(replace(state, paused=True)) == steps(replace(state, migrated=frozenset({1, 2}))) == []


@pytest.mark.parametrize(("cut_off", "relay"), [("node2", "node3"), ("node3", "node2")])
def test_vm_leaves_for_a_node_that_it_reaches_as_soon_as_the_storage_works_there(cut_off, relay):
    others = {cut_off: report(relief={"cut node1.m": ""}), relay: report(share=1.0)}
    state = cloud(vm(1), node1=report(running=[1], relief={"vms": ""}), **others)
    assert only(decide(state, ACT_POLICY)).target.name == relay
