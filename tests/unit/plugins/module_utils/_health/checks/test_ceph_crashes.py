# SPDX-License-Identifier: Apache-2.0
"""The health check of Ceph's crash reports."""

from __future__ import annotations

import json
import subprocess
import time

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._health.checks import ceph_crashes

from ..clouds import list_problems
from ..probing import run_probe


@pytest.fixture(autouse=True)
def reports(tmp_path, monkeypatch):
    monkeypatch.setattr(ceph_crashes, "REPORTS", tmp_path)
    (tmp_path / "posted").mkdir()


def crash(days_ago, entity, **more):
    path = ceph_crashes.REPORTS / time.strftime(
        "%Y-%m-%dT%H:%M:%S.000001Z_1", time.gmtime(time.time() - days_ago * 86400)
    )
    path.mkdir()
    (path / "meta").write_text(json.dumps({"entity_name": entity, **more}))
    return path


def problems():
    return list_problems("ceph_crashes", run_probe(ceph_crashes.probe_crashes), "ceph_hosts")


def test_crashes_are_reported_until_the_advised_command_archives_them(tmp_path):
    crash(13, "osd.1")
    crash(2, "mgr.node1")
    latest = crash(0, "osd.1")
    (problem,) = problems()
    assert problem["sentence"] == "Ceph's mgr.node1 and osd.1 on node1 crashed 3 times in 14 days."
    assert f"{latest.name}/meta" in problem["next_step"]
    command = problem["next_step"].split("`")[-2].replace("/var/lib/ceph/crash", str(tmp_path))
    subprocess.run(["sh", "-c", command], check=True)
    assert problems() == []


def test_old_and_partial_reports_and_those_of_modules_and_clients_are_ignored():
    crash(15, "osd.1")
    crash(0, "mgr.node1", mgr_module="restful")
    crash(1, "client.admin")
    (crash(2, "osd.1") / "meta").write_text("{")
    (crash(3, "osd.1") / "meta").unlink()
    assert problems() == []
