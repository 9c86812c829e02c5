"""Invalid inventories: one report lists all errors, the run fails, and no host is touched."""

from __future__ import annotations

import secrets
import stat
from pathlib import Path
from typing import Any

import pytest
import yaml

from tests.support.drift.play import Run, run

PASSWORDS = {name: secrets.token_hex(16) for name in ("one_oneadmin_password", "one_db_password")}
GOOD: dict[str, Any] = {"one_subnet": "10.213.95.0/24", "ansible_user": "operator", **PASSWORDS}
HOSTS = {f"fe{number}": f"10.213.95.{10 + number}" for number in range(1, 4)}
FRONTENDS = {"frontends": HOSTS}
BALANCERS = {"lb1": "10.213.95.21", "lb2": "10.213.95.22"}


class FakeSsh:
    """A test double for ssh that records any attempt to connect to a host."""

    def __init__(self, folder: Path) -> None:
        self.mark = folder / "touched"
        self.program = folder / "ssh"
        self.program.write_text(f'#!/bin/sh\necho "$@" >> {self.mark}\nexit 255\n')
        self.program.chmod(stat.S_IRWXU)

    @property
    def was_called(self) -> bool:
        return self.mark.exists()


@pytest.fixture
def ssh(tmp_path: Path) -> FakeSsh:
    return FakeSsh(tmp_path)


def site(
    folder: Path, ssh: FakeSsh, groups: dict[str, dict[str, str]], variables: dict[str, Any], *options: str
) -> Run:
    inventory = folder / "inventory"
    inventory.mkdir()
    children = {
        group: {"hosts": {name: {"ansible_host": address} for name, address in hosts.items()}}
        for group, hosts in groups.items()
    }
    (inventory / "hosts.yml").write_text(yaml.safe_dump({"all": {"vars": variables, "children": children}}))
    env = {"ANSIBLE_SSH_EXECUTABLE": str(ssh.program), "ANSIBLE_HOME": str(folder / "ansible")}
    return run("playbooks/site.yml", inventory, *options, env=env)


def test_unreachable_hosts_are_all_reported_with_a_fix(tmp_path: Path, ssh: FakeSsh) -> None:
    done = site(tmp_path, ssh, {**FRONTENDS, "nodes": {"node1": "10.213.95.31"}}, GOOD)
    output = " ".join(done.failures)
    assert done.returncode != 0
    for host in (*HOSTS, "node1"):
        assert f"{host}: ssh: the host is unreachable" in output, output
    assert "--limit '!node1'" in output
    assert "--limit '!fe" not in output
    assert done.changes == ()
    assert ssh.was_called, "the other tests rely on this record"


def test_all_errors_are_reported_at_once_and_no_host_is_touched(tmp_path: Path, ssh: FakeSsh) -> None:
    """One report covers errors in every kind of host, an invalid name, a misspelt group and missing secrets."""
    groups = {
        "frontends": {"fe1": "10.213.95.11", "fe2": "10.213.95.11", "fe3": "192.0.2.7", "fe_4": "10.213.95.14"},
        "one_web_hosts": {"fe1": "10.213.95.11"},
        "balancers": BALANCERS,
        "node": {"node1": "10.213.95.31"},
    }
    variables = {key: value for key, value in GOOD.items() if key != "one_db_password"}
    done = site(tmp_path, ssh, groups, {**variables, "one_sunstone_port": 2633, "one_leaving": ["cache9"]})
    output = " ".join(done.failures)
    assert done.returncode != 0
    for word in (
        "(4)",
        "fe1 has the same address",
        "192.0.2.7",
        "fe_4",
        "one_db_password",
        "group node",
        "group caches",
        "port 2633",
        "one_virtual_ip",
        "cache9",
        "one_ca_key",
    ):
        assert word in output, f"{word} is not in the output: {output}"
    assert not ssh.was_called


def test_inventory_without_the_collections_groups_is_refused(tmp_path: Path, ssh: FakeSsh) -> None:
    """A run that matches no host must fail. The other inventory errors are covered one by one in unit tests."""
    done = site(tmp_path, ssh, {"others": HOSTS}, GOOD)
    assert done.returncode != 0
    assert "frontends" in " ".join(done.failures)
    assert not ssh.was_called


def test_inventory_is_validated_even_if_ansible_limit_excludes_localhost(tmp_path: Path, ssh: FakeSsh) -> None:
    """--limit also excludes localhost, on which the inventory is normally validated."""
    done = site(tmp_path, ssh, {**FRONTENDS, "one_web_hosts": HOSTS}, GOOD, "--limit", "frontends")
    assert done.returncode != 0
    assert "group caches" in " ".join(done.failures)
    assert not ssh.was_called
