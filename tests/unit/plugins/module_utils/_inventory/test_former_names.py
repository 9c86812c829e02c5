# SPDX-License-Identifier: Apache-2.0
"""Former names of variables and groups, through ansible-playbook. No host is contacted."""

from __future__ import annotations

import json
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible.parsing.vault import VaultLib, VaultSecret
from ansible_collections.nebula.ha.plugins.module_utils._inventory.former_names import CHOICES, VARIABLES
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.cloud import check_group_names
from ansible_collections.nebula.ha.plugins.plugin_utils._settings.leaving_units import read_plays
from ansible_collections.nebula.ha.plugins.plugin_utils._settings.role_specs import load_entry_points, load_options

from tests.lint.test_inventories import create_ca

ROOT = Path(__file__).resolve().parents[5]
OWNERS = {name: role for role in (ROOT / "roles").iterdir() for name in load_options(role)}
BMC_PASSWORD = "not-to-be-printed"
BMC = {"agent": "fence_redfish", "ip": "198.51.100.51", "password": BMC_PASSWORD}
SECRETS = {"one_oneadmin_password": "kX3vR8mQ2pLw9sTn", "one_db_password": "nTs9wLp2Qm8Rv3Xk", **create_ca()}
CLOUD = {"one_subnet": "192.0.2.0/24", "one_datastore_source": "192.0.2.60:/one", **SECRETS}
HOSTS = """\
[frontends]
fe1 ansible_host=192.0.2.11
fe2 ansible_host=192.0.2.12
fe3 ansible_host=192.0.2.13
[balancers]
lb1 ansible_host=192.0.2.21
lb2 ansible_host=192.0.2.22
[{web}]
web1 ansible_host=192.0.2.31
web2 ansible_host=192.0.2.32
[caches]
cache1 ansible_host=192.0.2.41
[nodes]
node1 ansible_host=192.0.2.51
node2 ansible_host=192.0.2.52
"""
PREFLIGHT = {"hosts": "localhost", "roles": [{"role": "nebula.ha.preflight", "preflight_of": "inventory"}]}


class Project:
    """A user's directory with an inventory and playbooks."""

    def __init__(self, path: Path, web: str = "sunstones", **cloud: Any) -> None:
        self.path = path
        self.write("hosts.ini", HOSTS.format(web=web))
        self.write("password", "vault password")
        self.write("group_vars/all.yml", CLOUD | cloud)

    def write(self, name: str, content: Any, *, vault: bool = False) -> None:
        data = (content if isinstance(content, str) else yaml.safe_dump(content)).encode()
        (self.path / name).parent.mkdir(parents=True, exist_ok=True)
        (self.path / name).write_bytes(VaultLib().encrypt(data, VaultSecret(b"vault password")) if vault else data)

    def copy_role(self, name: str, task: dict[str, Any]) -> str:
        """Copy a role, with one task in place of its own."""
        ignored = shutil.ignore_patterns("tasks", "handlers", "files")
        shutil.copytree(ROOT / "roles" / name, self.path / "roles" / name, ignore=ignored)
        self.write(f"roles/{name}/tasks/main.yml", [task])
        return name

    def run(self, *arguments: str) -> tuple[int, str]:
        program = str(Path(sys.executable).with_name("ansible-playbook"))
        done = subprocess.run(
            [program, "-i", "hosts.ini", "--connection=local", "--vault-password-file=password", *arguments],
            cwd=self.path,
            env={**os.environ, "ANSIBLE_CONFIG": str(ROOT / "ansible.cfg"), "ANSIBLE_STDOUT_CALLBACK": "default"},
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            check=False,
        )
        return done.returncode, done.stdout + done.stderr

    def play(self, plays: list[dict[str, Any]], *options: str) -> tuple[int, str]:
        self.write("play.yml", [{"gather_facts": False, **play} for play in plays])
        return self.run("play.yml", *options)


def require(*conditions: str) -> dict[str, Any]:
    return {"ansible.builtin.assert": {"that": list(conditions)}}


