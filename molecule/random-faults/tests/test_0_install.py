"""The first stage. The other files need its cloud, and can run alone on it."""

from __future__ import annotations

import pytest

from lab.guest import shell
from tests.support.backup.steps import ask
from tests.support.everyday.backups import find_datastore
from tests.support.everyday.settings import propose_tenants
from tests.support.guests.cloud import Site
from tests.support.new_inventory import Operator
from tests.support.random_faults.workload import start_guests

pytestmark = pytest.mark.usefixtures("real_opennebula")


def test_site_deploys_the_proposed_cloud_with_monitoring_and_backups(operator: Operator) -> None:
    # Each API write of a tenant creates a template.
    settings = {**propose_tenants(operator.lab), "one_monitoring": True, "api_gate_objects_per_user": 100000}
    operator.deploy(settings, shell.built())


@pytest.mark.usefixtures("backup_server")
def test_tenants_guests_write_in_a_healthy_cloud(operator: Operator, site: Site) -> None:
    find_datastore(site)
    for vm in start_guests(site):
        ask(vm.guest, "record")
    operator.wait_until_healthy()
