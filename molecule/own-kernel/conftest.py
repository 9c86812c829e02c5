"""The hosts of the default scenario, and one node with its own kernel."""

import json
from pathlib import Path

import pytest

from lab.hosts.inventory import read_lab
from lab.hosts.machines import create
from tests.support.drift.play import run
from tests.support.guests.cloud import Site
from tests.support.kernel import guest, scenario

ADDITION = Path(__file__).with_name("node.yml")


@pytest.fixture(scope="session")
def lab(inventory):
    return read_lab(inventory, ADDITION)


@pytest.fixture(scope="session")
def whole_site(request):
    """Whether to run all of site.yml with watchdog fencing, which is slow and which only soak tests need."""
    return any(item.get_closest_marker("soak") for item in request.session.items)


@pytest.fixture(scope="session")
def play(whole_site, lab, inventory, tmp_path_factory):
    create(lab, inventory, [lab.host(scenario.NODE)])
    if whole_site:
        guest.provide(lab)
    variables = tmp_path_factory.mktemp("kernel") / "variables.json"
    failover = scenario.WATCHDOG_VARIABLES if whole_site else {}
    variables.write_text(json.dumps({**guest.resources(lab), **failover, "one_ntp_servers": [str(lab.gateway)]}))

    def play(playbook, *options):
        given = (f"--inventory={ADDITION}", "-e", f"@{variables}", *options)
        return run(playbook, inventory, *given).must_succeed()

    return play


@pytest.fixture(scope="session")
def deployed(play, whole_site):
    if not whole_site:
        play("molecule/own-kernel/base.yml")
    elif not scenario.DEPLOYED:
        play("playbooks/site.yml")


@pytest.fixture(scope="session")
def site(deployed, lab, cloud, session, endpoints, machines):
    return Site(lab, cloud.api, cloud.ca, session, endpoints, machines, timeout=guest.TIMEOUT_S)


@pytest.fixture(scope="session")
def node(deployed, machines):
    return machines[scenario.NODE]
