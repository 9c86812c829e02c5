# SPDX-License-Identifier: Apache-2.0
from __future__ import annotations

import pytest
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.limit import check_limit

CLOUD = {
    "fe1": ["frontends", "one_web_hosts"],
    "fe2": ["frontends"],
    "fe3": ["frontends"],
    "web1": ["one_web_hosts"],
    "cache1": ["caches"],
    "lb1": ["balancers"],
    "n1": ["nodes"],
}
FRONTENDS = ["fe1", "fe2", "fe3"]


@pytest.mark.parametrize(
    "run",
    [list(CLOUD), FRONTENDS, [*FRONTENDS, "n1"], ["web1"], ["cache1", "lb1"], ["lb1"], []],
    ids=[
        "all",
        "front-ends",
        "front-ends and a node",
        "the web tier",
        "a cache and a balancer",
        "a balancer",
        "nothing",
    ],
)
def test_host_limit_with_all_or_no_front_ends_passes(run: list[str]) -> None:
    assert check_limit(CLOUD, run) == []


@pytest.mark.parametrize("run", [["fe1", "fe3", "n1"], [name for name in CLOUD if name != "fe1"]])
def test_host_limit_may_exclude_a_minority_of_the_front_ends(run: list[str]) -> None:
    assert check_limit(CLOUD, run) == []


@pytest.mark.parametrize("run", [["fe1"], ["fe3", "n1"]])
def test_host_limit_must_include_most_front_ends_or_none(run: list[str]) -> None:
    (finding,) = check_limit(CLOUD, run)
    missing = ", ".join(name for name in FRONTENDS if name not in run)
    assert finding.sentence == (
        f"--limit is without {missing}: changes to one front-end need a majority of the front-ends; "
        "run without --limit, because hosts that are down are left out anyway."
    )


def test_host_limit_with_a_node_must_include_the_front_ends() -> None:
    (finding,) = check_limit(CLOUD, ["n1", "web1"])
    assert finding.sentence.startswith("--limit is n1 without the front-ends: the front-ends must register each node")
    assert finding.fix == "add them to the run, as in --limit 'n1,frontends'"


def test_host_limit_check_ignores_an_inventory_without_front_ends() -> None:
    assert check_limit({"n1": ["nodes"]}, ["n1"]) == []
