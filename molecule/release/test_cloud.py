"""`make test-release` reuses the cloud that the scenario `takeover` leaves."""

import pytest

from tests.support.backup.steps import terminate
from tests.support.everyday.settings import GROUP, GROUPS, propose_random_faults
from tests.support.guests import trial
from tests.support.guests.cloud import Site
from tests.support.new_inventory import Operator
from tests.support.units import has_restarted, read_units
from tests.support.zone import raft


def test_cloud_is_healthy_and_empty(request: pytest.FixtureRequest, operator: Operator, site: Site) -> None:
    """Each step begins here, so it has the backup server, and no failed host or VM of an earlier or interrupted one."""
    trial.heal(site)
    request.getfixturevalue("backup_server")
    for guest in site.guests().values():
        terminate(site, guest)
    operator.wait_until_healthy(300)


def test_site_adds_the_tenants_of_the_other_scenarios(operator: Operator) -> None:
    (operator.inventory / "group_vars/all/tenant.yml").unlink(missing_ok=True)
    groups = {**GROUPS, GROUP: {**GROUPS[GROUP], "QUOTA": {"VMS": "unlimited"}}}
    operator.declare("release", {**propose_random_faults(operator.lab), "one_groups": groups})
    operator.run("site").must_succeed()


def test_database_crash_of_a_follower_causes_no_election(site: Site) -> None:
    """The test double has no drivers, so `make test` does not run the patch `lost_database`."""
    term = raft.term(site.servers())
    for host in sorted(site.endpoints.keys() - {site.leader().name}):
        oned = read_units(site, host)["opennebula.service"]
        site.shell(host, "systemctl kill --signal=KILL mariadb")
        assert has_restarted(site, host, oned)
        site.wait_for_api()
        assert raft.term(site.servers()) == term
