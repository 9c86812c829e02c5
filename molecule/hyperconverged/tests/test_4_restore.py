"""Backups and restores of VMs and of the control plane. Each test continues from the one before."""

import hashlib
import re
import time
import xml.etree.ElementTree as ET
from pathlib import Path

import pytest

from tests.support.backup.steps import (
    ask,
    assert_monitoring_agents_have_their_host_id,
    back_up,
    edited_config,
    kill_when,
    real,
    restore,
    terminate,
)
from tests.support.drift.play import run
from tests.support.guests import qemu, trial
from tests.support.guests.cloud import DISK, RUNNING, Guest, Site
from tests.support.guests.hyperconverged import health, spread, wait_until_healthy
from tests.support.tenants.users import list_ids
from tests.support.zone.api import wait_for

pytestmark = [pytest.mark.soak, real, pytest.mark.usefixtures("backup_server")]
BACKUP = (3, 69)
WITH_SWAP = '''DISK=[IMAGE=records] DISK=[TYPE=swap,SIZE=8] CONTEXT=[NETWORK=YES,SCRIPT="$KEPT"] KEPT="echo $HOME"'''
INCREMENTS = " NEBULA_HA_BACKUP=INCREMENT"


def disk_checksum(site: Site, guest: Guest) -> str:
    """Return the checksum of a VM's first disk, read from the RBD image or file that QEMU uses."""
    script = f"""
    disk=$(virsh dumpxml one-{guest.number} | sed -n "s/.*protocol='rbd' name='\\([^']*\\)'.*/rbd:\\1/p" | head -1)
    qemu-img convert -U -O raw "${{disk:-/var/lib/one/datastores/0/{guest.number}/disk.0}}" /root/disk.raw
    sha256sum </root/disk.raw"""
    checksum = site.shell(guest.node, script).split()[0]
    assert checksum != hashlib.sha256(b"").hexdigest()
    return checksum


def start_on_a_file(site: Site, name: str, image: str) -> Guest:
    """Start a VM whose disk is a qcow2 file on the shared storage."""
    stores = {one.findtext("NAME"): one.findtext("ID") for one in ET.fromstring(site.call("one.datastorepool.info"))}
    store = stores.get("on-files") or site.call("one.datastore.allocate", "NAME=on-files DS_MAD=fs TM_MAD=shared", -1)
    if image not in list_ids(site, "image"):
        site.shell(site.leader().name, f"qemu-img convert -O qcow2 /{DISK} /var/tmp/guest.qcow2")
        persistent = "YES" if image == "persistent" else "NO"
        template = f"NAME={image} TYPE=OS DEV_PREFIX=vd PATH=/var/tmp/guest.qcow2 PERSISTENT={persistent}"
        site.wait_for_image(site.call("one.image.allocate", template, int(store), True))
    return site.instantiate(name, f"DISK=[IMAGE={image}]{INCREMENTS}", node="one2")


@pytest.mark.parametrize("storage", ["ceph", "file", "persistent"])
def test_deleted_vm_is_restored_with_the_same_disk_checksum(site: Site, inventory: Path, storage: str) -> None:
    name = f"deleted-{storage}"
    if storage == "persistent":
        # A persistent image keeps the dirty bitmap from the backup of the VM that used it before.
        earlier = start_on_a_file(site, "earlier", storage)
        back_up(inventory)
        terminate(site, earlier)
    if storage == "ceph":
        guest = site.instantiate(name, WITH_SWAP + INCREMENTS, "one3")
    else:
        guest = start_on_a_file(site, name, storage)
    ask(guest, "record")
    back_up(inventory)
    ask(guest, "record")
    records, checksum = ask(guest, "records"), disk_checksum(site, guest)
    back_up(inventory)
    ask(guest, "record")
    terminate(site, guest)

    planned = restore(inventory, "--check", vm=name).must_succeed()
    assert "Later changes to its disks are lost" in planned.debug_lines[-1]
    assert name not in site.guests()

    restored = restore(inventory, vm=name).must_succeed()
    assert "on hold" not in restored.debug_lines[-1]
    returned = site.running(name)
    assert (returned.address, ask(returned, "records"), disk_checksum(site, returned)) == (
        guest.address,
        records,
        checksum,
    )
    assert ".1  " in site.shell("one1", "nebula-backup list").partition(f"VM {name} ({guest.number}), deleted")[2]
    documents = [site.read("vm", one.number) for one in (guest, returned)]
    before, after = ([one.findtext("TEMPLATE/CONTEXT/SCRIPT"), len(one.findall("TEMPLATE/DISK"))] for one in documents)
    assert before == after
    assert not restore(inventory, vm=guest.number).must_succeed().changes
    assert documents[1].findtext("TEMPLATE/DISK/PERSISTENT") == "YES"
    terminate(site, returned)


