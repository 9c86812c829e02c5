# SPDX-License-Identifier: Apache-2.0
"""Recognizing nodes in oned's host pool."""

from __future__ import annotations

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.host_names import (
    Node,
    Record,
    advise_deletion,
    depends_on_name,
    find_duplicates,
    plan_names,
)

NODES = [Node("n1", ("127.0.0.1", "192.0.2.1", "10.0.0.1"), ("old",)), Node("n2", ("127.0.0.1", "192.0.2.2"))]
NAMES = {"n1", "n2", "n3"}
BY_ADDRESS = Record(0, "192.0.2.1", "n1", ("192.0.2.1",), (4,))


@pytest.mark.parametrize(
    "record",
    [
        Record(0, "n1"),
        BY_ADDRESS,
        Record(0, "n1.example.org", "", ("10.0.0.1",)),
        Record(0, "localhost", "old", ("127.0.0.1", "::1")),
        Record(0, "127.0.0.1", "N1", ("127.0.0.1",)),
        Record(0, "unresolvable", "n1"),
    ],
    ids=str,
)
def test_node_is_found_under_any_of_its_names(record: Record) -> None:
    plan = plan_names([record, Record(1, "foreign", "foreign", ("192.0.2.9",))], NODES, NAMES)
    assert (plan.records, plan.errors) == ({"n1": record}, {})


@pytest.mark.parametrize(
    ("record", "refused"),
    [
        (Record(5, "localhost", "", ("127.0.0.1",)), {"n1", "n2"}),
        (Record(5, "n1.elsewhere.example.org", "n1", ("203.0.113.1",)), {"n1"}),
        (Record(5, "round-robin", "", ("192.0.2.1", "192.0.2.2")), {"n1", "n2"}),
    ],
)
def test_node_with_a_doubtful_host_is_neither_renamed_nor_registered(record: Record, refused: set[str]) -> None:
    plan = plan_names([record], NODES, NAMES)
    assert (plan.records, set(plan.errors)) == ({}, refused)
    assert "onehost rename 5 NAME" in plan.errors["n1"]


def test_host_of_a_node_outside_the_run_is_never_taken() -> None:
    plan = plan_names([Record(0, "n3", "n1")], NODES, NAMES)
    assert (plan.records, plan.errors) == ({}, {})


def test_node_that_is_registered_twice_keeps_the_host_with_its_name() -> None:
    plan = plan_names([BY_ADDRESS, Record(1, "n1")], NODES, NAMES)
    assert (plan.records["n1"].id, plan.errors) == (1, {})


def test_node_with_two_other_names_is_refused_with_the_fix() -> None:
    plan = plan_names([BY_ADDRESS, Record(1, "n1.example.org", "", ("192.0.2.1",))], NODES, NAMES)
    assert not plan.records and "onehost delete 1." in plan.errors["n1"]


def test_duplicate_on_another_network_is_found_by_the_host_name_that_both_report() -> None:
    records = [Record(0, "10.9.9.9", "kvm", ("10.9.9.9",)), Record(1, "n2", "kvm"), Record(2, "n3", "kvm")]
    assert find_duplicates(records, NODES[1], NAMES) == records[:2]
    assert find_duplicates(records, NODES[0], NAMES) == []


def test_advice_moves_the_vms_first_if_both_hosts_have_some() -> None:
    advice = advise_deletion([BY_ADDRESS, Record(1, "n1", vms=(6,))])
    assert "Move the VMs 6 to another node." in advice and "onehost delete 1." in advice


@pytest.mark.parametrize(
    ("requirements", "depends"),
    [
        ("", False),
        ('ID = "0" | HOSTNAME = "n1"', False),
        ('NAME = "n1*"', False),
        ('NAME = "n2.example.org"', False),
        ('FREE_CPU > 10 & NAME = "*.example.org"', True),
        ("NAME != n1", True),
        ('"/HOST/NAME" = "n1.example.org"', True),
        ('(NAME = "n1.example.org"', True),
    ],
)
def test_requirements_depend_on_the_name_only_if_a_condition_changes(requirements: str, depends: bool) -> None:
    assert depends_on_name(requirements, "n1.example.org", "n1") is depends
