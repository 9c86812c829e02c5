# SPDX-License-Identifier: Apache-2.0
"""A former name is refused before any task runs."""

import os
import subprocess

import pytest
import yaml
from ansible.errors import AnsibleFilterError
from ansible.parsing.vault import VaultLib, VaultSecret
from ansible_collections.nebula.ha.plugins.plugin_utils._filters.host_variable import host_variable
from ansible_collections.nebula.ha.plugins.plugin_utils._filters.setting import setting
from ansible_collections.nebula.ha.plugins.plugin_utils._settings.former_names import GROUPS, VARIABLES
from ansible_collections.nebula.ha.plugins.plugin_utils._settings.role_specs import ROLES, load_options
from jinja2 import Environment

ROOT = ROLES.resolve().parent
HOSTS = "stranger\n[frontends]\nfe1\n[nodes]\nnode1\n[backup_copy_hosts]\ncopy1\n"
SECRET = "not-to-be-printed"
FORMER = {
    "hosts.ini": f"{HOSTS}[sunstones]\nweb1\n",
    "group_vars/all.yml": "one_floating_address: '{{ undefined }}'",
    "group_vars/sunstones.yml": "logs_kept: 3",
    "host_vars/copy1.yml": "repository_sole: true",
    "host_vars/node1.yml": VaultLib().encrypt(f"vm_failover_board: {SECRET}", VaultSecret(b"vault-key")).decode(),
}
# Every task is skipped, so that only the guard can fail and no host is contacted.
NO_TASK = "--start-at-task=none"


def run(directory, files, *arguments):
    for name, text in {"password": "vault-key", **files}.items():
        (directory / name).parent.mkdir(exist_ok=True)
        (directory / name).write_text(text)
    command = ["ansible-playbook", "-i", "hosts.ini", "--vault-password-file=password", NO_TASK, *arguments]
    settings = {"ANSIBLE_CONFIG": str(ROOT / "ansible.cfg"), "ANSIBLE_STDOUT_CALLBACK": "default"}
    done = subprocess.run(
        command,
        cwd=directory,
        env=os.environ | settings,
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        check=False,
    )
    return done.returncode, " ".join((done.stdout + done.stderr).split())


@pytest.mark.parametrize("playbook", sorted(path.stem for path in ROOT.glob("playbooks/*.yml")))
def test_every_playbook_names_all_former_names_before_its_first_task(tmp_path, playbook):
    status, output = run(tmp_path, FORMER, f"nebula.ha.{playbook}", "--limit=fe1", "-e", "remove_confirmed=true")
    assert status and output.count("PLAY [") == 1 and "PLAY [Load the hosts' variables]" in output, output
    for former in ("one_floating_address", "logs_kept", "repository_sole", "vm_failover_board", "remove_confirmed"):
        assert f"{former} to {VARIABLES[former]}" in output
    assert "the group sunstones to one_web_hosts" in output
    assert "group_vars/sunstones.yml to one_web_hosts.yml" in output
    assert SECRET not in output


def test_current_names_and_the_variables_of_other_hosts_pass(tmp_path):
    files = {
        "hosts.ini": f"{HOSTS}[one_web_hosts]\nweb1\n[sunstones]\n",
        "group_vars/one_web_hosts.yml": yaml.safe_dump(dict.fromkeys(VARIABLES.values(), "{{ undefined }}")),
        "host_vars/stranger.yml": "logs_kept: 3",
    }
    _status, output = run(tmp_path, files, "nebula.ha.backup_copy")
    assert "PLAY [Set up the protected copy of the backups]" in output and "former" not in output


def test_role_in_a_users_playbook_refuses_a_former_name():
    context = Environment(autoescape=True).from_string("").new_context({"one_web_port": 443, "logs_kept": 3})
    with pytest.raises(AnsibleFilterError, match="logs_kept to logs_rotate_count"):
        setting(context, "one_web_port")


def test_bmc_of_another_host_under_its_former_name_is_refused():
    bmc = {"ip": "192.0.2.2"}
    hostvars = {"node1": {"vm_failover_board": bmc}, "node2": {"vm_failover_bmc": bmc}, "node3": {}}
    assert [host_variable(name, hostvars, "vm_failover_bmc", {}) for name in ("node2", "node3")] == [bmc, {}]
    with pytest.raises(AnsibleFilterError, match="vm_failover_board to vm_failover_bmc"):
        host_variable("node1", hostvars, "vm_failover_bmc", {})


def test_current_names_are_declared():
    assert set(VARIABLES.values()) <= {name for role in ROLES.glob("*/") for name in load_options(role)}


def test_porting_guide_lists_every_rename():
    guide = " ".join(" ".join(path.read_text() for path in ROOT.glob("changelogs/**/*.y*ml")).split())
    renames = {("ROLE_of", "ROLE_stage") if old.endswith("_of") else (old, new) for old, new in VARIABLES.items()}
    assert [pair for pair in (*GROUPS.items(), *renames) if "``{}`` to ``{}``".format(*pair) not in guide] == []
