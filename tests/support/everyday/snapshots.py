"""The Snapshot tab of a VM."""

from __future__ import annotations

from tests.support.everyday.tenant import Vm, to_xml

# Each number reaches vda before vdb, so at any instant vda has the number of vdb or the next.
WRITER = """
(for number in $(seq 20000); do
    for disk in vda vdb; do echo $number | dd of=/dev/$disk bs=4k seek=255 conv=sync,notrunc,fsync; done
done) >/dev/null 2>&1 &
until dd if=/dev/vdb bs=4k skip=255 count=1 status=none | grep -qx '[0-9]\\{1,5\\}'; do sleep 1; done
"""


def attach_vdb(vm: Vm, **disk: object) -> None:
    vm.change("PUT", "attach", template=to_xml({"DISK": {"TARGET": "vdb", **disk}}))
    vm.expect("ls /dev/vdb", "/dev/vdb")


def take(vm: Vm) -> int:
    return int(vm.change("POST", "snapshotcreate", name="before the update"))


def revert(vm: Vm, snapshot: int) -> None:
    vm.change("POST", "snapshotrevert", snapshot=snapshot)
