"""The operator lists and fetches single files of a VM's backup."""

import json
import shlex
import shutil
import tarfile
from pathlib import Path

import pytest

from lab.guest import appliance
from tests.support.backup import guest_disk
from tests.support.everyday.backups import back_up
from tests.support.everyday.storage import create_image
from tests.support.everyday.tenant import Tenant
from tests.support.guests.cloud import IMAGE, RUNNING, Site
from tests.support.new_inventory import Operator

# Each request boots an emulated VM.
pytestmark = pytest.mark.slow
HOST, TIMEOUT_S = "one1", 1800
DISK, ARCHIVE = "root/guest-disk", "root/guest-files.tar"


@pytest.fixture(scope="module")
def disk(site: Site) -> bytes:
    root = site.lab.hosts[0].root
    if not (root / f"{DISK}.qcow2").exists():
        shutil.copytree(appliance.built(), root / "usr/lib/modules", dirs_exist_ok=True)
        steps = [
            "DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends python3-guestfs libguestfs-xfs",
            f"depmod {next(appliance.built().iterdir()).name}",
            f"python3 -c {shlex.quote(Path(guest_disk.__file__).read_text())} /{DISK}",
            f"qemu-img convert -c -f raw -O qcow2 /{DISK} /{DISK}.qcow2",
            f"rm -r /{DISK} /var/tmp/.guestfs-0",
        ]
        site.shell(HOST, " && ".join(steps), TIMEOUT_S)
    return (root / f"{DISK}.qcow2").read_bytes()


@pytest.fixture(scope="module")
def saved(site: Site, disk: bytes, tenant: Tenant, backups: None) -> int:
    """A deleted VM, whose second disk had the file systems."""
    image = create_image(tenant, "files", TYPE="DATABLOCK", PATH=tenant.web.upload("disk.qcow2", disk))
    disks = [{"IMAGE_ID": tenant.find("image", IMAGE)}, {"IMAGE_ID": image}]
    vm = tenant.create("files", DISK=disks)
    vm.wait_for_state(RUNNING)
    back_up(site, vm)
    tenant.api.call("one.vm.action", "terminate-hard", vm.id)
    return vm.id


def test_directory_comes_back_equal_but_for_what_is_named(operator: Operator, saved: int, tmp_path: Path) -> None:
    request = {"restore_vm": saved, "restore_file": "/srv/", "restore_to": str(tmp_path / "srv.tar")}
    with pytest.raises(AssertionError, match=f"{guest_disk.DEDUPLICATED}: its data"):
        operator.run("restore", f"--extra-vars={json.dumps(request)}").must_succeed()
    with tarfile.open(tmp_path / "srv.tar") as tar:
        files = {str(Path("/srv", one.name)): tar.extractfile(one).read() for one in tar if one.isfile()}
    assert len(files.pop("/srv/nebula-missing.txt").splitlines()) == 2
    assert files == guest_disk.FILES


def test_command_fetches_a_directory_and_overwrites_nothing(site: Site, saved: int) -> None:
    command = f"nebula-backup restore-file {saved} /srv/xfs /{ARCHIVE}"
    assert "./table" in site.shell(HOST, f"rm -f /{ARCHIVE}; {command} && tar -tf /{ARCHIVE}", TIMEOUT_S)
    assert "exists" in site.shell(HOST, f"! {command} 2>&1", TIMEOUT_S)


def test_playbook_fetches_an_equal_file(operator: Operator, saved: int, tmp_path: Path) -> None:
    (path, data), target = next(iter(guest_disk.FILES.items())), tmp_path / "fetched"
    request = {"restore_vm": saved, "restore_file": path, "restore_to": str(target)}
    operator.run("restore", f"--extra-vars={json.dumps(request)}").must_succeed()
    assert (target.read_bytes(), target.stat().st_mode & 0o777) == (data, 0o600)


def test_playbook_lists_a_windows_path(operator: Operator, saved: int) -> None:
    request = {"restore_vm": saved, "restore_list": "C:\\report.DOC", "restore_filesystem": "/dev/sdb1"}
    done = operator.run("restore", f"--extra-vars={json.dumps(request)}").must_succeed()
    _mode, _owner, size, *_time, name = [*filter(None, done.debug_lines)][-1].split()
    assert (name, size, list(done.changes)) == ("Report.doc", "300000", [])
