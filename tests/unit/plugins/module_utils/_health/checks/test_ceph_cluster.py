# SPDX-License-Identifier: Apache-2.0
"""Checks of the cloud's own Ceph cluster, which runs on the front-ends here."""

from __future__ import annotations

import json
import sys
from collections.abc import Callable
from typing import Any
from unittest.mock import MagicMock

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._health.checks import ceph_cluster

from tests.unit.plugins.module_utils._ceph.recorded import load

from ..clouds import Break, Case, Scene, all_of, assert_catalog_is_covered, assert_reported, fails, good
from ..probing import ask

HOSTS = ["fe1", "fe2", "fe3"]


def cluster(change: Callable[[dict[str, Any]], object] = len) -> Break:
    """Add the recorded cluster, after a change to its responses."""

    def add(scene: Scene) -> None:
        text = json.dumps(load())
        for number, name in enumerate(HOSTS, 1):
            text = text.replace(f'"one{number}"', f'"{name}"')
        responses = json.loads(text)
        change(responses)
        values = ceph_cluster.summarize(*(responses[words] for words in ceph_cluster.QUERIES))
        for name in HOSTS:
            scene.groups[name] += ("ceph_hosts",)
            scene.looks(name)["ceph_cluster"] = {**good(), "monitors": HOSTS, **values}

    return add


def reports(name: str, message: str, severity: str = "HEALTH_WARN", muted: bool = False) -> Break:
    found = {name: {"severity": severity, "summary": {"message": message}, "muted": muted}}
    return cluster(lambda responses: responses["health"].update(checks=found))


def stop_daemons(responses: dict[str, Any]) -> None:
    responses["quorum_status"]["quorum_names"].remove("fe2")
    responses["mgr dump"]["standbys"].remove({"name": "fe2"})
    del responses["fs dump"]["standbys"][1]


def stop_osd(responses: dict[str, Any]) -> None:
    next(node for node in responses["osd tree"]["nodes"] if node["id"] == 2)["status"] = "down"


def keep_extra_monitor(responses: dict[str, Any]) -> None:
    responses["quorum_status"]["monmap"]["mons"].append({"name": "gone"})


WELL = ("fe2", "healthy", "")
CASES = {
    "a healthy cluster": Case(cluster(), {}, "healthy", ("fe2", "healthy", "runs a monitor and 1 OSD")),
    "no file system": Case(
        cluster(lambda one: one["fs dump"].update(filesystems=[], standbys=[])), {}, "healthy", WELL
    ),
    "no response": Case(
        all_of(cluster(), fails("fe1", "ceph_cluster", "no response within 10 s")),
        {"ceph_no_quorum": ["fe1"]},
        "degraded",
        ("fe1", "degraded", "Ceph unreachable"),
        ["no response within 10 s", "Start the Ceph hosts"],
    ),
    "no Ceph yet": Case(
        all_of(cluster(), fails("fe1", "ceph_cluster", "ceph is not installed")),
        {"ceph_no_quorum": ["fe1"]},
        "degraded",
        ("fe1", "degraded", "Ceph unreachable"),
        ["to install Ceph"],
    ),
    "stopped daemons": Case(
        cluster(stop_daemons),
        {"ceph_daemon_down": ["fe2"]},
        "degraded",
        ("fe2", "degraded", "daemon down"),
        ["mon.fe2, mgr.fe2 and mds.fe2 are down"],
    ),
    "a monitor outside the inventory": Case(
        cluster(keep_extra_monitor), {"ceph_daemon_down": [None]}, "degraded", WELL, ["mon.gone is down"]
    ),
    "a stopped OSD": Case(
        cluster(stop_osd), {"ceph_osd_down": ["fe2"]}, "degraded", ("fe2", "degraded", "Ceph OSD down"), ["osd.2"]
    ),
    "inactive data": Case(
        reports("PG_AVAILABILITY", "9 pgs inactive"), {"ceph_unavailable": [None]}, "degraded", WELL, ["9 pgs inactive"]
    ),
    "missing replicas, muted": Case(
        reports("PG_DEGRADED", "9 pgs degraded", muted=True), {"ceph_degraded": [None]}, "degraded", WELL
    ),
    "a full OSD": Case(reports("OSD_FULL", "1 full osd(s)", "HEALTH_ERR"), {"ceph_osd_full": [None]}, "degraded", WELL),
    "a nearly full OSD": Case(
        reports("OSD_NEARFULL", "1 nearfull osd(s)"), {"ceph_nearly_full": [None]}, "degraded", WELL
    ),
    "maintenance": Case(
        reports("OSD_FLAGS", "1 OSDs or CRUSH nodes have flags set"), {"ceph_noout": [None]}, "healthy", WELL
    ),
    "another error": Case(
        reports("PG_DAMAGED", "1 pg inconsistent", "HEALTH_ERR"),
        {"ceph_error": [None]},
        "degraded",
        WELL,
        ["PG_DAMAGED, 1 pg inconsistent"],
    ),
    "another warning": Case(
        reports("RECENT_CRASH", "1 daemons have crashed"), {"ceph_warning": [None]}, "healthy", WELL, ["RECENT_CRASH"]
    ),
    "a muted warning": Case(reports("RECENT_CRASH", "1 daemons have crashed", muted=True), {}, "healthy", WELL),
    "a warning that repeats another": Case(reports("POOL_NEARFULL", "4 pool(s) nearfull"), {}, "healthy", WELL),
}


@pytest.mark.parametrize("case", CASES)
def test_ceph_cluster_state_gives_the_expected_health_and_problems(case: str) -> None:
    assert_reported(CASES[case])


def test_every_problem_code_and_next_step_has_a_case() -> None:
    assert_catalog_is_covered(CASES, ceph_cluster.KINDS)


def test_the_monitors_are_queried(monkeypatch: pytest.MonkeyPatch) -> None:
    responses, rados = load(), MagicMock(Error=TimeoutError)
    rados.Rados().__exit__.return_value = False
    command = rados.Rados().__enter__().mon_command
    command.side_effect = lambda text, _input: (0, json.dumps(responses[json.loads(text)["prefix"]]), "")
    monkeypatch.setitem(sys.modules, "rados", rados)
    found = ask(ceph_cluster.probe_cluster, monitors=["one1"])
    assert (found["monitors"], found["osds"]["one3"]) == (["one1"], {"0": True})
    assert [sorted(names) for names in found["running"].values()] == [["one1", "one2", "one3"]] * 3
    command.side_effect = TimeoutError("timed out")
    assert ask(ceph_cluster.probe_cluster, monitors=[])["failure"] == "timed out"
    monkeypatch.setitem(sys.modules, "rados", None)
    assert ask(ceph_cluster.probe_cluster, monitors=[])["failure"] == "python3-rados is not installed"
