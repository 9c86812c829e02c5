"""A tenant sees the backups of its own VMs, and cannot see or restore those of the other."""

from __future__ import annotations

import xml.etree.ElementTree as ET
from pathlib import Path

import pytest

from tests.support.drift.play import run
from tests.support.guests.cloud import Site
from tests.support.tenants.users import VARIABLES, list_ids, log_in


@pytest.mark.usefixtures("vms", "backup_server")
def test_tenant_cannot_see_or_restore_the_others_backup(site: Site, inventory: Path) -> None:
    run("playbooks/backup.yml", inventory, VARIABLES).must_succeed()
    vms, datastore = list_ids(site, "vm"), list_ids(site, "datastore")["default"]
    for owner, name, other, own_vm in (
        ("alice", "research-1", "bob", "sales-1"),
        ("bob", "sales-1", "alice", "research-1"),
    ):
        backup = int(ET.fromstring(site.call("one.vm.info", vms[name])).findtext("BACKUPS/BACKUP_IDS/ID", ""))
        assert backup in list_ids(log_in(site, owner), "image").values()
        assert backup not in list_ids(log_in(site, other), "image").values()
        for call in (
            ("one.image.info", backup),
            ("one.image.restore", backup, datastore, ""),
            ("one.vm.restore", vms[own_vm], backup, -1, -1),
        ):
            with pytest.raises(AssertionError, match="Not authorized"):
                log_in(site, other).call(*call)
