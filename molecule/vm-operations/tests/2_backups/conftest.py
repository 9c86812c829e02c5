"""Each test starts without VMs, because a backup includes all of them."""

from __future__ import annotations

import time
from collections.abc import Iterator

import pytest

from tests.support.backup.sftp_server import BackupServer
from tests.support.backup.steps import terminate
from tests.support.guests.cloud import Site


def pytest_itemcollected(item: pytest.Item) -> None:
    item.add_marker(pytest.mark.soak)


@pytest.fixture(scope="session", autouse=True)
def empty_cloud(site: Site, backup_server: BackupServer) -> None:
    for guest in site.guests().values():
        terminate(site, guest)


@pytest.fixture(autouse=True)
def clean_up(site: Site) -> Iterator[None]:
    """After a test, print the logs for pytest's report, and terminate the VMs."""
    journal = f"journalctl --no-pager --lines=80 --since=@{time.time():.0f}"
    yield
    for host in site.lab.hosts:
        print(site.shell(host.name, f"{journal} _SYSTEMD_UNIT=nebula-backup.service + SYSLOG_IDENTIFIER=nebula-backup"))
    for guest in site.guests().values():
        print(
            guest, site.read_log(guest), site.call("one.vm.info", guest.number).partition("<USER_TEMPLATE>")[2][:2000]
        )
        terminate(site, guest)
