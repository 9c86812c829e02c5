"""Debian's packages are reinstalled on all hosts at once, which runs the scripts of an upgrade."""

import time

import pytest

from lab.hosts import machines
from lab.hosts.plan import Host
from tests.support.guests.cloud import Site
from tests.support.random_faults.history import Injection
from tests.support.random_faults.nemesis import reinstall
from tests.support.random_faults.observe import list_packages
from tests.support.random_faults.run import Run

pytestmark = pytest.mark.usefixtures("real_opennebula", "backup_server")

SERVICES = {"systemd", "mariadb", "libvirt", "ceph", "haproxy", "keepalived", "nftables"}


@pytest.mark.parametrize("scope", ["services", "everything"])
def test_reinstalled_packages_leave_the_cloud_as_it_was(site: Site, figures: list[str], scope: str) -> None:
    def update(host: Host) -> None:
        sources = list_packages(site, host.name)
        assert SERVICES.issubset(sources.values())
        packages = [name for name, source in sources.items() if scope == "everything" or source in SERVICES]
        run.history.faults.extend(Injection(time.monotonic(), host.name, "reinstall", name) for name in packages)
        reinstall(site, host.name, packages)

    run = Run(site, f"packages-{scope}")
    with run.checked(outages=False):
        machines.each(update, site.lab.hosts)
    run.require_no_findings(figures)
