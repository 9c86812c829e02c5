"""Back up a single VM. `nebula-backup run` uses the same drivers, but for all VMs and after the control plane."""

from __future__ import annotations

import re
import xml.etree.ElementTree as ET

from tests.support.backup.measure import TIMEOUT_S
from tests.support.everyday.tenant import POLL_S, Vm
from tests.support.guests.cloud import POWEROFF, Guest, Site
from tests.support.zone.api import wait_for

# oned probes a datastore every 300 s.
PROBED_S = 660


def find_datastore(site: Site) -> int:
    """Return the backup datastore's ID. `site` could not create it, because the server did not know the key yet."""

    def read(tag: str) -> int:
        pool = ET.fromstring(site.call("one.datastorepool.info"))
        return int(pool.findtext(f"DATASTORE/TEMPLATE[NEBULA_HA_PRUNES='YES']/../{tag}", 0))

    if not read("ID"):
        site.shell(site.leader().name, "nebula-backup check", site.timeout)
    assert wait_for(lambda: read("FREE_MB"), bool, PROBED_S, POLL_S), "oned has not probed the backup server"
    return read("ID")


def back_up(site: Site, vm: Vm) -> int:
    """Back up all disks as the VM's owner, and return the ID of the backup image."""
    datastore, before = find_datastore(site), vm.read()
    if before.findtext("BACKUPS/BACKUP_CONFIG/BACKUP_VOLATILE") != "YES":
        vm.owner.api.call("one.vm.updateconf", vm.id, "BACKUP_CONFIG=[BACKUP_VOLATILE=YES]", 1)
    state = vm.guest.state
    vm.owner.api.call("one.vm.backup", vm.id, datastore, False)
    after = wait_for(vm.read, lambda record: Guest.read(record).state == state, TIMEOUT_S, POLL_S)
    old, new = ({int(one.text) for one in record.findall("BACKUPS/BACKUP_IDS/ID")} for record in (before, after))
    assert new - old, site.read_log(vm.guest)
    return max(new)


def run_schedule(site: Site, vm: Vm) -> None:
    """Run a round, which must save this VM. It rightly reports the VMs that other files keep busy."""
    try:
        site.shell(site.leader().name, "nebula-backup run", timeout=1800)
    except AssertionError as error:
        if not re.search(r"exited with 1: (The backup of )?VM ", str(error)) or f"({vm.id})" in str(error):
            raise


def count_read(site: Site, vm: Vm, disk: int) -> int:
    """Return the bytes that the last backup has read from a disk."""
    journal = site.shell(vm.guest.node, "journalctl --identifier=nebula-backup --output=cat")
    return int(re.findall(rf"VM {vm.id}: read (\d+) bytes of disk {disk}", journal)[-1])


def restore_in_place(vm: Vm, image: int) -> str:
    """Restore all disks as the VM's owner, boot, and return the error that the restore has left."""
    vm.act("poweroff-hard", POWEROFF)
    vm.owner.api.call("one.vm.restore", vm.id, image, -1, -1)
    error = vm.wait_for_state(POWEROFF).findtext("USER_TEMPLATE/ERROR", "")
    vm.act("resume")
    return error
