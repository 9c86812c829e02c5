# SPDX-License-Identifier: Apache-2.0
"""The playbooks shutdown and pause, with copies of their roles whose commands only write to a log."""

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

GROUPS = {
    "frontends": ["down1", "fe2"],
    "nodes": ["fe2", "web1", "node1", "down2"],
    "one_web_hosts": ["web1"],
    "storage": ["nas"],
}


def play(directory: Path, name: str, *options: str, status: int = 0, **variables: Any) -> tuple[int, str, list[str]]:
    """Return a run's exit status, output and commands. Hosts named down* are unreachable."""
    log, command, role = directory / "log", directory / "command", directory / "roles" / name
    log.touch()
    command.write_text(f'#!/bin/sh\necho "$*" >> {log}\n[ "$1" = off ] || exit {status}\n')
    command.chmod(0o755)
    shutil.copytree(ROOT / "roles" / name, role)
    if name == "shutdown":
        (stage,) = yaml.safe_load((role / "tasks/stage.yml").read_text())
        power_off, wait = stage["block"]
        power_off["ansible.builtin.command"]["argv"] = [str(command), "off", "{{ inventory_hostname }}"]
        wait["ansible.builtin.debug"] = {"msg": wait.pop("ansible.builtin.wait_for")["host"]}
        (role / "tasks/stage.yml").write_text(json.dumps([stage]))
    assert not any("systemd-run" in path.read_text() for path in role.glob("tasks/*"))
    text = (ROOT / f"playbooks/{name}.yml").read_text().replace(f"name: nebula.ha.{name}", f"name: {role}")
    (directory / "play.yml").write_text(text.replace("shared_steps/", f"{ROOT}/playbooks/shared_steps/"))
    up = {"ansible_connection": "local", "ansible_python_interpreter": sys.executable, "one_address": "192.0.2.1"}
    down = {"ansible_ssh_executable": str(directory / "ssh")}
    (directory / "ssh").write_text("#!/bin/sh\nexit 255\n")
    (directory / "ssh").chmod(0o755)
    hosts = {
        group: {"hosts": {host: down if "down" in host else up for host in names}} for group, names in GROUPS.items()
    }
    (directory / "hosts.json").write_text(json.dumps(hosts))
    given = {f"__{name}_command": str(command), "ansible_become": False, "ansible_ssh_retries": 0, **variables}
    program = str(Path(sys.executable).with_name("ansible-playbook"))
    done = subprocess.run(
        [program, "-i", str(directory / "hosts.json"), "-e", json.dumps(given), *options, str(directory / "play.yml")],
        cwd=ROOT,
        env={**os.environ, "ANSIBLE_STDOUT_CALLBACK": "default"},
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        check=False,
    )
    return done.returncode, done.stdout + done.stderr, log.read_text().splitlines()


def test_hosts_power_off_in_stages_despite_unreachable_hosts_and_remaining_vms(tmp_path: Path) -> None:
    status, output, commands = play(tmp_path, "shutdown", status=3, shutdown_confirm=True)
    assert (status, commands) == (0, ["shutdown --timeout=180", "off node1", "off web1", "off fe2"]), output
    assert "Skipped: down1, down2" in output
    assert "may still be running" not in output


@pytest.mark.parametrize(
    ("name", "variables", "message"),
    [
        ("shutdown", {}, "'yes' was not entered"),
        ("shutdown", {"shutdown_confirm": True, "vm_failover_mode": "Ignore"}, "vm_failover_mode is ignore"),
        ("pause", {"vm_failover_mode": False}, "vm_failover_mode is ignore"),
        ("pause", {"pause_ha": "ture"}, "write true to pause HA"),
    ],
)
def test_unconfirmed_or_invalid_shutdown_or_pause_runs_no_command(
    tmp_path: Path, name: str, variables: dict[str, Any], message: str
) -> None:
    status, output, commands = play(tmp_path, name, **variables)
    assert (status, commands, message in output) == (2, [], True), output


def test_no_host_is_powered_off_if_the_shutdown_command_fails(tmp_path: Path) -> None:
    status, output, commands = play(tmp_path, "shutdown", status=2, shutdown_confirm=True)
    assert (status, commands) == (2, ["shutdown --timeout=180"]), output


@pytest.mark.parametrize(("name", "command"), [("shutdown", "shutdown --timeout=180"), ("pause", "resume")])
def test_check_mode_runs_the_shutdown_and_pause_commands_only_with_dry_run(
    tmp_path: Path, name: str, command: str
) -> None:
    status, output, commands = play(tmp_path, name, "--check", pause_ha="false")
    assert (status, commands) == (0, [f"{command} --dry-run"]), output
