"""The hyperconverged cloud with the tenants of vars/main.yml, and their VMs."""

from __future__ import annotations

from dataclasses import replace

import pytest

from lab.guest import shell
from lab.hosts.plan import Lab
from tests.support.backup.steps import real
from tests.support.guests.cloud import Site, provide
from tests.support.tenants import certificates, users


def pytest_itemcollected(item: pytest.Item) -> None:
    item.add_marker(real)


@pytest.fixture(scope="session")
def site(declared_site: Site, lab: Lab) -> Site:
    provide(lab, shell.built())
    return replace(declared_site, timeout=240)


@pytest.fixture(scope="session", autouse=True)
def first_serial(lab: Lab) -> int | None:
    """The ACME certificate before the first test, so that the wait for its renewal overlaps with other tests."""
    return certificates.fetch_serial(lab)


@pytest.fixture(scope="session")
def vms(site: Site) -> None:
    """Have the tenants start their VMs, one on each host, unless an earlier run has. The first is on the leader's."""
    leader, existing = site.leader(), site.guests()
    hosts = sorted(site.lab.hosts, key=lambda host: host != leader)
    for (name, (owner, template)), host in zip(users.VMS.items(), hosts, strict=True):
        if name not in existing:
            number = users.instantiate(users.log_in(site, owner), template, name)
            site.call("one.vm.deploy", number, site.hosts()[host.name][0], False, -1, "")
    for name in users.VMS:
        site.running(name)
