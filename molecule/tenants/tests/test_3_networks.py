"""The tenants' VMs are kept apart on the network, also after a live migration."""

from __future__ import annotations

import pytest

from tests.support.guests.cloud import Site
from tests.support.tenants import traffic

pytestmark = pytest.mark.usefixtures("vms")


def test_vm_stays_isolated_after_live_migration_to_the_other_tenants_host(site: Site) -> None:
    guest, target = site.running("research-1"), site.running("sales-1").node
    if guest.node == target:
        guest = site.move(guest, next(host.name for host in site.lab.hosts if host.name != target))
    boot = traffic.run(guest.address, "cat /run/boot")
    site.move(guest, target)
    assert traffic.run(guest.address, "cat /run/boot") == boot
    traffic.assert_isolated(site)