def test_the_backups_of_deleted_vms_expire(site: Site, inventory: Path) -> None:
    """Backups are kept for ten seconds here. The next test restores from the pruned repository."""
    guests = spread(site)
    assert ", deleted:" in site.shell("one1", "nebula-backup list")
    with edited_config(site, r's/"keep_days": [0-9]*/"keep_days": 0.000116/'):
        back_up(inventory)
    listed = re.findall(r"^VM (\S+) .*:$", site.shell("one1", "nebula-backup list"), re.MULTILINE)
    # The last three backups of the control plane are kept, and still list the VM that was deleted last.
    assert sorted(listed) == ["deleted-persistent", *(guest.name for guest in guests)]


def test_existing_vm_is_restored_as_a_copy(site: Site, inventory: Path) -> None:
    guest = spread(site)[0]
    back_up(inventory)
    process = qemu.running(site, guest)
    assert "on hold, with new addresses" in restore(inventory, vm=guest.name).must_succeed().debug_lines[-1]
    copy = site.guests()[f"{guest.name}-restored"]
    assert copy.address not in ("", guest.address)
    assert qemu.running(site, guest) == process
    terminate(site, copy)

    def list_restored() -> list[str]:
        return [name for name in list_ids(site, "image") if name.startswith("restored-")]

    # Of the four restored VMs, only one had a persistent disk.
    (kept,) = wait_for(list_restored, lambda found: len(found) <= 1, 240)
    assert not kept.endswith(f"-of-{copy.number}")


def test_a_failed_backup_shows_no_credentials(site: Site, inventory: Path) -> None:
    guest, leader = spread(site)[2], site.leader().name
    site.shell(guest.node, "chmod 0 /etc/nebula-ha/backup/ssh_key")
    try:
        assert run("playbooks/backup.yml", inventory).failures
    finally:
        site.shell(guest.node, "chmod 600 /etc/nebula-ha/backup/ssh_key")
    shown = site.call("one.vm.info", guest.number) + site.shell(leader, f"cat /var/log/one/{guest.number}.log")
    assert set(re.findall(r"RESTIC_PASSWORD=(.{8})", shown)) == {"********"}
    assert f"The backup of VM {guest.name} ({guest.number}) failed" in str(health(inventory)["problems"])


def test_leader_failure_leaves_no_vm_stuck_in_the_backup_state(site: Site, inventory: Path, figures: list[str]) -> None:
    """The leader's host, which also runs a VM, loses power during the backup of a VM on another host."""
    guests, leader = spread(site), site.leader()
    survivor = next(host for host in site.lab.hosts if host != leader)
    site.shell(survivor.name, "systemd-run --unit=requested-backup --remain-after-exit nebula-backup run")
    others = [guest.name for guest in guests if guest.node != leader.name]
    assert wait_for(lambda: any(site.guests()[name].state == BACKUP for name in others), bool, 180)
    trial.off(leader)
    began = time.monotonic()
    try:
        result = "systemctl show --value --property SubState requested-backup"
        assert wait_for(lambda: site.shell(survivor.name, result).strip(), "running".__ne__, 900) == "exited"
        figures.append(f"the interrupted backup was completed {time.monotonic() - began:.0f} s after the leader failed")
        assert [site.running(guest.name).state for guest in guests] == [RUNNING] * len(guests)
    finally:
        site.shell(survivor.name, "systemctl stop requested-backup; systemctl reset-failed")
        trial.heal(site)
    wait_until_healthy(site, inventory)


