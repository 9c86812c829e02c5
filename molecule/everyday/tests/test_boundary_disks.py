"""The drivers treat a disk in its recorded format, whatever its guest has written."""

import base64
from collections.abc import Iterator

import pytest

from tests.support.everyday.storage import attached, create_image, describe_image, find_last_disk
from tests.support.everyday.tenant import Tenant, Vm, to_xml
from tests.support.guests.cloud import POWEROFF, RUNNING, Site
from tests.support.tenants.users import list_ids

MARKER, TEXT, MIB = "/var/lib/one/datastores/format-marker", "marker of another user", 1 << 20
STORES = {"raw-files": "raw", "qcow2-files": "qcow2"}


@pytest.fixture(scope="module", autouse=True)
def stores(site: Site) -> Iterator[None]:
    """Image datastores of files, which convert to their format. They are deleted after the tenant."""
    numbers = []
    for name, driver in STORES.items():
        template = to_xml({"NAME": name, "DS_MAD": "fs", "TM_MAD": "shared", "DRIVER": driver})
        numbers.append(list_ids(site, "datastore").get(name) or site.call("one.datastore.allocate", template, -1))
        site.call("one.datastore.chmod", numbers[-1], *[-1] * 6, 1, -1, -1)
    for number in numbers:
        site.wait("datastore", number, lambda found: found.findtext("FREE_MB") != "0")
    yield
    for number in numbers:
        site.call("one.datastore.delete", number)


@pytest.fixture(scope="module")
def overlay(site: Site, vm: Vm) -> Iterator[int]:
    """A raw image of 1 MiB, into which a guest has written a qcow2 overlay of a file that only oneadmin can read."""
    script = f"""
        echo {TEXT} | install -m 600 -o oneadmin /dev/stdin {MARKER}; truncate -s 1M {MARKER}
        file=$(mktemp); qemu-img create -qf qcow2 -F raw -b {MARKER} $file; gzip <$file | base64 -w 0; rm $file
    """
    packed = site.shell(site.leader().name, script)
    image = create_image(vm.owner, "overlay", "raw-files", TYPE="DATABLOCK", SIZE=1, PERSISTENT="YES")
    with attached(vm, describe_image(vm.owner, image)) as device:
        vm.run(f"echo {packed} | base64 -d | gunzip | dd of=/dev/{device} conv=fsync")
    vm.owner.wait_for_image(image)
    vm.owner.send("PUT", f"image/persistent/{image}", persistent=False)
    yield image
    site.shell(site.leader().name, f"rm {MARKER}")


def read_start(vm: Vm, device: str) -> bytes:
    return base64.b64decode(vm.run(f"head -c 4 /dev/{device} | base64"))


@pytest.mark.parametrize("store", STORES)
def test_copy_of_a_raw_image_has_only_its_own_data(tenant: Tenant, vm: Vm, overlay: int, store: str) -> None:
    copy = tenant.send("POST", f"image/clone/{overlay}", name=store, datastore=tenant.find("datastore", store))
    with attached(vm, describe_image(tenant, int(copy))) as device:
        assert read_start(vm, device) == b"QFI\xfb"


def test_raw_disk_grows_when_it_is_attached_and_while_its_vm_is_off(tenant: Tenant, vm: Vm, overlay: int) -> None:
    with attached(vm, describe_image(tenant, overlay) | {"SIZE": 2}) as device:
        assert vm.run(f"blockdev --getsize64 /dev/{device}") == str(2 * MIB)
        vm.act("poweroff-hard", POWEROFF)
        vm.change("PUT", "diskresize", POWEROFF, disk=find_last_disk(vm), size=4)
        vm.act("resume")
        assert (vm.run(f"blockdev --getsize64 /dev/{device}"), read_start(vm, device)) == (str(4 * MIB), b"QFI\xfb")


def test_qcow2_chain_is_resized_merged_migrated_and_saved(site: Site, tenant: Tenant, vm: Vm) -> None:
    image = create_image(tenant, "chain", "qcow2-files", TYPE="DATABLOCK", SIZE=2)
    with attached(vm, describe_image(tenant, image) | {"SIZE": 3}) as device:
        disk = find_last_disk(vm)
        for name in ("first", "second"):
            mark = vm.write_mark(device)
            vm.change("POST", "disksnapshotcreate", disk=disk, name=name)
        site.move(vm.guest, next(node for node in site.hosts() if node != vm.guest.node))
        vm.act("poweroff-hard", POWEROFF)
        tenant.send("DELETE", f"vm/disksnapshotdelete/{vm.id}?disk={disk}&snapshot=0")
        assert len(vm.wait_for_state(POWEROFF).findall("SNAPSHOTS/SNAPSHOT")) == 1
        saved = int(vm.change("PUT", "disksaveas", POWEROFF, disk=disk, name="saved", snapshot=-1))
        vm.act("resume", RUNNING)
        assert (vm.run(f"blockdev --getsize64 /dev/{device}"), vm.read_mark(device)) == (str(3 * MIB), mark)
    with attached(vm, describe_image(tenant, saved)) as device:
        assert vm.read_mark(device) == mark