def choose_value(former: str) -> tuple[Any, Any]:
    """Return a valid value that is not the default, under the former name and under the current one."""
    option = load_options(OWNERS[VARIABLES[former]])[VARIABLES[former]]
    if former in CHOICES:
        return list(CHOICES[former].items())[-1]
    by_type = {"bool": not option.get("default"), "dict": BMC, "int": 7, "list": ["fe9"], "str": "192.0.2.7"}
    value = option.get("choices", [by_type[option["type"]]])[-1]
    return value, value


@pytest.mark.parametrize(("former", "current"), VARIABLES.items())
def test_renamed_variable_is_declared_under_both_its_old_and_its_new_name(former: str, current: str) -> None:
    (options,) = (spec["options"] for spec in load_entry_points(OWNERS[current]).values() if current in spec["options"])
    assert options[former].get("no_log") == options[current].get("no_log")
    assert set(CHOICES.get(former, {}).values()) <= set(options[current].get("choices", ()))


@pytest.mark.parametrize("source", ["group_vars", "role parameters"])
def test_each_role_run_alone_reads_the_old_names_of_its_variables(tmp_path: Path, source: str) -> None:
    project, plays, everything = Project(tmp_path), [], {}
    for role in sorted({OWNERS[current] for current in VARIABLES.values()}):
        values = {old: choose_value(old) for old, new in VARIABLES.items() if OWNERS[new] == role}
        given = {old: value for old, (value, _current) in values.items()}
        check = require(*(f"{VARIABLES[old]} == {current!r}" for old, (_value, current) in values.items()))
        # Ansible accepts inline role parameters only for a role's main entry point.
        main = load_entry_points(role).get("main", {}).get("options", {})
        inline = {old: value for old, value in given.items() if VARIABLES[old] in main}
        others = {old: value for old, value in given.items() if old not in inline}
        parameters = {**inline, "vars": others} if source == "role parameters" else {}
        plays.append({"hosts": "fe1", "roles": [{"role": project.copy_role(role.name, check), **parameters}]})
        everything |= given
    if source == "group_vars":
        project.write("group_vars/frontends.yml", everything)
    status, output = project.play(plays)
    assert status == 0, output
    assert output.count("All assertions passed") == len(plays)


def test_inventory_with_old_variable_names_passes_preflight_with_one_notice(tmp_path: Path) -> None:
    project = Project(tmp_path, one_floating_address="192.0.2.10", one_service_name="{{ one_floating_address }}")
    project.write("group_vars/sunstones.yml", {"logs_kept": "{{ groups['sunstones'] | length }}"})
    project.write("host_vars/node1.yml", {"vm_failover_board": BMC}, vault=True)
    project.write("host_vars/node2.yml", {"vm_failover_bmc": BMC | {"ip": "198.51.100.52"}})
    status, output = project.play([PREFLIGHT], "-e", "one_call_patience_s=20 one_leader_wait_s=+20")
    assert status == 0, output
    (notice,) = re.findall(r"Former names keep working: (.*?)\.", output)
    assert notice.split(", ") == [
        "the group sunstones is now one_web_hosts",
        "logs_kept is now logs_rotate_count",
        "one_call_patience_s is now one_leader_wait_s",
        "one_floating_address is now one_virtual_ip",
        "vm_failover_board is now vm_failover_bmc",
    ]
    assert "WARNING" not in output


def test_preflight_reports_conflicting_old_and_new_variables_by_the_names_in_the_inventory(tmp_path: Path) -> None:
    project = Project(tmp_path, one_floating_address="203.0.113.10", one_call_patience_s=5, one_floating_adress="")
    project.write("hosts.ini", HOSTS.format(web="sunstones") + "[one_web_hosts]\nweb1\n")
    project.write("host_vars/fe1.yml", {"logs_kept": -1, "one_images_without_share": True})
    project.write("host_vars/fe2.yml", {"logs_rotate_count": -2})
    project.write("host_vars/node1.yml", {"vm_failover_board": {"password": BMC_PASSWORD}})
    project.write("host_vars/node2.yml", {"vm_failover_board": BMC, "vm_failover_bmc": BMC | {"password": "other"}})
    status, output = project.play([PREFLIGHT], "-vvv", "-e", "one_leader_wait_s=6")
    assert status != 0
    for message in (
        "Preflight found 8 problems",
        "one_floating_address is '203.0.113.10'",
        "fe2: one_images_without_share is False: it differs from the value on fe1",
        "fe1: logs_kept is -1",
        "fe2: logs_rotate_count is -2",
        "node1: vm_failover_board.agent: it is not set",
        "group sunstones is web1, web2: it is the former name of the group one_web_hosts, which has other hosts (web1)",
        ". one_call_patience_s is 5: it is the former name of one_leader_wait_s, which is '6'; remove one_call_",
        "node2: vm_failover_board: it is the former name of vm_failover_bmc, which is set to another value",
        "one_floating_adress; did you mean one_virtual_ip (formerly one_floating_address)?",
    ):
        assert message in output
    assert BMC_PASSWORD not in output


