"""The first stage. The other files need its cloud, and can run alone on it."""

from __future__ import annotations

import pytest

from lab.guest import shell
from tests.support.backup.steps import ask
from tests.support.everyday.backups import find_datastore
from tests.support.everyday.settings import write_settings
from tests.support.guests.cloud import Site, provide
from tests.support.new_inventory import Operator
from tests.support.random_faults.workload import start_guests


def test_site_deploys_the_proposed_cloud_with_monitoring_and_backups(operator: Operator) -> None:
    operator.init_with_guest()
    write_settings(operator)
    # Each API write of a tenant creates a template.
    settings = "one_monitoring: true\napi_gate_objects_per_user: 100000\n"
    (operator.inventory / "group_vars/all/random_faults.yml").write_text(settings)
    provide(operator.lab, shell.built())
    operator.run("secrets").must_succeed()
    operator.run("site").must_succeed()


@pytest.mark.usefixtures("backup_server")
def test_tenants_guests_write_in_a_healthy_cloud(operator: Operator, site: Site) -> None:
    find_datastore(site)
    for vm in start_guests(site):
        ask(vm.guest, "record")
    operator.wait_until_healthy()
