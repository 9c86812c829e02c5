# SPDX-License-Identifier: Apache-2.0
"""The drop-ins that the role restart_policy writes, on a simulated front-end."""

import re
from pathlib import Path

import yaml

from tests.unit.roles.simulated_hosts import ROOT, role_play, run_play

ROLES = ROOT / "roles"


def test_systemd_restarts_the_leaders_services_after_a_clean_exit(tmp_path: Path) -> None:
    """Their packages restart them only after a failure, and the timer of leader_services takes up to a minute."""
    play, results = role_play("restart_policy"), {"all": {"service": [{}]}}
    [(_host, _module, service)] = run_play(tmp_path, play, {"fe1": {}}, results)
    for name in ("flow", "gate", "hem"):
        drop_in = service["files"][f"/etc/systemd/system/opennebula-{name}.service.d/nebula-restart.conf"]
        assert "\nRestart=always\n" in drop_in


def test_front_end_ranks_its_timekeepers_first_and_restarts_nothing(tmp_path: Path) -> None:
    (ceph := tmp_path / "ceph.ini").write_text("[ceph_hosts]\nfe1\n")
    play, results = role_play("restart_policy"), {"all": {"service": [{}]}}
    [(_host, _module, service)] = run_play(tmp_path, play, {"fe1": {}}, results, f"--inventory={ceph}")
    weights = {
        Path(path).parent.stem: int(re.search(r"\n\[Service\]\nCPUWeight=(\d+)\n", text)[1])
        for path, text in service["files"].items()
        if path.endswith(".service.d/nebula-weight.conf")
    }
    assert weights["nebula-health-agent.service"] > weights["opennebula.service"] == weights["mariadb.service"] > 100
    osds = service["files"][r"/etc/systemd/system/system-ceph\x2dosd.slice.d/nebula-weight.conf"]
    assert osds.endswith(f"\n[Slice]\nCPUWeight={weights['opennebula.service']}\n")
    assert "nebula-backup.service" not in weights
    assert not weights.keys() & {f"{name}.service" for name in service["units"]}


def test_each_unit_that_has_a_priority_also_has_a_weight() -> None:
    """Beside a unit with a weight, Nice= alone has no effect."""
    table = yaml.safe_load((ROLES / "restart_policy/vars/main.yml").read_text())["__restart_policy_weights"]
    weighted = {name for by_group in table.values() for names in by_group.values() for name in names}
    units = {path.name.partition(".")[0]: path.read_text() for path in ROLES.glob("*/templates/nebula-*.service.j2")}
    assert {name for name, text in units.items() if "\nNice=-" in text and "\nCPUWeight=" not in text} <= weighted
    assert {name for name in weighted if name.startswith("nebula-")} <= set(units)
