# SPDX-License-Identifier: Apache-2.0
"""Fixtures that run a module in this process, as Ansible would."""

from __future__ import annotations

import importlib
import json
import sys
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest
from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.testing import patch_module_args

from tests.support.doubles.mariadb import PASSWORD, SCHEMA, Machine, Server
from tests.support.pace import TIMEOUT_S

Run = Callable[..., "dict[str, Any]"]


def mask_reported_secrets(value: Any, secrets: list[str]) -> Any:
    """From ansible-core 2.22 on, a module only reports its secrets, and the controller masks them in its output."""
    if isinstance(value, dict):
        return {name: mask_reported_secrets(item, secrets) for name, item in value.items()}
    if isinstance(value, list):
        return [mask_reported_secrets(item, secrets) for item in value]
    for secret in sorted(secrets, key=len, reverse=True) if isinstance(value, str) else ():
        value = value.replace(secret, "********")
    return value


@pytest.fixture
def run(
    capsys: pytest.CaptureFixture[str], tmp_path_factory: pytest.TempPathFactory, monkeypatch: pytest.MonkeyPatch
) -> Run:
    """Provide run("zone_info", port=1, check=True), which returns the module's result. It always has `failed`."""

    def runner(name: str, /, *, check: bool = False, **arguments: Any) -> dict[str, Any]:
        module = importlib.import_module(f"ansible_collections.nebula.ha.plugins.modules.{name}")
        capsys.readouterr()
        # Capture warnings here: where Ansible sends them depends on which of its modules this process has imported.
        warnings: list[str] = []
        monkeypatch.setattr(AnsibleModule, "warn", lambda _self, text, **_more: warnings.append(text))
        if hasattr(module, "connection_spec"):
            # The module's default timeout is too short for a fake oned on a busy host.
            arguments.setdefault("timeout", TIMEOUT_S)
        given = {
            **arguments,
            "_ansible_check_mode": check,
            "_ansible_diff": True,
            "_ansible_remote_tmp": str(tmp_path_factory.mktemp("remote")),
        }
        if registry := sys.modules.get("ansible.module_utils.secrets"):
            # A process reports each secret only once.
            monkeypatch.setattr(registry._secret_masker, "_secrets", set())
        with patch_module_args(given), pytest.raises(SystemExit):
            module.main()
        result = json.loads(capsys.readouterr().out.strip().splitlines()[-1])
        secrets = result.pop("_ansible_new_secrets", [])
        return mask_reported_secrets({"failed": False, **result, "warnings": warnings}, secrets)

    return runner


@pytest.fixture(scope="module")
def servers(tmp_path_factory: pytest.TempPathFactory) -> Iterator[tuple[Server, Server]]:
    directory = tmp_path_factory.mktemp("mariadb")
    peer, local = Server(directory / "peer"), Server(directory / "local")
    peer.sql(f"{SCHEMA} INSERT INTO logdb VALUES (41,2,1,''),(42,2,1,''); INSERT INTO zone_pool VALUES (0,'<ZONE/>');")
    peer.sql(
        f"CREATE USER oneadmin@localhost IDENTIFIED BY '{PASSWORD}'; GRANT ALL ON opennebula.* TO oneadmin@localhost;"
    )
    yield peer, local
    peer.stop()
    local.stop()


@pytest.fixture
def machine(servers: tuple[Server, Server], tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Machine:
    servers[1].sql("DROP DATABASE IF EXISTS opennebula")
    return Machine(tmp_path, servers[0].port, monkeypatch)
