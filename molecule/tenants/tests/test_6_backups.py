"""A tenant sees the backups of its own VMs, and cannot see or restore those of the other."""

from __future__ import annotations

import xml.etree.ElementTree as ET
from pathlib import Path

import pytest

from tests.support.drift.play import run
from tests.support.guests.cloud import Site
from tests.support.tenants.users import VARIABLES, VMS, list_ids, log_in


@pytest.fixture
def backups(site: Site, inventory: Path, vms: None, backup_server: object) -> dict[str, int]:
    """Back up the cloud, unless an earlier run has. Return a backup's ID by the name of its VM."""

    def find() -> dict[str, str]:
        records = {name: site.call("one.vm.info", site.guests()[name].number) for name in VMS}
        return {name: ET.fromstring(text).findtext("BACKUPS/BACKUP_IDS/ID", "") for name, text in records.items()}

    if not all(find().values()):
        run("playbooks/backup.yml", inventory, VARIABLES).must_succeed()
    return {name: int(number) for name, number in find().items()}


@pytest.mark.parametrize(("name", "others_vm"), [("research-1", "sales-1"), ("sales-1", "research-1")])
def test_tenant_cannot_see_or_restore_the_others_backup(
    site: Site, backups: dict[str, int], name: str, others_vm: str
) -> None:
    owner, other = (log_in(site, VMS[vm][0]) for vm in (name, others_vm))
    backup, images = backups[name], list_ids(site, "image")
    assert backup in list_ids(owner, "image").values()
    assert backup not in list_ids(other, "image").values()
    for call in (("one.image.info", backup), ("one.vm.restore", site.guests()[others_vm].number, backup, -1, -1)):
        with pytest.raises(AssertionError, match="Not authorized"):
            other.call(*call)
    with pytest.raises(AssertionError, match="Not authorized"):
        other.call("one.image.restore", backup, list_ids(site, "datastore")["default"], "")
    assert list_ids(site, "image") == images
