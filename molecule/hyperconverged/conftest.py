"""Fixtures of the cloud whose three hosts run everything."""

from __future__ import annotations

import hashlib
import json
import re
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

import pytest
from testinfra.host import Host as Machine

from lab.hosts import access
from lab.hosts.plan import Lab
from tests.backup.server import BackupServer
from tests.drift.play import run
from tests.guests.cloud import IMAGE, TEMPLATE, Site, provide, resources
from tests.monitoring.mailbox import Mailbox


@pytest.fixture(scope="session")
def inventory() -> Path:
    """inventories/hyperconverged with the lab's addresses and disks."""
    return Path(__file__).resolve().parent / "inventory"


@pytest.fixture(scope="session")
def site(
    lab: Lab,
    inventory: Path,
    cloud: Any,
    session: str,
    endpoints: Mapping[str, str],
    machines: Mapping[str, Machine],
    tmp_path_factory: pytest.TempPathFactory,
) -> Site:
    """Declare an image that names no datastore, and a template with a context CD, as the example has them."""
    declared = resources(lab)
    del declared["one_images"][IMAGE]["DATASTORE"]
    declared["one_templates"][TEMPLATE]["CONTEXT"] = {"NETWORK": True}
    given = tmp_path_factory.mktemp("resources") / "variables.json"
    given.write_text(json.dumps(declared))
    provide(lab)
    run("molecule/default/resources.yml", inventory, "-e", f"@{given}").must_succeed()
    return Site(lab, cloud.api, cloud.ca, session, endpoints, machines)


@pytest.fixture(scope="session")
def mailbox(site: Site, session: str, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Mailbox]:
    """Run the mail server that the inventory names, and make the front-ends trust its certificate."""
    password = hashlib.sha256(session.partition(":")[2].encode()).hexdigest()
    server = Mailbox(str(site.lab.subnet[1]), 2525, "cloud@lab.invalid", password, tmp_path_factory.mktemp("smtp"))
    for host in site.lab.of("frontends"):
        access.put(site.lab, host, "usr/local/share/ca-certificates/smtp.crt", server.certificate.read_bytes())
        site.shell(host.name, "update-ca-certificates --fresh && systemctl restart nebula-alertmanager")
    with server:
        yield server


@pytest.fixture(scope="session")
def backup_server(site: Site) -> Iterator[BackupServer]:
    """Run the SFTP server that the inventory names, with the key that the cloud asks its operator to authorize."""
    with BackupServer(str(site.lab.subnet[1]), 2222, site.lab.folder / "backup-server") as server:
        refusal = site.shell("one1", "nebula-backup check 2>&1 | cat")
        if key := re.search(r"authorized_keys there: (ecdsa\S+ \S+)", refusal):
            server.authorize(key[1])
        else:
            assert "is ready" in refusal
        yield server
