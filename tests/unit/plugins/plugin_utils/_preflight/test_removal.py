# SPDX-License-Identifier: Apache-2.0
from __future__ import annotations

import pytest
from ansible_collections.nebula.ha.plugins.plugin_utils._filters.removal_faults import removal_faults

GROUPS = {
    "all": ["fe1", "fe2", "fe3", "web1", "cache1", "cache2", "lb1", "n1", "other"],
    "frontends": ["fe1", "fe2", "fe3"],
    "one_web_hosts": ["fe1", "web1"],
    "caches": ["cache1", "cache2"],
    "balancers": ["lb1"],
    "nodes": ["n1"],
}


FIVE = {**GROUPS, "frontends": ["fe1", "fe2", "fe3", "fe4", "fe5"]}


@pytest.mark.parametrize("hosts", [["web1"], ["cache2"], ["n1"], ["web1", "cache1", "n1"]])
def test_valid_host_removal_passes_preflight(hosts: list[str]) -> None:
    assert removal_faults(GROUPS, hosts) == []


@pytest.mark.parametrize(
    ("hosts", "message"),
    [
        ([], "remove_host: it is not set; specify the host, as in -e remove_host=cache2"),
        (["cache9", "n1"], "is 'cache9': there is no such host"),
        (["cache9"], "choose one of cache1, cache2, fe1, fe2, fe3, lb1, n1, web1."),
        (["other"], "there is no such host in the cloud's inventory groups"),
        (["fe2"], "is 'fe2': 2 front-ends would remain, so one more failure would stop the zone"),
        (["lb1"], "balancers would be empty, and users could not reach the cloud; add another host first, or pass -e"),
        (["cache1", "cache2"], "is 'cache1, cache2': the group caches would be empty"),
    ],
)
def test_invalid_host_removal_is_rejected(hosts: list[str], message: str) -> None:
    (error,) = removal_faults(GROUPS, hosts)
    assert message in error


def test_front_ends_must_be_removed_in_pairs() -> None:
    assert removal_faults(FIVE, ["fe5", "fe4"]) == []
    (message,) = removal_faults(FIVE, ["fe5", "web1"])
    assert "is 'fe5': 4 front-ends would remain, which tolerate no more failures than 3; remove one more" in message
    assert "2 front-ends would remain" in removal_faults(FIVE, ["fe5", "fe4", "fe3"])[0]


def test_removing_the_last_host_of_several_groups_gives_an_error_for_each() -> None:
    shared_host = {**GROUPS, "balancers": ["x"], "caches": ["x"]}
    assert len(removal_faults(shared_host, ["x"])) == 2
    assert removal_faults(shared_host, ["x"], True) == []
    assert removal_faults(GROUPS, ["fe2"], True) != []


def test_three_ceph_hosts_must_remain() -> None:
    groups = {**GROUPS, "ceph_hosts": ["fe1", "fe2", "fe3", "n1"]}
    assert removal_faults(groups, ["n1"]) == []
    (finding,) = removal_faults({**groups, "ceph_hosts": ["fe1", "fe2", "n1"]}, ["n1"], True)
    assert "2 Ceph hosts would remain" in str(finding)