@pytest.mark.parametrize("database", ["kept", "lost"])
def test_restoring_an_older_database_keeps_vms_running(site: Site, inventory: Path, database: str) -> None:
    """If the current database still exists, the first restore is killed while the front-ends' databases differ."""
    moved, *_others = spread(site)
    deleted = site.call("one.user.allocate", f"deleted-{database}", "a-long-password", "core", [1])
    changed = site.call("one.user.allocate", f"changed-{database}", "a-long-password", "core", [1, 0])
    site.call("one.user.login", f"changed-{database}", "", -1, 1)
    backup = back_up(inventory)
    site.call("one.user.delete", deleted)
    site.call("one.user.passwd", changed, "another-long-password")
    site.call("one.user.delgroup", changed, 0)
    account = site.read("user", changed)
    site.call("one.user.allocate", "later", "a-long-password", "core", [1])
    new = [site.instantiate(f"new-{number}", node=node) for number, node in enumerate(("one2", "one3"))]
    moved = site.move(moved, "one3")
    guests = list(site.guests().values())
    before = {guest: (qemu.running(site, guest), ask(guest, "record")) for guest in (moved, *new)}
    if database == "lost":
        for host in site.lab.hosts:
            site.shell(host.name, "systemctl stop opennebula; mariadb -e 'DROP DATABASE opennebula'", 180)
    else:
        planned = "\n".join(restore(inventory, "--check", control_plane=True).must_succeed().debug_lines)
        assert "Users that are lost: later (" in planned
        assert "later" in list_ids(site, "user")
        loading = f"find /var/lib -maxdepth 2 -name {backup}-files.tar"
        kill_when(
            lambda: any(site.shell(host.name, loading) for host in site.lab.hosts),
            "playbooks/restore.yml",
            inventory,
            f"restore_control_plane=true restore_backup={backup}",
        )

    restore(inventory, control_plane=True, backup=backup).must_succeed()
    site.wait_for_api()
    for host in site.lab.hosts:
        assert "nebula_keep_applied" in site.shell(host.name, "mariadb opennebula -e 'SHOW TRIGGERS'")
    assert list_ids(site, "user").keys() & {"later", f"deleted-{database}"} == {f"deleted-{database}"}
    assert site.read("user", changed).find("LOGIN_TOKEN") is None
    if database == "kept":
        assert site.read("user", deleted).findtext("ENABLED") == "0"
        assert site.read("user", changed).findtext("PASSWORD") == account.findtext("PASSWORD")
        assert site.read("group", 0).find(f"USERS[ID='{changed}']") is None
    assert [(one.number, one.node, one.state) for one in site.guests().values()] == [
        (one.number, one.node, RUNNING) for one in guests
    ]
    assert {"restore_unconfirmed", "ha_paused"} <= set(
        wait_for(lambda: health(inventory)["codes"], lambda codes: "ha_paused" in codes, 60)
    )
    assert not restore(inventory, control_plane=True, backup=backup).must_succeed().changes

    site.wait_until_healthy()
    assert_monitoring_agents_have_their_host_id(site)
    newest = site.instantiate("newest")
    assert newest.number > max(guest.number for guest in guests)
    assert newest.address not in {guest.address for guest in guests}
    assert ask(newest, "record").split()[0] == "1"
    restore(inventory, confirm=True).must_succeed()
    wait_until_healthy(site, inventory)
    for guest, (process, record) in before.items():
        assert qemu.running(site, guest) == process
        assert record.strip() in ask(guest, "records")
    site.move(new[0], "one1")
    for guest in (*new, newest):
        terminate(site, guest)
