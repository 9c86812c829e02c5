"""Fixtures for a cloud with vm_failover_mode=act and a BMC for each node. Each test gets new VMs."""

import json
import secrets
import time

import pytest

from tests.support.guests import redfish, scenario
from tests.support.guests.cloud import Site, bmc_variables

USER = "operator"


@pytest.fixture(scope="session")
def play(lab, inventory, tmp_path_factory):
    return scenario.Playbooks(lab, inventory, tmp_path_factory.mktemp("guests") / "variables.json")


@pytest.fixture(scope="session")
def deployed(play, lab, cloud, session, endpoints, machines):
    """The cloud, which may still have the faults and VMs of an aborted run."""
    password = secrets.token_hex(16)
    with redfish.serving(lab, USER, password, play.variables.parent) as boards:
        site = Site(lab, cloud.api, cloud.ca, session, endpoints, machines, boards)
        scenario.reset(site)
        scenario.provide(site)
        failover = {**bmc_variables(boards, USER, password), "vm_failover_restarts": scenario.RESTARTS}
        play.variables.write_text(json.dumps({**scenario.resources(lab), **failover}))
        play.run("molecule/vm-failover/guests.yml").must_succeed()
        yield site


@pytest.fixture
def site(deployed):
    """The cloud without faults or VMs. Afterwards the HA managers' logs are printed for pytest's report."""
    journal = f"journalctl --no-pager --output=short-precise --unit=nebula-vm-failover --since=@{time.time():.0f}"
    yield deployed
    scenario.reset(deployed)
    for host in deployed.lab.of("frontends"):
        print(deployed.shell(host.name, journal))
