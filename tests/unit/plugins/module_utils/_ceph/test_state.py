# SPDX-License-Identifier: Apache-2.0
from __future__ import annotations

from dataclasses import replace

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._ceph.state import ClusterState, Osd, refuse_removal

from .recorded import UUID, load


def cluster(*osds: tuple[str, int, int], down: tuple[int, ...] = (), out: tuple[int, ...] = ()) -> ClusterState:
    """Build a cluster with three monitors. Each OSD is given as its host, size and used space."""
    found = tuple(
        Osd(n, "", host, n not in down, n not in out, not host, size * 1000, used * 1000)
        for n, (host, size, used) in enumerate(osds)
    )
    return ClusterState(dict.fromkeys("abc", ""), tuple("abc"), found)


def uniform_cluster(hosts: str, used: int = 10, **more: tuple[int, ...]) -> ClusterState:
    return cluster(*((host, 100, used) for host in hosts), **more)


@pytest.mark.parametrize(("tree", "size", "used"), [("osd tree", 0, 0), ("osd df tree", 12582912, 297344)])
def test_recorded_cluster_state_is_parsed(tree: str, size: int, used: int) -> None:
    responses = load()
    responses["osd dump"]["crush_node_flags"] = {"one2": ["noout"], "one3": ["noin"]}
    responses["osd dump"]["osds"].append({"osd": 3, "uuid": "u", "up": 0, "in": 1, "up_from": 0})
    state = ClusterState.parse(*(responses[name] for name in ("status", "mon dump", "osd dump", tree)))
    assert state.monitors == {f"one{n}": f"10.213.88.1{n}" for n in (1, 2, 3)}
    assert (state.quorum, state.groups, state.noout) == (("one1", "one2", "one3"), {"active+clean": 145}, ("one2",))
    assert state.osds_on("one1") == [Osd(1, UUID, "one1", True, True, False, size, used)]
    assert state.osds[3] == Osd(3, "u", is_in=True, new=True)


def test_osd_marked_out_is_not_listed_among_a_hosts_down_daemons() -> None:
    state = uniform_cluster("aab", down=(0, 1), out=(1,))
    assert (state.describe_missing("a"), state.describe_missing("b")) == ("osd.0 of a is down", "")
    assert replace(state, quorum=("b", "c")).describe_missing("a") == "mon.a, osd.0 of a are down"


@pytest.mark.parametrize(
    ("monitors", "quorum", "kept"),
    [("abc", "abc", True), ("abc", "ab", False), ("abc", "bc", True), ("abcd", "abc", False)],
)
def test_loss_of_monitor_quorum_is_predicted_for_a_host_that_stops(monitors: str, quorum: str, kept: bool) -> None:
    state = ClusterState(dict.fromkeys(monitors, ""), tuple(quorum))
    assert (state.describe_quorum_without(["a"]) == "") is kept


def test_down_osds_on_other_hosts_are_reported_unless_marked_out() -> None:
    assert uniform_cluster("abc", down=(0, 1, 2), out=(2,)).describe_other_outages("a") == "osd.1 of b is down"


def test_an_osd_that_has_never_started_is_no_outage() -> None:
    assert cluster(("", 0, 0), down=(0,)).describe_other_outages("a") == ""


@pytest.mark.parametrize(
    ("name", "safe"),
    [
        ("active+clean+scrubbing", True),
        ("active+remapped+backfilling", True),
        ("active+undersized", False),
        ("active+recovering+degraded", False),
        ("stale+active+clean", False),
        ("creating", False),
    ],
)
def test_placement_groups_without_all_replicas_are_unsafe(name: str, safe: bool) -> None:
    assert ClusterState(groups={name: 2}).describe_unsafe() == ("" if safe else f"2 placement groups are {name}")


FULL = "the remaining OSDs would be more than 85% full"


@pytest.mark.parametrize(
    ("state", "refusal"),
    [
        (uniform_cluster("abcd"), ""),
        (uniform_cluster("abcd", used=0), ""),
        (uniform_cluster("aabc"), ""),
        (uniform_cluster("abcd", down=(0,)), ""),
        (uniform_cluster("abc"), "only b, c would have a working OSD, and 3 replicas need 3 hosts"),
        (uniform_cluster("abcd", down=(1,)), "only c, d would have a working OSD, and 3 replicas need 3 hosts"),
        (uniform_cluster("abcd", out=(1,)), "only c, d would have a working OSD, and 3 replicas need 3 hosts"),
        (uniform_cluster("abcd", used=63), ""),
        (uniform_cluster("abcd", used=64), FULL),
        (cluster(("a", 900, 90), ("b", 900, 100), ("c", 900, 100), ("d", 100, 10)), FULL),
    ],
)
def test_osd_removal_is_allowed_or_refused_depending_on_the_clusters_state(state: ClusterState, refusal: str) -> None:
    assert refuse_removal(state, [0]) == refusal
