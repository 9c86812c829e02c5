"""Fixtures of the cloud that the first stage deploys.

Each file has its own users, so files can run in parallel, unless one starts a backup round, which holds each VM.
"""

import socket
from collections.abc import Iterator
from functools import partial

import pytest

from lab.guest import shell
from lab.hosts.plan import Lab
from tests.support.backup.copy_host import CopyHost
from tests.support.backup.sftp_server import BackupServer
from tests.support.everyday.settings import BACKUP_PORT, GROUP, OTHER_GROUP
from tests.support.everyday.tenant import Tenant, Vm, temporary_tenant
from tests.support.guests.cloud import Site, provide
from tests.support.new_inventory import Operator


@pytest.fixture(scope="session", autouse=True)
def guest_files(real_opennebula: None, lab: Lab) -> None:
    provide(lab, shell.built())


@pytest.fixture(scope="session")
def backups(request: pytest.FixtureRequest, lab: Lab) -> Iterator[None]:
    """Run the backup server, unless another process does."""
    try:
        socket.create_connection((str(lab.gateway), BACKUP_PORT), 10).close()
    except ConnectionRefusedError:
        server = BackupServer(str(lab.gateway), BACKUP_PORT, lab.folder / "backup-server")
        if server.keys.exists():  # a restore may continue without a cloud to ask for the key
            with server:
                yield
            return
        request.getfixturevalue("backup_server")
    yield


@pytest.fixture(scope="session")
def copy(operator: Operator) -> CopyHost:
    host = CopyHost(operator.lab.folder / "copy-host")
    host.deploy(partial(operator.run, "backup_copy"))
    return host


@pytest.fixture(scope="module")
def tenant(request: pytest.FixtureRequest, site: Site) -> Iterator[Tenant]:
    """An ordinary user."""
    with temporary_tenant(site, f"{request.path.stem}-tenant", GROUP) as user:
        yield user


@pytest.fixture(scope="module")
def stranger(request: pytest.FixtureRequest, site: Site) -> Iterator[Tenant]:
    """An ordinary user of another group."""
    with temporary_tenant(site, f"{request.path.stem}-stranger", OTHER_GROUP) as user:
        yield user


@pytest.fixture(scope="module")
def group_admin(request: pytest.FixtureRequest, site: Site) -> Iterator[Tenant]:
    """An administrator of the tenant's group."""
    with temporary_tenant(site, f"{request.path.stem}-admin", GROUP) as user:
        site.call("one.group.addadmin", user.find("group", GROUP), user.id)
        yield user


@pytest.fixture(scope="module")
def vm(tenant: Tenant) -> Vm:
    """The tenant's VM, which the tests of a file share and leave running."""
    return tenant.start("shared")
