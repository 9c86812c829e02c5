"""Running VMs do not depend on CephFS: volatile disks are in RBD, and context CDs survive a crash of ceph-fuse."""

from __future__ import annotations

from pathlib import Path

from tests.support.backup.steps import ask, real
from tests.support.guests import qemu
from tests.support.guests.client import Client
from tests.support.guests.cloud import NETWORK, RUNNING, Guest, Site
from tests.support.guests.hyperconverged import health, wait_until_healthy
from tests.support.zone.api import wait_for

# The test double has no volatile disks.
pytestmark = real
NAME = "volatile"
# The guest writes its records to the first disk.
IN_RBD = (
    "DISK=[TYPE=fs,SIZE=4,FORMAT=raw,DEV_PREFIX=vd] DISK=[TYPE=swap,SIZE=8,DEV_PREFIX=vd] "
    "DISK=[TYPE=FS,SIZE=16,FORMAT=qcow2,FS=ext4,DEV_PREFIX=vd]"
)
# Every volatile disk that an earlier release has created has this type.
IN_A_FILE = "DISK=[TYPE=fs,SIZE=4,FORMAT=raw,DEV_PREFIX=vd,DISK_TYPE=FILE]"
FIND_CLIENT = """
ps -o pid=,comm= --ppid $(systemctl show --value --property=MainPID nebula-cephfs) | awk '$2 == "ceph-fuse" {print $1}'
"""


def list_images(site: Site, guest: Guest) -> list[str]:
    return sorted(name for name in site.shell("one1", "rbd ls one").split() if f"one-sys-{guest.number}-" in name)


def count_working_files(site: Site, guest: Guest) -> int:
    """Return the number of the VM's files in CephFS that its QEMU has open and can access."""
    script = f"""
    for fd in /proc/$(cat /run/libvirt/qemu/one-{guest.number}.pid)/fd/*; do
        case $(readlink $fd) in /var/lib/one/datastores/0/*) if [ -e $fd ]; then stat -L --format=%i $fd; fi ;; esac
    done"""
    return len(set(site.shell(guest.node, script).split()))


def test_vm_with_volatile_disks_survives_a_crash_of_ceph_fuse(
    site: Site, inventory: Path, followers: list[str]
) -> None:
    guest = site.instantiate(NAME, IN_RBD, followers[0])
    process = qemu.running(site, guest)
    assert list_images(site, guest) == [f"one-sys-{guest.number}-{disk}" for disk in range(3)]
    assert count_working_files(site, guest) == 1, "only the context CD is a file"

    with Client(guest.address, 60, 1) as client:

        def writes_continue() -> bool:
            written = len(client.answers)
            return wait_for(lambda: len(client.answers) > written + 2, bool, 120)

        assert writes_continue()
        killed = site.shell(guest.node, FIND_CLIENT).strip()
        site.shell(guest.node, f"kill -s KILL {killed}")
        assert wait_for(lambda: site.shell(guest.node, FIND_CLIENT).strip() not in ("", killed), bool, 60)
        assert writes_continue()
        assert wait_for(lambda: count_working_files(site, guest), bool, 150) == 1, "the context CD is unreadable"
        assert qemu.running(site, guest) == process

        site.call("one.vm.attachnic", guest.number, f"NIC=[NETWORK={NETWORK},MODEL=virtio]")
        site.reaches(guest, RUNNING)
        assert len(site.read("vm", guest.number).findall("TEMPLATE/NIC")) == 2
        site.move(guest, followers[1])
        assert writes_continue()
        assert client.end() == []
    assert len({answer.record.boot for answer in client.answers}) == 1
    wait_until_healthy(site, inventory)


def test_volatile_file_keeps_its_data_and_is_reported(site: Site, inventory: Path, followers: list[str]) -> None:
    """A migration is when oned copies the datastore's attributes to the disk again."""
    guest = site.instantiate(NAME, IN_A_FILE, followers[0])
    ask(guest, "record")
    records = ask(guest, "records")
    site.power_off(site.move(guest, followers[1]))
    site.call("one.vm.action", "resume", guest.number)
    assert ask(site.running(NAME), "records") == records
    assert list_images(site, guest) == []
    report = health(inventory)
    advice = [one["sentence"] for one in report["problems"] if one["code"] == "vm_needs_cephfs"]
    assert f"VM {guest.number} has its disk vda" in " ".join(advice), report["problems"]
