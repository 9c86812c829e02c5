"""An operator who runs the playbooks on an inventory that `init` has written."""

from __future__ import annotations

import dataclasses
import json
import shlex
import shutil
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import pytest
import yaml
from testinfra.host import Host as Machine

from lab import source
from lab.hosts import access
from lab.hosts.plan import USER, Lab
from tests.support.drift.play import ROOT, Run, run
from tests.support.guests.cloud import TEMPLATE, Site, hyperconverged_resources, provide
from tests.support.zone.api import wait_for

# Containers give VMs only the CPU cgroup controller and cannot use a security driver.
QEMU_CONF = {"cgroup_controllers": '[ "cpu" ]', "security_driver": '"none"'}
# The hosts share the lab server's disk, which may have less free space than Ceph's monitors require by default.
CEPH_OPTIONS = {"mon_data_avail_warn": 2, "mon_data_avail_crit": 1}


def read_session(lab: Lab) -> str:
    """Return oneadmin's current credentials, from the first host."""
    return (lab.hosts[0].root / "var/lib/one/.one/one_auth").read_text().strip()


def get_source(lab: Lab) -> source.Choice:
    choice = source.stored(lab)
    assert choice is not None, "the lab does not exist"
    return choice


@dataclasses.dataclass(frozen=True)
class Operator:
    lab: Lab
    machines: Mapping[str, Machine]
    checkout: Path = ROOT

    @property
    def inventory(self) -> Path:
        return self.lab.folder / "inventory"

    @property
    def sudo_password(self) -> Path:
        """The file with the password of the user admin, which only hardened hosts have."""
        return self.lab.folder / "sudo-password"

    @property
    def endpoints(self) -> dict[str, str]:
        return {host.name: f"http://{host.address}:2633/RPC2" for host in self.lab.hosts}

    def init(self, **variables: object) -> Run:
        """Write a new inventory from the hosts' addresses, what the lab requires, and these variables."""
        return self.try_init(**variables).must_succeed()

    def try_init(self, **variables: object) -> Run:
        """Run `init`, which may refuse the hosts."""
        shutil.rmtree(self.inventory, ignore_errors=True)
        given = {
            "init_inventory": str(self.inventory),
            "init_confirm": "yes",
            "init_scan_rate": 200,
            "ansible_ssh_common_args": shlex.join(access.ssh_options(self.lab)),
            "ansible_control_path_dir": str(self.lab.masters),
            "one_source": get_source(self.lab).one_source,
            "one_allow_standin": True,
            "one_trusted_sources": [str(self.lab.gateway)],
            "kvm_node_qemu_conf": QEMU_CONF,
            **variables,
        }
        addresses = Path("".join(f"{host.address}," for host in self.lab.hosts))
        user = "admin" if self.sudo_password.exists() else USER
        options = (f"--user={user}", f"--private-key={self.lab.key}", f"--extra-vars={json.dumps(given)}")
        return self._run("init", addresses, *options)

    def init_with_guest(self, **variables: object) -> Run:
        """Accept the proposal, with the lab's guest for Debian's cloud image, which the lab cannot download."""
        declared = hyperconverged_resources(self.lab)
        del declared["one_networks"]
        declared["one_templates"][TEMPLATE]["NIC"]["NETWORK"] = "lan"
        return self.init(**declared, ceph_cluster_options=CEPH_OPTIONS, **variables)

    def declare(self, name: str, settings: Mapping[str, object]) -> None:
        """Add a file of variables to the inventory, and generate the secrets that they require."""
        (self.inventory / f"group_vars/all/{name}.yml").write_text(yaml.safe_dump(settings))
        self.run("secrets").must_succeed()

    def deploy(self, settings: Mapping[str, object], guest: Path | None = None, **variables: object) -> None:
        """Run `init` with these variables, and then `site` with further settings and a variant of the guest."""
        self.init_with_guest(**variables)
        self.declare("scenario", settings)
        provide(self.lab, guest)
        self.run("site").must_succeed()

    def run(self, playbook: str, *options: str) -> Run:
        return self._run(playbook, self.inventory, f"--vault-password-file={self.inventory}/.vault-password", *options)

    def _run(self, playbook: str, inventory: Path, *options: str) -> Run:
        """Run a playbook, and append its messages, changes and failures to a log in tests/output."""
        access.close_masters(self.lab.masters)  # a shared connection to a host that has lost power would hang
        if self.sudo_password.exists():
            options += (f"--become-password-file={self.sudo_password}",)
        with pytest.MonkeyPatch.context() as environment:
            environment.delenv("ANSIBLE_VAULT_PASSWORD_FILE", raising=False)  # belongs to the lab's own inventory
            if self.checkout != ROOT:
                environment.setenv("ANSIBLE_CONFIG", str(self.checkout / "ansible.cfg"))
                environment.setenv("ANSIBLE_TIMEOUT", "60")  # earlier releases give sudo only 12 s
            done = run(f"nebula.ha.{playbook}", inventory, *options, cwd=self.checkout)
        changes = (f"changed: {change.host}: {change.task}" for change in done.changes)
        lines = [f"== {playbook}: exit status {done.returncode}", *changes, *done.debug_lines, *done.failures]
        (ROOT / "tests/output").mkdir(exist_ok=True)
        with (ROOT / f"tests/output/{self.lab.name}-playbooks.log").open("a") as log:
            print(*lines, done.stderr, sep="\n", file=log)
        return done

    def read_settings(self) -> dict[str, Any]:
        return dict(yaml.safe_load((self.inventory / "group_vars/all/cloud.yml").read_text()))

    def connect(self) -> Site:
        """Return the deployed cloud, at the virtual IP and with the CA of the written inventory."""
        api = f"https://{self.read_settings()['one_virtual_ip']}:2633/RPC2"
        ca = str(self.inventory / "group_vars/all/ca.crt")
        return Site(self.lab, api, ca, read_session(self.lab), self.endpoints, self.machines, timeout=300)

    def read_health(self) -> dict[str, Any]:
        done = self.run("health", "--extra-vars=health_format=json")
        assert done.debug_lines, done.failures
        return dict(json.loads(done.debug_lines[-1]))

    def wait_until_healthy(self, seconds: float = 120) -> list[dict[str, Any]]:
        """Require that the playbook health reports a healthy cloud, and return its remaining warnings."""
        found = wait_for(self.read_health, lambda found: found["healthy"], seconds)
        assert found["healthy"], found["problems"]
        return list(found["problems"])
