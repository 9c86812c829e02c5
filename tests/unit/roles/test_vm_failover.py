# SPDX-License-Identifier: Apache-2.0
"""The failover settings that hosts get, for the forms in which users write them."""

from __future__ import annotations

import json
import subprocess
from typing import Any

import pytest
import yaml
from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar, trust_as_template

from tests.unit.roles.simulated_hosts import ROOT, role_play, run_play

VARS = yaml.safe_load((ROOT / "roles/vm_failover/vars/main.yml").read_text())


def evaluate(name: str, host: str, **changed: Any) -> Any:
    """Evaluate one of the role's variables on a host."""
    names = ("mode", "keyword", "is_frontend", "others", "runs_manager", "runs_guard")
    variables: dict[str, Any] = {
        **{f"__vm_failover_{one}": trust_as_template(VARS[f"__vm_failover_{one}"]) for one in names},
        "vm_failover_mode": "act",
        "vm_failover_nodes": ["node1"],
        "vm_failover_frontends": ["fe1"],
        "vm_failover_ceph": {"conf": "/c"},
        "inventory_hostname": host,
        **changed,
    }
    return Templar(DataLoader(), variables).template(variables[f"__vm_failover_{name}"])


@pytest.mark.parametrize(
    ("typed", "runs", "reports"),
    [
        ("report", True, True),
        ("act", True, False),
        ("Act", True, False),
        (True, True, False),
        ("on", True, False),
        (False, False, True),
        ("ignore", False, True),
    ],
)
def test_failover_mode_accepts_booleans_and_any_letter_case(typed: Any, runs: bool, reports: bool) -> None:
    assert (
        evaluate("runs_manager", "fe1", vm_failover_mode=typed),
        evaluate("runs_manager", "node1", vm_failover_mode=typed),
    ) == (
        runs,
        False,
    )
    assert (evaluate("mode", "fe1", vm_failover_mode=typed) != "act") is reports


def test_ceph_guard_runs_only_on_nodes_that_can_be_blocklisted() -> None:
    """Blocklisting needs both Ceph and vm_failover_mode=act."""
    assert evaluate("runs_guard", "node1") is True
    assert evaluate("runs_guard", "fe1") is evaluate("runs_guard", "node1", vm_failover_ceph={}) is False
    assert evaluate("runs_guard", "node1", vm_failover_mode="report") is False


@pytest.mark.parametrize("own_ceph", [False, True])
def test_failover_settings_render_as_valid_json(own_ceph: bool) -> None:
    template = (ROOT / "roles/vm_failover/templates/vm-failover.json.j2").read_text()
    given = {
        "vm_failover_address": "192.0.2.11",
        "vm_failover_virtual_ip": "192.0.2.10",
        "vm_failover_port": 2633,
        "vm_failover_nodes": [],
        "vm_failover_ceph": {},
        "vm_failover_node_timeout_s": "8",
        "vm_failover_max_failed_nodes": "1",
        "vm_failover_default": "no",
        "vm_failover_restarts": "3",
        "vm_failover_boot_timeout_s": "1800",
        "vm_failover_shared_storage": "yes",
        "inventory_hostname": "fe1",
        "__vm_failover_watchdog": True,
        "__vm_failover_leader_marker": "/run/leads",
        "__vm_failover_networks": {},
        "__vm_failover_health_port": "2640",
        "__vm_failover_migration": {"pause_ms": "2000", "stall_s": "300"},
        "__vm_failover_command": "/bin/it",
        "__vm_failover_bmcs": {"node1": {}, "node2": {"agent": "fence_ipmilan", "password": 'a"b'}},
        "__vm_failover_mode": "act",
        "__vm_failover_is_frontend": True,
        "__vm_failover_others": [],
        "__vm_failover_removes_stale_domains": True,
        "__vm_failover_relieves": True,
        "__vm_failover_relief_units": {},
        "__one_own_ceph": own_ceph,
        "__one_cephfs": own_ceph,
        "hostvars": {},
    }
    written = json.loads(str(Templar(DataLoader(), given).template(trust_as_template(template))))
    assert written["boards"] == {"node2": {"agent": "fence_ipmilan", "password": 'a"b'}}
    assert (written["witnesses"], written["policy"]["default"]) == ([], False)
    assert (written["virtual_ips"], written["health_port"]) == (["192.0.2.10"], 2640)
    assert (written["migration_pause_ms"], written["migration_stall_s"]) == (2000, 300)
    assert (written["policy"]["reports"], written["removes_stale_domains"]) == (False, True)
    assert (written["name"], written["share"], written["watchdog"]) == ("fe1", "/var/lib/one/datastores", True)
    assert (written["policy"]["restarts"], written["policy"]["boot_timeout"]) == (3, 1800)
    assert (written.get("own_ceph"), written.get("cephfs")) == (own_ceph or None,) * 2


