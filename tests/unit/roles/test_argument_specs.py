# SPDX-License-Identifier: Apache-2.0
"""Ansible's validation of a public role that is used alone. No host is contacted."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.nebula.ha.plugins.plugin_utils._settings.role_options import check_role_variables
from ansible_collections.nebula.ha.plugins.plugin_utils._settings.role_specs import load_entry_points

ROOT = Path(__file__).resolve().parents[3]
PUBLIC = sorted(role for role in (ROOT / "roles").iterdir() if "main" in load_entry_points(role))
SECRET = "not-to-be-printed-0123456789"
VAULT = {"one_oneadmin_password": SECRET, "one_db_password": SECRET}
# The hosts on which a role is validated, if not the first front-end.
HOSTS = {
    **dict.fromkeys(("maintain", "preflight", "remove", "secrets"), "localhost:frontends[0]"),
    **dict.fromkeys(("fireedge", "sunstone", "web"), "one_web_hosts[0]"),
    **dict.fromkeys(("kvm_node", "vm_failover"), "nodes[0]"),
    "balancer": "balancers[0]",
    "memcached": "caches[0]",
}


def run(directory: Path, inventory: str, plays: list[Any], *options: str, **variables: Any) -> tuple[int, str]:
    """Run only the tasks tagged `always`, without facts or preflight."""
    (directory / "play.yml").write_text(json.dumps([{"gather_facts": False, **play} for play in plays]))
    done = subprocess.run(
        [
            str(Path(sys.executable).with_name("ansible-playbook")),
            f"--inventory={ROOT / 'inventories' / inventory}",
            "--extra-vars=ansible_connection=local",
            f"--extra-vars=@{write_json(directory / 'vars.json', VAULT | variables)}",
            "--tags=always",
            "--check",
            *options,
            str(directory / "play.yml"),
        ],
        cwd=ROOT,
        env={**os.environ, "ANSIBLE_STDOUT_CALLBACK": "default"},
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        check=False,
    )
    return done.returncode, done.stdout + done.stderr


def write_json(path: Path, value: Any) -> Path:
    path.write_text(json.dumps(value))
    return path


@pytest.mark.parametrize(
    ("inventory", "typed"),
    [
        ("example", {"vm_failover_mode": True}),
        (
            "compact",
            {"vm_failover_mode": "Act", "logs_rotate_count": "7", "one_web_port": " 8443 ", "one_timing": "Fast"},
        ),
        ("study", {}),
    ],
)
def test_every_public_role_passes_argument_validation_with_its_defaults(
    tmp_path: Path, inventory: str, typed: dict[str, Any]
) -> None:
    plays = []
    for role in PUBLIC:
        # A copy of the role without its tasks runs only the argument validation.
        shutil.copytree(
            role, tmp_path / "roles" / role.name, ignore=shutil.ignore_patterns("tasks", "handlers", "files")
        )
        plays.append({"hosts": HOSTS.get(role.name, "frontends[0]"), "roles": [role.name]})
    status, output = run(tmp_path, inventory, plays, nft_table_name="a", nft_table_rules="accept", **typed)
    assert status == 0, output
    assert output.count("Validating arguments against arg spec 'main'") == len(PUBLIC)


def test_invalid_role_variable_fails_without_printing_secrets(tmp_path: Path) -> None:
    play = {"hosts": "frontends[0]", "roles": ["nebula.ha.database"]}
    status, output = run(tmp_path, "example", [play], "-vvv", database_max_connections="many")
    assert status != 0
    assert "Validation of arguments failed" in output
    assert "argument 'database_max_connections' is of type str" in output
    assert SECRET not in output


@pytest.mark.parametrize("users", [SECRET, [{"PASSWORD": SECRET}]])
def test_invalid_mapping_is_not_printed_and_values_of_a_valid_one_are_not_masked(tmp_path: Path, users: Any) -> None:
    play = {"hosts": "frontends[0]", "roles": ["nebula.ha.resources"]}
    templates = {"small": {"NETWORK": "failed"}}
    _status, output = run(tmp_path, "example", [play], "-vvv", resources_users=users, resources_templates=templates)
    assert "Validation of arguments failed" in output
    assert "argument 'resources_users' is of type" in output
    assert SECRET not in output


@pytest.mark.parametrize(("mode", "errors"), [("Act", 0), (True, 0), ("off", 0), ("acts", 1), (["act"], 1)])
def test_preflight_accepts_the_failover_modes_that_the_role_does(mode: Any, errors: int) -> None:
    assert len(check_role_variables("node1", {"vm_failover_mode": mode})) == errors
