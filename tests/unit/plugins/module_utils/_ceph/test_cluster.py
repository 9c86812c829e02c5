# SPDX-License-Identifier: Apache-2.0
from __future__ import annotations

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._ceph import cluster
from ansible_collections.nebula.ha.plugins.module_utils._ceph.identity import derive_key

from .recorded import load

RBD, CEPHFS = {"application": "rbd", "placement_groups": 32}, {"application": "cephfs", "placement_groups": 8}
FILE_SYSTEM = {"name": "one", "metadata_pool": "m", "data_pool": "d", "session_timeout": 30}


def commands(changes) -> list[str]:
    return [" ".join(change.words) for change in changes]


def test_only_options_that_differ_from_ceph_config_dump_are_set() -> None:
    desired = {"auth_allow_insecure_global_id_reclaim": False, "mon_lease": 2, "osd_memory_target": 4 << 30}
    assert commands(cluster.plan_options(desired, load()["config dump"])) == []
    assert commands(cluster.plan_options({"mon_lease": 5, "other": True}, load()["config dump"])) == [
        "config set global mon_lease 5",
        "config set global other true",
    ]


@pytest.mark.parametrize("scope", [{"section": "osd"}, {"mask": "host:one1"}])
def test_option_set_for_some_daemons_only_is_still_set_globally(scope: dict[str, str]) -> None:
    dump = [{"section": "global", "name": "x", "value": "1", **scope}]
    assert commands(cluster.plan_options({"x": 1}, dump)) == ["config set global x 1"]


def apply_overrides(wanted, options, keys, limit=None) -> int:
    """Make the first changes of a plan, and return how many it has."""
    dump = [{"section": section, "name": name, "value": value} for (section, name), value in options.items()]
    changes = list(cluster.plan_overrides(wanted, dump, keys))
    for change in changes[:limit]:
        match change.words:
            case ("config-key", "set", key, value):
                keys[key] = value
            case ("config", "set", section, name, value):
                options[section, name] = f"{float(value):f}"
            case ("config", "rm", section, name):
                del options[section, name]
    return len(changes)


@pytest.mark.parametrize("killed_after", range(4))
def test_overridden_options_get_their_earlier_values_back(killed_after: int) -> None:
    own = {("global", "lease"): "2.000000", ("mon", "lease"): "3.000000"}
    options, keys = dict(own), {}
    for wanted, expected in [
        ({"mon/lease": "5", "osd/timeout": "0"}, {("mon", "lease"): "5.000000", ("osd", "timeout"): "0.000000"}),
        ({"mon/lease": "5"}, {("mon", "lease"): "5.000000"}),
        ({}, {}),
    ]:
        apply_overrides(wanted, options, keys, killed_after)
        apply_overrides(wanted, options, keys)
        assert options == own | expected
        assert apply_overrides(wanted, options, keys) == 0
    options["osd", "timeout"] = "9.000000"
    assert apply_overrides({}, options, keys) == 0


def test_only_changed_ceph_users_are_imported_and_their_keys_are_passed_on_stdin() -> None:
    caps = {"mon": "allow r"}
    dump = [{"entity": name, "key": derive_key("s", name), "caps": caps} for name in ("same", "caps", "key")]
    dump[1]["caps"], dump[2]["key"] = {}, "old"
    assert list(cluster.plan_users("s", {"same": caps}, dump)) == []
    (change,) = cluster.plan_users("s", dict.fromkeys(("same", "caps", "key", "new"), caps), dump)
    assert str(change) == "ceph auth import -i - # caps, key, new"
    assert derive_key("s", "new") in change.stdin and "[same]" not in change.stdin


def test_only_missing_ceph_pools_are_created() -> None:
    desired = {"one": RBD, "one-fs-data": CEPHFS}
    assert commands(cluster.plan_pools(desired, load()["osd pool ls detail"])) == []
    assert commands(cluster.plan_pools(desired, [])) == [
        "osd pool create one 32 --pg-num-min=32 --bulk",
        "osd pool application enable one rbd",
        "osd pool create one-fs-data 8 --pg-num-min=8",
    ]


def test_replica_counts_are_raised_but_not_lowered() -> None:
    pools = [{"pool_name": name, "size": size, "min_size": size - 1} for name, size in (("few", 2), ("many", 4))]
    assert commands(cluster.plan_pools({"few": CEPHFS, "many": RBD}, pools)) == [
        "osd pool set few size 3",
        "osd pool set few min_size 2",
        "osd pool application enable many rbd",
    ]


def test_cephfs_is_created_only_if_missing() -> None:
    assert commands(cluster.plan_file_system(FILE_SYSTEM, {"filesystems": []})) == [
        "fs new one m d",
        "fs set one session_timeout 30",
        f"fs set one max_file_size {64 * 2**40}",
    ]


@pytest.mark.parametrize(("tib", "expected"), [(1, [f"fs set one max_file_size {64 * 2**40}"]), (8, []), (64, [])])
def test_cephfs_accepts_large_files_unless_an_operator_has_set_a_limit(tib: int, expected: list[str]) -> None:
    dump = load()["fs dump"]
    dump["filesystems"][0]["mdsmap"]["max_file_size"] = tib * 2**40
    assert commands(cluster.plan_file_system(FILE_SYSTEM, dump)) == expected


@pytest.mark.parametrize(
    ("states", "mds", "outage"),
    [
        (["active+undersized+degraded"], "up:active", ""),
        (["active+clean", "activating", "undersized+peered"], "up:active", "4 placement groups are not active"),
        ([], "up:active", "no manager has reported the placement groups"),
        (["active+clean"], "up:replay", "no metadata server is active"),
    ],
)
def test_ceph_outage_is_described_from_placement_group_and_mds_states(states: list[str], mds: str, outage: str) -> None:
    status = load()["status"]
    status["pgmap"] = {"pgs_by_state": [{"state_name": name, "count": 2} for name in states]} if states else {}
    status["fsmap"]["by_rank"][0]["status"] = mds
    assert cluster.describe_outage(status, needs_mds=True) == outage
    assert cluster.describe_outage(status, needs_mds=False) == ("" if "metadata" in outage else outage)
