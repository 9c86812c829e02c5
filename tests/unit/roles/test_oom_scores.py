# SPDX-License-Identifier: Apache-2.0
"""A host without memory loses its backups first, and its control plane last."""

import re
from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._system import systemd

ROLES = Path(__file__).parents[3] / "roles"
DROP_IN = {"/etc/systemd/system/mariadb.service.d/nebula-ha.conf": "[Service]\nOOMScoreAdjust=-500\n"}


def read(path):
    return dict(re.findall(r"(?m)^ *(OOM\w+)=(.*)$", (ROLES / path).read_text()))


@pytest.mark.parametrize(
    "path",
    [
        "frontend/templates/unit.conf.j2",
        "database/tasks/main.yml",
        "balancer/templates/haproxy.service.conf.j2",
        "balancer/templates/keepalived.service.conf.j2",
        "loopback_proxy/vars/main.yml",
        "vm_failover/templates/nebula-vm-failover.service.j2",
        "vm_failover/templates/nebula-vm-guard.service.j2",
    ],
)
def test_control_plane_outlasts_vms(path):
    assert int(read(path)["OOMScoreAdjust"]) < 0


def test_backups_go_first_and_a_killed_child_stops_no_service():
    assert read("backup/templates/nebula-backup.service.j2") == {"OOMScoreAdjust": "1000", "OOMPolicy": "continue"}
    assert read("frontend/templates/unit.conf.j2")["OOMPolicy"] == "continue"


@pytest.mark.parametrize(
    ("unit", "scores"), [("mariadb", ["-500", "-500", "1000", "0"]), ("ssh", ["0", "0", "1000", "0"])]
)
def test_running_service_and_its_children_get_the_score_without_a_restart(monkeypatch, tmp_path, unit, scores):
    monkeypatch.setattr(systemd, "PROC", tmp_path)
    files = [tmp_path / f"{process}/oom_score_adj" for process in (10, 11, 12, 13)]
    for path, score in zip(files, ("0", "0", "1000", "0"), strict=True):
        (path.parent / "task/20").mkdir(parents=True)
        path.write_text(score)
    (tmp_path / "10/task/20/children").write_text("99 11 12 ")
    systemd.apply_oom_score({"Id": f"{unit}.service", "MainPID": "10"}, DROP_IN)
    assert [path.read_text() for path in files] == scores
