"""A VM's tab Storage, and the page Images."""

import pytest

from tests.support.everyday import storage
from tests.support.everyday.storage import attached, create_image, describe_image, read_image
from tests.support.everyday.tenant import POLL_S, RefusedError, Tenant, Vm, to_xml
from tests.support.guests.cloud import POWEROFF, Site
from tests.support.tenants.users import list_ids
from tests.support.zone.api import wait_for

# The form's fields, and a command with its output on the new disk. Bytes 1080 and 4086 begin the formats' signatures.
EMPTY_DISKS = {
    "raw": ({"TYPE": "fs", "FORMAT": "raw"}, "blockdev --getsize64", str(8 << 20)),
    "ext4": ({"TYPE": "fs", "FORMAT": "qcow2", "FS": "ext4"}, "xxd -p -s 1080 -l 2", "53ef"),
    "swap": ({"TYPE": "swap", "FORMAT": "raw"}, "xxd -p -s 4086 -l 10", b"SWAPSPACE2".hex()),
}


@pytest.mark.parametrize("kind", EMPTY_DISKS)
def test_new_empty_disk_is_usable(vm: Vm, kind: str) -> None:
    fields, command, output = EMPTY_DISKS[kind]
    with attached(vm, {"SIZE": 8, **fields}) as device:
        assert vm.run(f"{command} /dev/{device}") == output
        vm.write_mark(device)


def test_enlarged_disk_keeps_its_data(vm: Vm) -> None:
    mark = vm.write_mark()
    vm.change("PUT", "diskresize", disk=0, size=16)
    vm.expect("blockdev --getsize64 /dev/vda", str(16 << 20))
    assert vm.read_mark() == mark


def test_clone_of_a_saved_disk_has_its_data(tenant: Tenant, vm: Vm) -> None:
    mark = vm.write_mark()
    saved = int(vm.change("PUT", "disksaveas", disk=0, name="saved disk", snapshot=-1))
    assert tenant.wait_for_image(saved).findtext("UNAME") == tenant.name
    clone = tenant.send("POST", f"image/clone/{saved}", name="copy", datastore=tenant.find("datastore", "default"))
    assert read_image(vm, int(clone)) == mark


def test_disk_snapshot_is_saved_renamed_reverted_and_deleted(tenant: Tenant, vm: Vm) -> None:
    mark = vm.write_mark()
    vm.change("POST", "disksnapshotcreate", disk=0, name="first")
    vm.write_mark()
    vm.change("POST", "disksnapshotcreate", disk=0, name="second")
    assert read_image(vm, int(vm.change("PUT", "disksaveas", disk=0, name="saved snapshot", snapshot=0))) == mark
    vm.send("PUT", "disksnapshotrename", disk=0, snapshot=0, name="before the update")
    vm.act("poweroff-hard", POWEROFF)
    vm.change("PUT", "disksnapshotrevert", POWEROFF, disk=0, snapshot=0)
    tenant.send("DELETE", f"vm/disksnapshotdelete/{vm.id}?disk=0&snapshot=1")
    left = [name.text for name in vm.wait_for_state(POWEROFF).iterfind("SNAPSHOTS/SNAPSHOT/NAME")]
    vm.act("resume")
    assert (vm.read_mark(), left) == (mark, ["before the update"])


def test_uploaded_iso_is_readable_in_the_guest(tenant: Tenant, vm: Vm, site: Site) -> None:
    image = create_image(tenant, "setup", TYPE="CDROM", PATH=tenant.web.upload("setup (1).iso", storage.make_iso(site)))
    with attached(vm, describe_image(tenant, image)) as device:
        vm.expect(storage.on_cd(device, "cat text"), storage.ISO_TEXT)


def test_persistent_image_keeps_its_snapshots(tenant: Tenant, vm: Vm) -> None:
    image = create_image(tenant, "data", TYPE="DATABLOCK", SIZE=4)
    tenant.send("PUT", f"image/persistent/{image}", persistent=True)
    marks = []
    with attached(vm, describe_image(tenant, image)) as device:
        for name in ("first", "second", "third"):
            marks.append(vm.write_mark(device))
            vm.change("POST", "disksnapshotcreate", disk=storage.find_last_disk(vm), name=name)

    def change(method: str, command: str, snapshot: int) -> int:
        """Return the number of remaining snapshots."""
        tenant.wait_for_image(image)
        tenant.send(method, f"image/{command}/{image}", snapshot=snapshot)
        return len(tenant.wait_for_image(image).findall("SNAPSHOTS/SNAPSHOT"))

    assert (change("PUT", "snapshotrevert", 1), read_image(vm, image)) == (3, marks[1])
    assert change("DELETE", "snapshotdelete", 2) == 2
    assert (change("PUT", "snapshotflatten", 0), read_image(vm, image)) == (0, marks[0])


def test_image_is_edited_handed_over_and_deleted(tenant: Tenant, group_admin: Tenant) -> None:
    image = create_image(tenant, "spare", TYPE="DATABLOCK", SIZE=1, PERSISTENT="YES")
    edits: list[tuple[str, dict[str, object], str, str | None]] = [
        ("rename", {"name": "old data"}, "NAME", "old data"),
        ("update", {"template": to_xml({"NOTE": "mine"}), "replace": 1}, "TEMPLATE/NOTE", "mine"),
        ("persistent", {"persistent": False}, "PERSISTENT", "0"),
        ("chmod", {"groupUse": 1}, "PERMISSIONS/GROUP_U", "1"),
        ("enable", {"enable": False}, "STATE", "3"),
        ("enable", {"enable": True}, "STATE", "1"),
        ("lock", {}, "LOCK/OWNER", str(tenant.id)),
        ("unlock", {}, "LOCK", None),
    ]
    for command, body, path, value in edits:
        tenant.send("PUT", f"image/{command}/{image}", **body)
        assert tenant.read("image", image).findtext(path) == value, command
    group_admin.send("PUT", f"image/chown/{image}", user=group_admin.id)
    with pytest.raises(RefusedError, match="Not authorized"):
        tenant.send("DELETE", f"image/delete/{image}")
    group_admin.send("DELETE", f"image/delete/{image}")
    assert wait_for(lambda: image not in list_ids(tenant.api, "image").values(), bool, tenant.api.timeout, POLL_S)
