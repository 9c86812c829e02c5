# SPDX-License-Identifier: Apache-2.0
"""Every inventory in the repository passes preflight, and the playbooks can be parsed with it."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
import yaml
from ansible_collections.nebula.ha.plugins.plugin_utils._settings.role_specs import load_options

from tests.support.tls import create_ca

ROOT = Path(__file__).resolve().parents[2]
LISTING = subprocess.run(["git", "ls-files", "-z"], cwd=ROOT, capture_output=True, text=True, check=True).stdout
TRACKED = [name for name in LISTING.split("\0") if name and (ROOT / name).is_file()]
# The inventories that describe a cloud, unlike those of the contract tests and the lab's own plays.
INVENTORIES = sorted(
    {str(Path(name).parent) for name in TRACKED if Path(name).match("inventories/*/hosts.yml")} | {"molecule/inventory"}
)
# The inventories that users copy and edit. They use only documentation addresses, or those of the 2023 study
# "OpenNebula in high availability".
SHIPPED = [name for name in INVENTORIES if name.startswith("inventories/") and name != "inventories/lab"]


def copy_inventory(inventory: str, directory: Path) -> Path:
    """Copy an inventory's tracked files, which excludes any local vault."""
    for name in TRACKED:
        if name.startswith(f"{inventory}/"):
            target = directory / name
            target.parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(ROOT / name, target)
    return directory / inventory


def run_ansible(directory: Path, inventory: str, *arguments: str) -> subprocess.CompletedProcess[str]:
    # Supply the values that a lab's inventory otherwise looks up from an existing lab.
    secrets = {"one_oneadmin_password": "kX3vR8mQ2pLw9sTn", "one_db_password": "nTs9wLp2Qm8Rv3Xk", **create_ca()}
    secrets["one_ceph_secret"] = "kX3vR8mQ2pLw9sTn" * 2
    # Provide an SSH public key, which an example inventory may read from the operator's home directory.
    (directory / ".ssh").mkdir(exist_ok=True)
    (directory / ".ssh" / "id_ed25519.pub").write_text("ssh-ed25519 AAAA operator\n")
    variables = directory / "secrets.json"
    variables.write_text(json.dumps({"one_source": "upstream", **secrets}))
    return subprocess.run(
        [
            str(Path(sys.executable).with_name("ansible-playbook")),
            f"--inventory={copy_inventory(inventory, directory)}",
            f"--extra-vars=@{variables}",
            *arguments,
        ],
        cwd=ROOT,
        env={**os.environ, "ANSIBLE_CONFIG": str(ROOT / "ansible.cfg"), "ANSIBLE_NOCOLOR": "1", "HOME": str(directory)},
        capture_output=True,
        text=True,
        check=False,
    )


def run_preflight(directory: Path, inventory: str) -> subprocess.CompletedProcess[str]:
    role = {"role": "nebula.ha.preflight", "vars": {"preflight_stage": "inventory"}}
    play = {"hosts": "localhost", "connection": "local", "gather_facts": False, "roles": [role]}
    (directory / "play.yml").write_text(yaml.safe_dump([play]))
    return run_ansible(directory, inventory, str(directory / "play.yml"))


@pytest.mark.parametrize("inventory", INVENTORIES)
def test_every_cloud_inventory_in_the_repository_passes_preflight(inventory: str, tmp_path: Path) -> None:
    done = run_preflight(tmp_path, inventory)
    assert done.returncode == 0, done.stdout + done.stderr


def test_site_playbook_passes_the_syntax_check_with_the_inventory_named_study(tmp_path: Path) -> None:
    done = run_ansible(tmp_path, "inventories/study", "--syntax-check", str(ROOT / "playbooks/site.yml"))
    assert done.returncode == 0, done.stdout + done.stderr


@pytest.mark.parametrize("inventory", SHIPPED)
def test_shipped_inventories_have_no_lab_settings(inventory: str) -> None:
    text = "".join((ROOT / name).read_text() for name in TRACKED if name.startswith(f"{inventory}/"))
    assert "lab_" not in text
    assert "one_allow_standin: true" not in text


def test_example_inventory_mentions_every_cloud_variable() -> None:
    text = (ROOT / "inventories/example/group_vars/all/cloud.yml").read_text()
    assert [name for name in load_options(ROOT / "roles/one") if name not in text] == []
