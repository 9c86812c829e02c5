# SPDX-License-Identifier: Apache-2.0
"""The order in which site.yml changes the passwords, the virtual IP and the firewall of adopted front-ends."""

from __future__ import annotations

import json
from collections.abc import Sequence
from pathlib import Path
from typing import Any

import yaml
from ansible_collections.nebula.ha.plugins.plugin_utils._settings.leaving_units import read_plays

from .simulated_hosts import ROOT, Call, run_play

SITE = list(read_plays("site.yml"))
HOSTS = {f"fe{number}": {"one_address": f"10.0.0.{number}"} for number in (1, 2)}
ZONE_PLAN = {
    "hosts": "frontends",
    "gather_facts": False,
    "tasks": [{"ansible.builtin.import_role": {"name": "nebula.ha.frontend", "tasks_from": "zone.yml"}}],
}
RESULTS: dict[str, Any] = {
    "adoption": [{"changed": True, "hands_over": True, "plan": ["The API pauses once."]}],
    "balancer_info": [{"current": True, "key_exposed": False, "exists": True, "interface": "eth0"}],
    "machine_info": [{"looks": {}}],
    "zone_health": [{"leader": {"name": "fe1"}}],
    "service": [{"changed": True, "missing": [], "restart": [], "reload": []}],
    "preflight_facts": [
        {
            "facts": {"opennebula": {"oneadmin_password_fits": False}},
            "ansible_facts": {"adopting": True, "ssh_port": 22, "packages": {"opennebula-flow": [], "keepalived": []}},
        }
    ],
}


def run_site(directory: Path, *options: str, status: int = 0, last: Sequence[Any] = (), web: str = "") -> list[Call]:
    """Run the plays that an adoption adds or changes. fe1 is a load balancer, on whose port 443 `web` listens."""
    listeners = f'LISTEN 0 511 0.0.0.0:443 0.0.0.0:* users:(("{web}",pid=7,fd=6))' if web else ""
    preflight = yaml.safe_load((ROOT / "roles/preflight/tasks/hosts.yml").read_text())
    tasks = [
        {"nebula.ha.preflight_facts": {}, "register": "__preflight_facts"},
        *(task for task in preflight if "ansible.builtin.add_host" in task),
    ]
    plays = [{"hosts": "frontends", "gather_facts": False, "tags": ["always"], "tasks": tasks}]
    plays += [play for play in SITE if "nebula_" in play.get("hosts", "")]
    (directory / "balancers.ini").write_text("[balancers]\nfe1\n")
    return run_play(
        directory,
        json.dumps([*plays, *last]),
        HOSTS,
        {"all": {**RESULTS, "command": [{"rc": 0, "stdout": listeners}]}},
        f"--inventory={directory / 'balancers.ini'}",
        *options,
        status=status,
        ansible_become=False,
        one_virtual_ip="10.0.0.100",
        one_subnet="10.0.0.0/24",
        one_version="7.4",
    )


def test_virtual_ip_is_released_before_keepalived_starts_and_the_firewall_comes_last(tmp_path: Path) -> None:
    calls = run_site(tmp_path, web="haproxy")
    watched = ("adoption", "zone_password", "unit_started", "nft_table")
    steps = [given.get("state", module) if module != "nft_table" else module for _host, module, given in calls]
    order = [step for step, (_host, module, _given) in zip(steps, calls, strict=True) if module in watched]
    assert order == [
        *("saved", "saved", "prepared", "prepared", "known", "known", "released", "released", "unit_started"),
        *("nft_table", "nft_table", "only", "finished", "finished"),
    ]
    units = [given["units"] for _host, module, given in calls if module == "service" and "units" in given]
    assert [unit["keepalived"]["started"] for unit in units if "keepalived" in unit] == [False]
    assert next(given["ports"] for _host, module, given in calls if module == "adoption") == [2633, 2474, 5030]


def test_check_mode_shows_the_plan_and_passes_without_pymysql_and_health_agents(tmp_path: Path) -> None:
    calls = run_site(tmp_path, "--check", last=[ZONE_PLAN, SITE[-1]])
    modules = {module for _host, module, _given in calls}
    assert modules == {"preflight_facts", "command", "adoption", "machine_info", "zone_health"}
    output = (tmp_path / "output").read_text()
    assert output.count("The API pauses once.") == 1 and "oneadmin's password is replaced" in output
    assert "The cloud is not adopted yet" in output


def test_partial_run_is_refused_before_any_change(tmp_path: Path) -> None:
    assert {module for _host, module, _given in run_site(tmp_path, "--tags=configure", status=2)} == {"preflight_facts"}
    assert "without --limit, --tags and --skip-tags" in (tmp_path / "output").read_text()


def test_web_server_on_a_load_balancer_is_refused_before_any_change(tmp_path: Path) -> None:
    calls = run_site(tmp_path, status=2, web="nginx")
    assert {module for _host, module, _given in calls} == {"preflight_facts", "command"}
    assert "systemctl disable --now nginx" in (tmp_path / "output").read_text()
