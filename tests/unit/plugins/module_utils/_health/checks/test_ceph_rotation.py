# SPDX-License-Identifier: Apache-2.0
"""The health check of an unfinished rotation of Ceph's keys."""

from __future__ import annotations

import json
import os
import time
from types import SimpleNamespace

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._api.long_wait import Reporter
from ansible_collections.nebula.ha.plugins.module_utils._ceph import rotation
from ansible_collections.nebula.ha.plugins.module_utils._health.checks import ceph_rotation

from ..clouds import NOW, Scenario, list_problems, probe_returns
from ..probing import run_probe

HOUR = 3600


@pytest.fixture(autouse=True)
def marker(tmp_path, monkeypatch):
    monkeypatch.setattr(rotation, "MARKER", tmp_path / "marker")


def probe(age, idle):
    rotation.MARKER.write_text(json.dumps({"began": time.strftime("%Y%m%dT%H%M%SZ", time.gmtime(NOW - age))}))
    os.utime(rotation.MARKER, (NOW - idle, NOW - idle))
    return run_probe(ceph_rotation.probe_rotation)


@pytest.mark.parametrize(
    ("age", "idle", "code", "severity", "deadline"),
    [
        (30 * HOUR, 20, "ceph_rotation_running", "advice", "must end by 2027-01-16 02:00 UTC"),
        (HOUR, HOUR, "ceph_rotation_unfinished", "warning", "must end by 2027-01-17 07:00 UTC"),
        (49 * HOUR, 20, "ceph_rotation_unfinished", "warning", "was due by 2027-01-15 07:00 UTC"),
    ],
)
def test_rotation_is_reported_with_its_deadline_and_command(age, idle, code, severity, deadline):
    (problem,) = list_problems("ceph_rotation", probe(age, idle))
    assert (problem["code"], problem["severity"]) == (code, severity)
    assert deadline in problem["sentence"]
    assert problem["next_step"].endswith("nebula.ha.passwords -e passwords_all=true")


def test_activity_on_one_host_counts_for_the_cloud():
    scenario = Scenario()
    for name, idle in (("fe1", 20), ("node1", 9 * HOUR)):
        probe_returns(name, "ceph_rotation", **probe(9 * HOUR, idle))(scenario)
    assert [problem.code for problem in scenario.evaluate().problems] == ["ceph_rotation_running"]


@pytest.mark.parametrize("content", [b"", bytes(29)])
def test_marker_that_a_power_loss_has_emptied_stops_no_playbook(content):
    rotation.MARKER.write_bytes(content)
    assert rotation.read_began() == ""
    assert ceph_rotation.probe_rotation({}) is None


def test_long_wait_renews_the_marker_and_creates_none():
    module = SimpleNamespace(params={"touch": str(rotation.MARKER)}, check_mode=False)
    Reporter(module)
    assert ceph_rotation.probe_rotation({}) is None
    probe(HOUR, NOW)
    Reporter(module)
    assert ceph_rotation.probe_rotation({})["active"] == pytest.approx(time.time(), abs=60)
