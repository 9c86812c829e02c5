# SPDX-License-Identifier: Apache-2.0
"""The next steps at the end of the report: each command must work as printed."""

from __future__ import annotations

import shlex
from dataclasses import replace
from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.plugin_utils._filters.next_steps import next_steps
from ansible_collections.nebula.ha.plugins.plugin_utils._health.next_steps import Secrets, Start, next_lines

from tests.unit.plugins.module_utils._health.clouds import Scenario

HOME = "/home/ann/nebula.ha"
START = Start(f"{HOME}/.venv/bin/ansible-playbook", HOME, [f"{HOME}/inventories/mine"], environment=f"{HOME}/.venv")
GROUP_VARS = f"{HOME}/inventories/mine/group_vars/all"
SECRETS = Secrets(f"{GROUP_VARS}/vault.yml", "", f"{GROUP_VARS}/ca.crt")


def commands(lines: list[str]) -> list[str]:
    return [line.strip() for line in lines if line.startswith("  ")]


def test_next_steps_begin_with_the_login_instructions() -> None:
    assert next_lines(Scenario().evaluate().as_dict(), START, SECRETS) == [
        "OpenNebula   6.10.5-1",
        "Certificate  signed by the cloud's CA: import inventories/mine/group_vars/all/ca.crt into browsers",
        "",
        "Log in at https://10.0.0.100/ as oneadmin. To show the password:",
        "  ansible-vault view inventories/mine/group_vars/all/vault.yml | grep oneadmin_password:",
        "",
        "Save this report as an HTML page with a diagram:",
        "  ansible-playbook -i inventories/mine nebula.ha.health -e health_report=cloud.html",
    ]


def test_drill_is_suggested_for_a_new_release() -> None:
    lines = next_lines(Scenario().evaluate().as_dict(), START, SECRETS, new_release=True)
    assert "ansible-playbook -i inventories/mine nebula.ha.drill -e drill_steps=tenant" in commands(lines)


def test_acme_certificate_needs_no_import_into_browsers() -> None:
    secrets = Secrets(authority=SECRETS.authority, acme="https://ca.example.org/dir")
    lines = next_lines(Scenario().evaluate().as_dict(), START, secrets)
    assert lines[1] == "Certificate  renewed automatically from https://ca.example.org/dir"


def test_command_to_start_a_first_vm_is_shown() -> None:
    lines = next_lines(Scenario().evaluate().as_dict(), START, SECRETS, ["it's small", "large"])
    at = lines.index("Start a VM from the template it's small:")
    command = shlex.split(lines[at + 1])
    assert command[:-1] == ["ansible", "fe1", "-i", "inventories/mine", "-b", "-a"]
    started = ["onetemplate", "instantiate", "it's small", "--name", "first"]
    assert shlex.split(command[-1]) == ["runuser", "-u", "oneadmin", "--", *started]
    assert not any("large" in line for line in lines)


def test_without_a_vault_the_password_command_reads_one_auth() -> None:
    lines = next_lines(Scenario().evaluate().as_dict(), START, Secrets(certificate="/etc/ssl/cloud.pem"))
    assert "Certificate  user-supplied, /etc/ssl/cloud.pem" in lines
    assert commands(lines)[0] == "sudo cat /var/lib/one/.one/one_auth"


def test_repairable_problem_shows_the_recover_command() -> None:
    scenario = Scenario()
    scenario.fail("cache1", "cache")
    assert commands(next_lines(scenario.evaluate().as_dict(), START, SECRETS))[1:] == [
        "ansible-playbook -i inventories/mine nebula.ha.recover --check",
        "ansible-playbook -i inventories/mine nebula.ha.recover",
    ]


def test_advised_playbook_is_shown_as_a_command() -> None:
    scenario = Scenario()
    scenario.unreachable("node2")
    advised = "ansible-playbook -i inventories/mine nebula.ha.site"
    assert commands(next_lines(scenario.evaluate().as_dict(), START, SECRETS))[1:] == [advised]
    limited = {"code": "machine_unknown", "next_step": "Fix the error and check again: nebula.ha.health --limit fe2"}
    health = {**scenario.evaluate().as_dict(), "problems": [limited, limited]}
    assert commands(next_lines(health, START))[1:] == [f"{advised[:-4]}health --limit fe2"]


def test_login_is_omitted_when_the_cloud_is_out_of_service() -> None:
    scenario = Scenario()
    scenario.unreachable(*scenario.groups)
    scenario.zone_known = False
    assert "oneadmin" not in "\n".join(next_lines(scenario.evaluate().as_dict(), START, SECRETS))


def test_next_steps_name_only_existing_files(tmp_path: Path) -> None:
    health = Scenario().evaluate().as_dict()
    without_inventory = next_steps(health, None)
    assert commands(without_inventory)[0].startswith("sudo cat ")
    assert not any(line.startswith("Certificate") for line in without_inventory)
    group_vars = tmp_path / "group_vars" / "all"
    group_vars.mkdir(parents=True)
    (group_vars / "vault.yml").touch()
    assert f"view {group_vars}/vault.yml |" in commands(next_steps(health, str(tmp_path)))[0]


@pytest.mark.parametrize(
    ("start", "command"),
    [
        (replace(START, environment=""), ".venv/bin/ansible-playbook -i inventories/mine nebula.ha.site"),
        (replace(START, program="/usr/bin/ansible-playbook"), "ansible-playbook -i inventories/mine nebula.ha.site"),
        (replace(START, folder="/srv"), f"ansible-playbook -i {HOME}/inventories/mine nebula.ha.site"),
        (
            replace(START, folder="/srv", environment=""),
            f"{HOME}/.venv/bin/ansible-playbook -i {HOME}/inventories/mine nebula.ha.site",
        ),
        (
            replace(START, vault_files=[f"{HOME}/a b"], ask_become=True),
            "ansible-playbook -i inventories/mine --vault-password-file 'a b' -K nebula.ha.site",
        ),
        (
            replace(START, inventory=["fe1,fe2,", f"{HOME}/my own"], vault_ids=["me@prompt"], ask_vault=True),
            "ansible-playbook -i fe1,fe2, -i 'my own' --vault-id me@prompt --ask-vault-pass nebula.ha.site",
        ),
    ],
    ids=[
        "no environment",
        "system Ansible",
        "other directory",
        "full program path",
        "a password file",
        "several inventories",
    ],
)
def test_suggested_commands_repeat_the_options_of_the_current_playbook_run(start: Start, command: str) -> None:
    assert start.playbook("site") == command
    assert shlex.split(command)