def test_setting_filter_accepts_old_and_new_variable_names_and_errors_quote_the_one_used(tmp_path: Path) -> None:
    project = Project(tmp_path, one_floating_address=" 192.0.2.10")
    both = require(
        *(f"'{name}' | nebula.ha.setting == '192.0.2.10'" for name in ("one_floating_address", "one_virtual_ip"))
    )
    invalid = require("'one_leader_wait_s' | nebula.ha.setting > 0")
    plays = [{"hosts": "fe1", "tasks": [both]}, {"hosts": "fe1", "roles": ["nebula.ha.one"], "tasks": [both, invalid]}]
    _status, output = project.play(plays, "-e", "one_call_patience_s=soon")
    assert output.count("All assertions passed") == 2
    assert "one_call_patience_s is 'soon'" in output


def test_roles_render_the_same_files_from_old_and_new_variable_names(tmp_path: Path) -> None:
    derived = {
        "firewall": ("cache1", "inventory_hostname | nebula.ha.firewall_rules(groups, hostvars)"),
        "health": ("web1", "['exporter' | nebula.ha.monitoring_config, health_cloud, __health_probes.sunstone]"),
        "balancer": ("lb1", "[balancer_web_servers, balancer_user_address]"),
        "remove": ("web1", "__remove_groups"),
        # Compared in the play, because ansible-core 2.22 masks the values of a vault.
        "vm_failover": ("fe1", f"__vm_failover_bmcs == dict(node1={json.dumps(BMC)}, node2=dict())"),
    }
    results = []
    for web, address, bmc in (
        ("sunstones", "one_floating_address", "vm_failover_board"),
        ("one_web_hosts", "one_virtual_ip", "vm_failover_bmc"),
    ):
        project = Project(tmp_path / web, web, **{address: "192.0.2.10"})
        project.write("host_vars/node1.yml", {bmc: BMC}, vault=True)
        plays = []
        for role, (host, expression) in derived.items():
            task = {"ansible.builtin.debug": {"msg": f"{{{{ ({expression}) | to_json }}}}"}}
            plays.append({"hosts": host, "roles": [project.copy_role(role, task)]})
        status, output = project.play(plays, "-e", "one_release=7.4.0")
        assert status == 0, output
        results.append([json.loads(json.loads(text)) for text in re.findall(r'"msg": (".*")', output)])
    former, current = results
    assert former == current
    firewall, (exporter, _cloud, web_probe), *others = current
    assert ["192.0.2.31", "192.0.2.32"] in [rule["ip"] for rule in firewall["rules"]]
    assert json.loads(exporter)["hosts"]["web1"]["groups"] == ["sunstones"]
    assert web_probe
    assert others == [[["web1", "web2"], "192.0.2.10"], ["one_web_hosts"], True]


def test_unrelated_group_of_web_servers_is_accepted() -> None:
    assert check_group_names({"web_hosts": ["shop1"]}) == []


@pytest.mark.parametrize(("option", "attempts"), [("other=9", 3), ("health_looks=9", 9), ("health_attempts=9", 9)])
def test_extra_variable_overrides_the_number_of_health_attempts_in_the_site_playbook(
    tmp_path: Path, option: str, attempts: int
) -> None:
    given = list(read_plays("site.yml"))[-1]["vars"]
    play = {"hosts": "fe1", "vars": given, "tasks": [require(f"health_attempts | int == {attempts}")]}
    status, output = Project(tmp_path).play([play], "-e", option)
    assert status == 0, output