def test_front_end_confirms_node_failures_with_other_front_ends_never_with_itself() -> None:
    assert evaluate("others", "fe1", vm_failover_frontends=["fe1", "fe2"]) == ["fe2"]


def test_failover_services_are_installed_by_a_single_task_that_keeps_bmc_passwords_secret(tmp_path):
    bmc = {"agent": "fence_ipmilan", "password": "made-up-word"}
    hosts = {"fe1": {"vm_failover_bmc": bmc}, "fe2": {"vm_failover_mode": "ignore"}}
    variables = {"vm_failover_nodes": ["fe1"], "vm_failover_packages": [], "one_virtual_ip": "192.0.2.10"}
    calls = run_play(tmp_path, role_play("vm_failover"), hosts, {"all": {}}, **variables)
    active, ignoring = (given for _host, _module, given in sorted(calls, key=lambda call: call[0]))
    config = active["secret_files"]["/etc/nebula-ha/vm-failover.json"]
    assert (json.loads(config["content"])["boards"], config["mode"]) == ({"fe1": bmc}, "0640")
    assert config["content"].endswith("\n}\n")
    assert "made-up-word" not in str(active["files"])
    assert active["units"]["nebula-vm-agent.service"]["restart"] == [*active["secret_files"], *active["files"]]
    assert ignoring["files"] == ignoring["secret_files"] == ignoring["units"] == {}


def test_gray_failures_stop_only_services_that_have_a_standby(tmp_path):
    hosts = {"fe1": {}, "fe2": {"vm_failover_gray_failures": "no"}, "fe3": {"vm_failover_mode": "report"}}
    variables = {"vm_failover_mode": "act", "vm_failover_nodes": list(hosts), "one_virtual_ip": "192.0.2.10"}
    written = {
        host: json.loads(given["secret_files"]["/etc/nebula-ha/vm-failover.json"]["content"])
        for host, _module, given in run_play(tmp_path, role_play("vm_failover"), hosts, {"all": {}}, **variables)
    }
    assert [written[host]["relieves"] for host in hosts] == [True, False, False]
    assert written["fe1"]["relief_units"] == {
        "edge": ["nebula-gateway-vrrp.service"],
        "zone": ["opennebula.service"],
        "monitor": [],
    }


@pytest.mark.parametrize("command", ["status", "guard", ""])
def test_only_status_keeps_bytecode(tmp_path, command):
    script = (ROOT / "roles/vm_failover/templates/nebula-vm-failover.j2").read_text()
    for directory in ("{{ __vm_failover_directory }}", "/run/nebula-vm-failover"):
        script = script.replace(directory, str(tmp_path))
    (tmp_path / "__main__.py").touch()
    subprocess.run(["/bin/sh", "-c", script, "sh", *command.split()], env={}, check=True)
    assert any(tmp_path.rglob("*.pyc")) == (command == "status")


def test_relief_may_signal_oned():
    unit = (ROOT / "roles/vm_failover/templates/nebula-relief.service.j2").read_text()
    assert "CAP_KILL" in unit.partition("\nCapabilityBoundingSet=")[2].splitlines()[0].split()
