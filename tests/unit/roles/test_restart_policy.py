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


def test_timer_resets_the_counter_of_each_restarted_service(tmp_path: Path) -> None:
    play = role_play("restart_policy").replace("gather_facts: false", "gather_facts: true")
    results = {"all": {"setup": [{"ansible_facts": {"distribution": "Debian", "distribution_version": "13"}}]}}
    [_setup, (_host, _module, service)] = run_play(tmp_path, play, {"fe1": {}}, results)
    assert "RestartSteps=" in service["files"]["/etc/systemd/system/mariadb.service.d/nebula-restart.conf"]
    assert "nebula-restart-reset.timer" in service.get("units", {})
    command = re.search("reset-failed (.*)", service["files"]["/etc/systemd/system/nebula-restart-reset.service"])
    restarted = {Path(path).parent.stem for path in service["files"] if path.endswith("/nebula-restart.conf")}
    assert {pattern.removesuffix("*") for pattern in command[1].split()} == restarted


def test_restart_of_a_leaders_service_checks_the_leader_marker(tmp_path: Path) -> None:
    """systemd 257 skips ConditionPathExists= before an automatic restart."""
    play, results = role_play("leader_services"), {"all": {"service": [{}]}}
    options = ("--extra-vars=__api_gate_service=installed one_version=7.4", "--tags=configure")
    [(_host, _module, service)] = run_play(tmp_path, play, {"fe1": {"one_address": "192.0.2.11"}}, results, *options)
    for name in ("flow", "gate", "hem"):
        [drop_in] = (text for path, text in service["files"].items() if f"/opennebula-{name}.service.d/" in path)
        marker = re.search(r"\nConditionPathExists=(.+)", drop_in)[1]
        assert f"\nExecCondition=+/usr/bin/test -e {marker}\n" in drop_in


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


def test_units_have_five_minutes_to_start() -> None:
    """The exceptions delay the start of keepalived, of the services that need the clock, or of oned."""
    limits = {
        path.name.partition(".")[0]: int(limit[1])
        for path in ROLES.glob("*/templates/nebula-*.service.j2")
        if (limit := re.search(r"\nTimeoutStartSec=(\d+)\n", path.read_text()))
    }
    short = {name for name, seconds in limits.items() if seconds < 300}
    assert short == {"nebula-acme", "nebula-clock-wait", "nebula-oned-start"}
