"""The cloud of the scenario `takeover`, as the earlier release deploys it."""

import json
import os
import re
import shutil
from collections.abc import Iterator
from pathlib import Path

import pytest

from lab.guest import shell
from lab.hosts.inventory import read_lab
from lab.hosts.plan import Lab
from lab.molecule import earlier
from tests.support.guests.cloud import Site, hyperconverged_resources, provide, resources
from tests.support.new_inventory import Operator, get_source
from tests.support.takeover import FIRST_FORMAT, FROM_INIT, SELF_SERVICE, once

FORMAT = Path(__file__).resolve().parent / f"format{earlier.selected_format()}"


def omit_safe_settings(path: Path) -> None:
    """Delete what `init` sets and a hand-written inventory usually lacks, so that the release's defaults apply."""
    path.write_text(re.sub(r"(?m)^ *(one_vm_isolation|one_allow_list|DHCP): .*\n", "", path.read_text()))


@pytest.fixture(scope="session")
def lab() -> Lab:
    return read_lab(FORMAT / "inventory")


@pytest.fixture(scope="session")
def standin(lab: Lab) -> bool:
    return get_source(lab).kind == "standin"


@pytest.fixture(scope="session")
def inventory(lab, machines, standin) -> Iterator[Path]:
    """The inventory with which the earlier release is deployed, and which is then ported."""
    path = lab.folder / "inventory"
    if FROM_INIT:
        operator = Operator(lab, machines, earlier.checkout())
        once(lab, "init", lambda: operator.init_with_guest(one_virtual_ip=str(lab.floating)))
        if os.environ.get("NEBULA_HANDWRITTEN"):
            omit_safe_settings(path / "group_vars/all/cloud.yml")
        for name in ("operator.yml", "standin.yml" if standin else "tenant.yml"):
            shutil.copy(FORMAT / "vars" / name, path / "group_vars/all")
        once(lab, "backup-password", lambda: operator.run("secrets").must_succeed())
    else:
        once(lab, "copied", lambda: shutil.copytree(FORMAT / "inventory", path, dirs_exist_ok=True))
    with pytest.MonkeyPatch.context() as environment:
        environment.setenv("ANSIBLE_VAULT_PASSWORD_FILE", str(path / ".vault-password"))
        environment.setenv("ANSIBLE_TIMEOUT", "60")  # earlier releases give sudo only 12 s
        yield path


@pytest.fixture(scope="session")
def declared(lab: Lab) -> tuple[str, ...]:
    """Playbook options that declare the VM's network, image and template, unless the inventory does."""
    if FIRST_FORMAT or FROM_INIT:
        return ()
    variables = hyperconverged_resources(lab) if lab.of("ceph_hosts") else resources(lab)
    return "--extra-vars", json.dumps(variables)


@pytest.fixture(scope="session", autouse=True)
def deployed(lab: Lab, inventory: Path, declared: tuple[str, ...]) -> None:
    """Run the earlier release's site.yml before any other fixture reads a host, and then port its inventory."""

    def deploy() -> None:
        provide(lab, shell.built() if SELF_SERVICE else None)
        earlier.run("site", inventory, *declared)

    once(lab, "deployed", deploy)
    earlier.port_inventory(inventory)


@pytest.fixture(scope="session")
def site(lab, cloud, session, endpoints, machines) -> Site:
    return Site(lab, cloud.api, cloud.ca, session, endpoints, machines, timeout=300)
