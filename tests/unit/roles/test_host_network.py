# SPDX-License-Identifier: Apache-2.0
"""The order of a rolling network change, with a copy of the role whose modules and commands only write to a log."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest
import yaml

from tests.unit.roles.simulated_hosts import ROOT

# An action plugin that replaces each module of the role. It logs the step, and fails the one that `fails` names.
DOUBLE = """
from ansible.plugins.action import ActionBase

class ActionModule(ActionBase):
    def run(self, tmp=None, task_vars=None):
        args, host, own = self._task.args, task_vars["inventory_hostname"], task_vars["hostvars"]["a"]
        if args.get("state") == "planned" or "units" in args:
            return {"changed": host != "b", "mtus": {}, "packages": []}
        if "_raw_params" in args or "cmd" in args:
            return {"rc": 0 if own["running"] else 4}
        step = f"{host} " + (args["argv"][1] if "argv" in args else "change" if "peers" in args else "gate")
        with open(own["log"], "a") as log:
            log.write(f"{step}\\n")
        return {"failed": step == own["fails"], "settled": own["settled"], "healthy": True, "mtus": {}, "stdout": ""}
"""
MODULES = ("nebula.ha.host_network:", "nebula.ha.service:", "nebula.ha.zone_health:", "ansible.builtin.command:")


def play(directory: Path, role_variables: dict[str, Any] | None = None, **variables: Any) -> tuple[int, list[str]]:
    """Run the role on the nodes a, b and c, of which b needs no change. Return the exit status and the steps."""
    role, log = directory / "roles/host_network", directory / "log"
    log.touch()
    shutil.copytree(ROOT / "roles/host_network", role)
    (directory / "action_plugins").mkdir()
    (directory / "action_plugins/double.py").write_text(DOUBLE)
    for path in (role / "tasks/interfaces.yml", role / "tasks/changes.yml", *role.glob("tasks/*turn.yml")):
        text = path.read_text().replace("command: systemctl", "command:\n    cmd: systemctl")
        for module in MODULES:
            text = text.replace(module, "double:")
        path.write_text(text)
    task = {
        "ansible.builtin.import_role": {"name": str(role), "rolespec_validate": False},
        "vars": role_variables or {},
    }
    (directory / "play.yml").write_text(yaml.safe_dump([{"hosts": "all", "gather_facts": False, "tasks": [task]}]))
    hosts = {name: {"one_address": f"192.0.2.{number}"} for number, name in enumerate("abc", 11)}
    given = {"log": str(log), "running": True, "fails": "", "settled": True, "one_bridge": "br0", **variables}
    given |= {"ansible_connection": "local", "ansible_python_interpreter": sys.executable}
    (directory / "hosts.json").write_text(
        json.dumps({"nodes": {"hosts": hosts, "vars": given}, "frontends": {"hosts": hosts}})
    )
    done = subprocess.run(
        [Path(sys.executable).with_name("ansible-playbook"), "-i", directory / "hosts.json", directory / "play.yml"],
        cwd=ROOT,
        env={**os.environ, "ANSIBLE_STDOUT_CALLBACK": "default"},
        stdin=subprocess.DEVNULL,
        check=False,
    )
    return done.returncode, log.read_text().splitlines()


def test_hosts_change_one_at_a_time_between_health_checks_while_ha_is_paused(tmp_path: Path) -> None:
    steps = [f"{host} {step}" for host in "ac" for step in ("gate", "pause", "change", "gate", "resume")]
    assert play(tmp_path) == (0, steps)


def test_new_cloud_skips_the_health_checks_around_a_network_change(tmp_path: Path) -> None:
    assert play(tmp_path, running=False) == (0, ["a change", "c change"])


def test_network_rollback_resumes_ha_and_stops_the_run(tmp_path: Path) -> None:
    assert play(tmp_path, fails="a change") == (2, ["a gate", "a pause", "a change", "a resume"])


def test_ha_stays_paused_while_the_host_is_unreachable(tmp_path: Path) -> None:
    assert play(tmp_path, fails="a change", settled=False) == (2, ["a gate", "a pause", "a change"])


def test_unhealthy_zone_stops_the_run_before_any_network_change(tmp_path: Path) -> None:
    assert play(tmp_path, fails="a gate") == (2, ["a gate"])


def test_hosts_without_declared_interfaces_are_not_changed(tmp_path: Path) -> None:
    assert play(tmp_path, one_bridge="") == (0, [])


def test_network_drivers_are_configured_to_keep_empty_bridges(tmp_path: Path) -> None:
    keep, delete, other = ":keep_empty_bridge: true\n", ":keep_empty_bridge: false\n", ":vlan_mtu: 1500\n"
    cases = {
        "default": (other + delete, other + keep),
        "overridden": (keep + other + delete, keep + other + keep),
        "commented": (f"# {keep}", f"# {keep}{keep}"),
        "correct": (delete + keep + other, delete + keep + other),
    }
    for name, (before, _after) in cases.items():
        (tmp_path / name).write_text(before)
    files = [str(tmp_path / name) for name in ("absent", *cases)]
    assert play(tmp_path, {"host_network_stage": "drivers", "__host_network_driver_files": files}) == (0, [])
    assert [(tmp_path / name).read_text() for name in cases] == [after for _before, after in cases.values()]


@pytest.mark.parametrize("content", [None, "old"])
def test_network_rollback_at_boot_handles_a_systemd_drop_in_whose_directory_is_missing(
    tmp_path: Path, content: str | None
) -> None:
    back, drop_in = tmp_path / "pending/back", tmp_path / "etc/systemd/system/a.service.d/b.conf"
    back.mkdir(parents=True)
    (back / "paths").write_text(f"{drop_in}\n")
    if content:
        (back / "0").write_text(content)
    program = (ROOT / "roles/host_network/files/network-change").read_text()
    program = 'systemctl() { echo "systemctl $*"; }\n' + program.replace("/var/lib/nebula-ha-network", str(tmp_path))
    subprocess.run(["bash", "-c", program, "-", "boot"], check=True)
    assert (drop_in.read_text() if drop_in.exists() else None) == content
    assert (tmp_path / "last.log").read_text() == "Rolling back at boot.\nsystemctl daemon-reload\n"
