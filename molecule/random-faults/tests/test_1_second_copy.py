"""No VM runs twice, whatever OpenNebula has recorded about it."""

from collections.abc import Callable, Iterator

import pytest

from tests.support.everyday.settings import GROUP
from tests.support.everyday.tenant import Tenant, temporary_tenant
from tests.support.gray.cloud import wait_until_healthy
from tests.support.guests.cloud import Site
from tests.support.random_faults import second_copy
from tests.support.random_faults.second_copy import Attempt

pytestmark = pytest.mark.usefixtures("real_opennebula", "backup_server")

HEALTHY_S = 300


@pytest.fixture(scope="module")
def tenant(site: Site) -> Iterator[Tenant]:
    with temporary_tenant(site, "second-copy", GROUP) as created:
        yield created


@pytest.fixture
def attempt(site: Site, tenant: Tenant) -> Iterator[Attempt]:
    guest = tenant.start("vm").guest
    found = Attempt(site, tenant.api, guest, min(site.hosts().keys() - {guest.node}))
    try:
        wait_until_healthy(site, HEALTHY_S)
        yield found
    finally:
        second_copy.remove(found)


@pytest.mark.parametrize(
    "provoke",
    [
        second_copy.undeploy_without_libvirt,
        second_copy.kill_leader_after_it_records_a_migration,
        second_copy.declare_a_hanging_migration_successful,
        second_copy.migrate_with_virsh,
    ],
)
def test_vm_with_a_wrong_record_runs_once(attempt: Attempt, provoke: Callable[[Attempt], None]) -> None:
    assert second_copy.check(attempt, provoke) == []
    wait_until_healthy(attempt.site, HEALTHY_S)


def test_remedy_corrects_the_record_while_ha_is_paused(site: Site, attempt: Attempt) -> None:
    """No correction precedes the owner's request here, so the second start itself has to be refused."""
    site.shell(site.leader().name, "nebula-vm-failover pause")
    try:
        assert second_copy.check(attempt, second_copy.migrate_with_virsh, paused=True) == []
    finally:
        site.shell(site.leader().name, "nebula-vm-failover resume")
    wait_until_healthy(site, HEALTHY_S)
