"""What only the backups of a large site meet: a staged file above 1 TiB, and snapshot IDs that begin alike."""

import pytest

from tests.support.backup.steps import delete_backup
from tests.support.everyday.backups import restore_in_place, run_schedule
from tests.support.everyday.tenant import POLL_S, Tenant, Vm
from tests.support.guests.cloud import Site
from tests.support.tenants.users import list_ids
from tests.support.zone.api import wait_for

# The lab has no room for a TiB, so the file is sparse. Ceph still deletes each of its possible objects, so it gets
# objects of 1 GiB, which only the administrator may ask for.
WRITE_BEYOND_1_TIB = """
file=/var/lib/one/datastores/0/.large-file
trap 'rm -f $file' EXIT
python3 -c '
import cephfs
with cephfs.LibCephFS(conffile="") as root:
    root.close(root.open("/0/.large-file", "w", 0o600))
    root.setxattr("/0/.large-file", "ceph.file.layout.object_size", b"%d" % 2**30, 0)
'
printf mark | dd of=$file bs=1M seek=1M conv=fsync,notrunc status=none
tail --bytes=4 $file
"""


@pytest.mark.soak
def test_system_datastore_can_stage_a_file_above_1_tib(site: Site) -> None:
    assert site.shell(site.leader().name, WRITE_BEYOND_1_TIB, site.timeout) == "mark"


@pytest.mark.soak
@pytest.mark.usefixtures("backups")
def test_backup_with_an_ambiguous_short_id_restores_and_is_deleted(site: Site, tenant: Tenant, vm: Vm) -> None:
    mark = vm.write_mark()
    run_schedule(site, vm)
    backup = int(vm.read().findtext("BACKUPS/BACKUP_IDS/ID", ""))
    short = tenant.read("image", backup).findtext("SOURCE", "")[:8]
    (snapshot,) = site.lab.folder.glob(f"backup-server/srv/backups/vms/*/snapshots/{short}*")
    # restic matches a prefix against the names of these files.
    twin = snapshot.with_name(short.ljust(64, "0"))
    twin.hardlink_to(snapshot)
    try:
        vm.write_mark()
        restore_in_place(vm, backup)
        assert vm.read_mark() == mark

        target = int(vm.read().findtext("TEMPLATE/DISK/DATASTORE_ID", ""))
        tenant.wait_for_image(int(tenant.api.call("one.image.restore", backup, target, "DISK_ID=0").split()[-1]))

        delete_backup(site, backup)
        assert wait_for(lambda: backup not in list_ids(site, "image").values(), bool, site.timeout, POLL_S)
        assert (snapshot.exists(), twin.exists()) == (False, True)
    finally:
        twin.unlink(missing_ok=True)
