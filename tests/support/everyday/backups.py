"""Back up a single VM. `nebula-backup run` uses the same drivers, but for all VMs and after the control plane."""

from __future__ import annotations

import xml.etree.ElementTree as ET

from tests.support.backup.measure import TIMEOUT_S
from tests.support.everyday.tenant import POLL_S, Vm
from tests.support.guests.cloud import Guest, Site
from tests.support.zone.api import wait_for


def back_up(site: Site, vm: Vm) -> int:
    """Back up all disks as the VM's owner, and return the ID of the backup image."""
    pool, before = ET.fromstring(site.call("one.datastorepool.info")), vm.read()
    datastore = pool.findtext("DATASTORE/TEMPLATE[NEBULA_HA_PRUNES='YES']/../ID", "")
    if before.findtext("BACKUPS/BACKUP_CONFIG/BACKUP_VOLATILE") != "YES":
        vm.owner.api.call("one.vm.updateconf", vm.id, "BACKUP_CONFIG=[BACKUP_VOLATILE=YES]", 1)
    state = vm.guest.state
    vm.owner.api.call("one.vm.backup", vm.id, int(datastore), False)
    after = wait_for(vm.read, lambda record: Guest.read(record).state == state, TIMEOUT_S, POLL_S)
    old, new = ({int(one.text) for one in record.findall("BACKUPS/BACKUP_IDS/ID")} for record in (before, after))
    assert new - old, site.read_log(vm.guest)
    return max(new)
