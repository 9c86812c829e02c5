# SPDX-License-Identifier: Apache-2.0
"""Preflight's errors for invalid timing profiles and timer overrides."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.findings import Unrenderable
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.inventory import (
    build_cloud,
    collect_inventory_warnings,
)
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.timers import check_host_timers

from .inventories import hosts, list_errors, single_error


def with_timers(
    profile: str = "default", election: Any = "", step: Any = "", broadcast: Any = "", call: Any = ""
) -> Any:
    return hosts(
        one_timing=profile,
        one_election_timeout_ms=election,
        one_election_timeout_step_ms=step,
        one_broadcast_timeout_ms=broadcast,
        one_xmlrpc_timeout_ms=call,
    )


@pytest.mark.parametrize(
    "values",
    [
        {},
        {"profile": "fast"},
        {"profile": "upstream"},
        {"election": 2000},
        {"election": "2000", "step": "1000", "broadcast": "500", "call": "500"},
        {"step": 2000, "call": 1700},
        {"call": 700},
        {"broadcast": 1000},
        {"profile": "fast", "broadcast": 500},
        {"profile": "upstream", "step": 2000},
        {"profile": "upstream", "step": 1000, "call": 700},
    ],
)
def test_valid_raft_timers_pass_preflight(values: dict[str, Any]) -> None:
    assert list_errors(with_timers(**values)) == []


@pytest.mark.parametrize(
    ("values", "variable", "problem", "fix"),
    [
        ({"profile": "quick"}, "one_timing", "not a valid choice", "default, fast, upstream"),
        ({"election": 4500}, "one_election_timeout_ms", "whole seconds", "write 5000"),
        ({"step": 1500}, "one_election_timeout_step_ms", "whole seconds", "write 2000"),
        ({"election": 1000}, "one_election_timeout_ms", "4 x one_broadcast_timeout_ms (2000)", "2000 or more"),
        ({"step": 1000, "call": 701}, "one_election_timeout_step_ms", "+ 300 ms (1001)", "raise it to 2000"),
        (
            {"call": 701},
            "one_xmlrpc_timeout_ms",
            "300 ms (1001) apart cause split votes",
            "700 or less, or set one_election",
        ),
        (
            {"broadcast": 1001},
            "one_broadcast_timeout_ms",
            "(4004) causes spurious elections, and the profile's timeout is 4000",
            "lower it to 1000",
        ),
        # Timers that are valid with the default timing profile, but not with the chosen one.
        ({"profile": "fast", "broadcast": 501}, "one_broadcast_timeout_ms", "timeout is 2000", "lower it to 500"),
        ({"profile": "upstream", "step": 1000}, "one_election_timeout_step_ms", "(1300)", "raise it to 2000"),
        (
            {"profile": "upstream", "call": 500},
            "one_election_timeout_step_ms",
            "the same election timeout",
            "set it to 1000",
        ),
        (
            {"profile": "upstream", "election": 5000},
            "one_election_timeout_step_ms",
            "the same election timeout",
            "set it to 2000",
        ),
        ({"step": 0}, "one_election_timeout_step_ms", "not a positive integer", "greater than 0"),
        ({"election": "soon"}, "one_election_timeout_ms", "not a positive integer", "greater than 0"),
        ({"call": -1}, "one_xmlrpc_timeout_ms", "not a positive integer", "greater than 0"),
    ],
)
def test_invalid_raft_timers_are_rejected(values: dict[str, Any], variable: str, problem: str, fix: str) -> None:
    finding = single_error(with_timers(**values))
    assert finding.variable == variable
    assert problem in finding.problem
    assert fix in finding.fix


def test_all_timer_errors_are_reported_at_once() -> None:
    found = list_errors(with_timers(election=1500, step=500, broadcast=1000, call=600))
    assert [(finding.variable, finding.fix) for finding in found] == [
        ("one_election_timeout_ms", "write 2000"),
        ("one_election_timeout_step_ms", "write 1000"),
        ("one_election_timeout_step_ms", "raise it to 1000 or more"),
        ("one_election_timeout_ms", "raise it to 4000 or more"),
    ]
    found = list_errors(with_timers("quick", election=1500, step=500, call=600))
    assert [finding.variable for finding in found] == [
        "one_timing",
        "one_election_timeout_ms",
        "one_election_timeout_step_ms",
        "one_election_timeout_step_ms",
    ]


def test_unrenderable_or_inconsistent_timers_cause_no_further_errors() -> None:
    hostvars = with_timers(election=1000)
    for values in hostvars.values():
        values["one_timing"] = Unrenderable("'x' is undefined")
    assert {finding.variable for finding in list_errors(hostvars)} == {"one_timing"}
    hostvars = with_timers(call=701)
    hostvars["fe2"]["one_election_timeout_step_ms"] = 5000
    assert [finding.variable for finding in list_errors(hostvars)] == ["one_election_timeout_step_ms"]


def test_error_quotes_a_timing_profile_that_is_not_a_string() -> None:
    hostvars = hosts(one_timing=["fast"])
    assert "one_timing is ['fast']" in single_error(hostvars).sentence


def test_upstream_timing_profile_gets_a_warning_about_election_timeouts() -> None:
    def timeout_warnings(hostvars: Any) -> list[str]:
        return [
            line
            for line in collect_inventory_warnings({"frontends": list(hostvars)}, hostvars)
            if "election timeout" in line
        ]

    assert len(timeout_warnings(with_timers("upstream"))) == 1
    assert timeout_warnings(with_timers("upstream", step=2000)) == []
    assert timeout_warnings(with_timers("default")) == timeout_warnings(with_timers("fast")) == []


@pytest.mark.parametrize(
    ("profile", "fe2", "errors"),
    [
        ("default", {}, []),
        ("upstream", {"frontend_rank": 0}, []),
        ("default", {"frontend_election_timeout_ms": 9000, "health_agent_self_fence_ms": 3999}, []),
        ("default", {"frontend_election_timeout_ms": 6000}, ["fe2: frontend_election_timeout_ms is 6000"]),
        ("default", {"frontend_rank": 0}, ["fe2: frontend_rank is 0"]),
        ("fast", {"health_agent_self_fence_ms": 2000}, ["fe2: health_agent_self_fence_ms is 2000"]),
        (
            "default",
            {"frontend_election_timeout_ms": 3000},
            ["fe1: health_agent_self_fence_ms is 3000", "fe3: health_agent_self_fence_ms is 3000"],
        ),
    ],
)
def test_raft_timers_overridden_on_one_host_are_checked_against_those_of_its_peers(
    profile: str, fe2: dict[str, int], errors: list[str]
) -> None:
    inventory = with_timers(profile)
    cloud, _errors = build_cloud({"frontends": list(inventory)}, inventory)
    found = check_host_timers(cloud, {"fe1": {}, "fe2": fe2, "fe3": {}})
    assert [f"{finding.host}: {finding.variable} is {finding.value}" for finding in found] == errors
