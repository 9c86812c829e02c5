"""The generator keeps its promises, and each check fails for its violation and only for that."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest

from tests.support.gray.load import Write
from tests.support.guests.client import Answer, Record
from tests.support.random_faults import checkers
from tests.support.random_faults.generator import FITTED, KINDS, OUTAGES, Fault, generate
from tests.support.random_faults.history import History, HostState, Operation, Snapshot, Vm

HOSTS = ("one1", "one2", "one3")
ADMITTED = "-A one-7-0-i -p tcp -j RETURN"
GROUPS = f"-j one-7-0-i\n-j one-7-0-o\n-j opennebula\n{ADMITTED}\n-A one-7-0-i -j DROP\n-A one-7-0-o -j DROP"
RULES = f"jump one-7-0\n{GROUPS}"
VM = Vm(7, "web", "RUNNING", "one1", frozenset({"snapshot 0"}))
ONE1 = HostState(["oned", "oneflow"], {7: "running"}, RULES, ipv6_rules=GROUPS)
ONE2 = HostState(["oned"], {}, "")
CLOUD = Snapshot([], {"one1": ONE1, "one2": ONE2}, [VM], ["one-0", "one-0-7-0", "one-0-7-0@nebula_vm_7_0"])
EMPTY = {"vms": [], "volumes": [], "hosts": {"one1": replace(ONE1, domains={}), "one2": ONE2}}
CREATE = Operation(0, "web", "create", outcome="acknowledged")
TERMINATE = replace(CREATE, kind="terminate")


def list_failed(*operations: Operation, **changes: Any) -> list[str]:
    history = History(operations=list(operations))
    return [one.check for one in checkers.check_convergence(history, CLOUD, replace(CLOUD, **changes))]


def test_seed_replays_its_faults() -> None:
    assert generate(1, HOSTS, 600) == generate(1, HOSTS, 600) != generate(2, HOSTS, 600)


def test_recorded_seed_keeps_the_faults_that_it_had_without_the_fitted_kinds() -> None:
    faults = [fault for fault in generate(643218, HOSTS, 600) if fault.kind not in FITTED]
    assert (len(faults), faults[-1]) == (27, Fault(586, 14, "one1", "restart-unit", 2595814952))


def test_schedules_have_every_kind_and_mostly_two_hosts_down_but_never_three() -> None:
    most_down = []
    for seed in range(100):
        faults = generate(seed, HOSTS, 600)
        assert {fault.kind for fault in faults} == {*KINDS, *FITTED}
        assert len({fault.host for fault in faults if fault.kind == "refusal"}) == 1
        assert max(fault.at + fault.seconds for fault in faults) <= 600
        moments = [[one for one in faults if one.at <= fault.at < one.at + one.seconds] for fault in faults]
        assert all(len({one.host for one in current}) == len(current) for current in moments)
        most_down.append(max(sum(one.kind in OUTAGES for one in current) for current in moments))
    assert max(most_down) == 2
    assert most_down.count(2) > 90


def test_choice_of_a_unit_does_not_depend_on_the_other_units() -> None:
    units, faults = [f"unit{number}" for number in range(9)], generate(1, HOSTS, 3600)
    assert {fault.choose(units) for fault in faults} == set(units)
    assert all(
        fault.choose(reversed(units[1:])) == fault.choose(units) for fault in faults if fault.choose(units) != "unit0"
    )


@pytest.mark.parametrize(
    ("changes", "failed"),
    [
        ({}, []),
        ({"hosts": {"one1": replace(ONE1, units=["oned"]), "one2": replace(ONE2, units=ONE1.units)}}, []),
        ({"hosts": {"one1": ONE1, "one2": replace(ONE2, units=[])}}, ["units"]),
        ({"hosts": {"one1": ONE1, "one2": replace(ONE2, units=[], on_demand=["oned"])}}, []),
        ({"hosts": {"one1": replace(ONE1, units=["oned"]), "one2": ONE2}}, ["units"]),
        ({"hosts": {"one1": ONE1, "one2": replace(ONE2, domains={7: "paused"})}}, ["libvirt"]),
        ({"hosts": {"one1": replace(ONE1, domains={}), "one2": ONE2}}, ["libvirt"]),
        ({"hosts": {"one1": replace(ONE1, rules=RULES.replace("jump", "chain")), "one2": ONE2}}, ["filters"]),
        ({"hosts": {"one1": replace(ONE1, rules=RULES.replace(ADMITTED, "")), "one2": ONE2}}, ["filters"]),
        ({"hosts": {"one1": replace(ONE1, ipv6_rules=GROUPS.removesuffix("DROP")), "one2": ONE2}}, ["filters"]),
        ({"vms": [replace(VM, id=6, state="PENDING"), VM]}, ["owners"]),
        ({"volumes": ["one-0"]}, ["ceph"]),
        ({"volumes": ["one-0-7-0"]}, ["ceph"]),
        ({"volumes": [*CLOUD.volumes, "one-0-8-0"]}, ["ceph"]),
        ({"vms": [replace(VM, state="PROLOG")], "problems": ["vm_down"]}, ["health", "libvirt", "owners"]),
    ],
)
def test_cloud_has_converged_only_if_all_its_parts_agree(changes: dict[str, object], failed: list[str]) -> None:
    assert list_failed(CREATE, **changes) == failed


def test_unit_may_stop_only_on_a_host_that_its_vms_have_left() -> None:
    def place(*hosts: HostState) -> Snapshot:
        return replace(CLOUD, hosts=dict(zip(HOSTS, hosts, strict=True)))

    busy = replace(ONE1, units=["oned", "dhcp"])
    before = place(busy, busy, ONE2)
    assert list(checkers.check_units(before, place(busy, ONE2, ONE2))) == []
    (finding,) = checkers.check_units(before, place(busy, replace(busy, units=["oned"]), ONE2))
    assert finding.text == "dhcp is down on one2"


def test_only_dhcp_may_follow_the_vms_if_all_hosts_had_some() -> None:
    busy = replace(ONE1, units=["libvirtd.service", "nebula-dhcp@0.service"])
    before = replace(CLOUD, hosts=dict.fromkeys(HOSTS, busy))
    after = replace(before, hosts={**before.hosts, "one2": replace(ONE2, units=[])})
    assert [finding.subject for finding in checkers.check_units(before, after)] == ["libvirtd.service"]


def test_only_an_acknowledged_request_binds_the_cloud() -> None:
    assert list_failed(CREATE, **EMPTY) == list_failed(CREATE, TERMINATE) == ["owners"]
    assert list_failed(CREATE, TERMINATE, **EMPTY) == []
    for operations in ([replace(CREATE, outcome="unknown")], [CREATE, replace(TERMINATE, outcome="unknown")]):
        assert list_failed(*operations) == list_failed(*operations, **EMPTY) == []


def test_termination_is_excused_only_if_the_leader_may_have_failed_as_it_accepted_it() -> None:
    off, doubtful = {**EMPTY, "vms": [replace(VM, state="POWEROFF")]}, replace(TERMINATE, doubtful=True)
    assert list_failed(CREATE, doubtful) == list_failed(CREATE, doubtful, **off) == []
    for request in (TERMINATE, replace(doubtful, outcome="failed")):
        assert list_failed(CREATE, request, **off) == ["owners"]


def test_backup_may_fail_only_during_faults_and_must_not_vanish() -> None:
    backup = replace(CREATE, kind="backup")
    assert list_failed(backup) == []
    assert list_failed(replace(backup, calm=True)) == ["operations"]
    assert list_failed(replace(backup, succeeded=True, made=["backup 3"])) == ["lost writes"]


def test_acknowledged_api_write_must_be_stored() -> None:
    history = History(api_writes={"alice": [Write("a", 1, 2, 1), Write("b", 3, 4, 1, "timed out")]})
    assert list(checkers.check_api_writes(history, "one1", ["a"])) == []
    assert [one.check for one in checkers.check_api_writes(history, "one1", ["b"])] == ["lost writes"]
    assert [len(list(checkers.check_progress(history, since))) for since in (0, 2)] == [0, 1]


def test_databases_differ_only_if_a_table_is_equal_in_no_reading() -> None:
    def check(*changes: dict[str, str]) -> list[str]:
        tables = {"vm_pool": "a", "host_pool": "a", "logdb": "a"}
        readings = [{"one1": tables, "one2": tables | changed, "one3": tables} for changed in changes]
        return [one.text for one in checkers.check_databases(readings)]

    assert check({}) == check({"logdb": "b"}) == check({"vm_pool": "b"}, {"host_pool": "b"}) == []
    assert check({"vm_pool": "b", "host_pool": "b"}, {"vm_pool": "c"}) == ["vm_pool differs: one1, one3 against one2"]
    assert check({"extra": "a"}) == ["extra differs: one1, one3 against one2"]


@pytest.mark.parametrize(
    ("acknowledged", "disk", "failed"),
    [("aab", "aabb", []), ("aab", "aa", ["lost writes"]), ("ab", "aba", ["ran twice"])],
)
def test_guests_records_show_a_lost_write_and_a_second_run(acknowledged: str, disk: str, failed: list[str]) -> None:
    history = History(guest_writes={7: [Answer(0, Record(*one)) for one in enumerate(acknowledged)]})
    assert [
        one.check for one in checkers.check_guest_writes(history, 7, [Record(*one) for one in enumerate(disk)])
    ] == failed
    assert [one.check for one in checkers.check_no_restarts(history)] == ["restarts"]
