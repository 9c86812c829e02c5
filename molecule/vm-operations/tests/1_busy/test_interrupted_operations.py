"""The leader fails while VMs are in a disk-saveas, a disk snapshot, a NIC attachment or a backup."""

from __future__ import annotations

import contextlib
import json
import time
import xml.etree.ElementTree as ET
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from lab.hosts.cgroups import groups
from lab.hosts.plan import NODE, Host
from tests.support.backup.steps import ask, real
from tests.support.guests import qemu, trial
from tests.support.guests.cloud import ALL, ALL_OWNERS, NETWORK, RUNNING, Guest, Site
from tests.support.guests.hyperconverged import wait_until_healthy
from tests.support.zone.api import wait_for

# The test double has none of these operations.
pytestmark = real
STATES = {"saving": (3, 26), "snapshotting": (3, 57), "attaching": (3, 25), "backing-up": (3, 69)}
# Only one VM boots the guest. The others idle in their firmware, which costs no CPU time.
NO_KERNEL = "OS=[BOOT=disk0]"
IMAGE, DATASTORE, IMAGE_ERROR = "saved", "interrupted", "5"
BACK_S = 240
# Twice the time after which a new leader ends an operation that no driver works on.
OBSERVE_S = 60
RECOVER_DELETE = 3
STATUS = "runuser -u oneadmin -- /usr/local/bin/nebula-vm-failover status --json"
HELD, WRAPPER, HOOK = "/run/lab-held", "/usr/local/bin/rbd", "/var/tmp/one/vnm/bridge/post.d/lab-slow"  # noqa: S108
# Each driver carries out its real command and then waits for up to ten minutes, as for a large disk or a slow hook.
# oneadmin owns the hook's directory, or OpenNebula could not update the node's drivers and would stop monitoring it.
THROTTLE = f"""
install -d -m 777 {HELD}
install -d -o oneadmin $(dirname {HOOK})
cat >{HOOK} <<'END'
#!/bin/sh
touch {HELD}/$$ 2>/dev/null || exit 0
for second in $(seq 0 2 600); do [ -d {HELD} ] || break; sleep 2; done
END
cat >{WRAPPER} <<'END'
#!/bin/sh
case " $* " in *" copy "* | *" snap create "*) /usr/bin/rbd "$@" && exec {HOOK} ;; *) exec /usr/bin/rbd "$@" ;; esac
END
chmod 755 {HOOK} {WRAPPER}
"""


def list_images(site: Site) -> dict[str, ET.Element]:
    return {
        one.findtext("NAME", ""): one for one in ET.fromstring(site.call("one.imagepool.info", ALL_OWNERS, ALL, ALL))
    }


def read_guests(site: Site) -> dict[str, Guest]:
    """Return the test's VMs, or none while the zone has no leader."""
    with contextlib.suppress(AssertionError):
        return {name: guest for name, guest in site.guests().items() if name in STATES}
    return {}


def are_up(status: dict[str, Any]) -> bool:
    """Return whether the HA manager counts all of the test's VMs, and none of them as down."""
    return STATES.keys() <= {vm["name"] for vm in status["vms"] if vm["state"] != "down"}


def describe(site: Site) -> str:
    """Return the VMs, and the HA manager's log from each host that has power."""
    journal = "journalctl --no-pager --lines=40 --unit nebula-vm-failover --unit nebula-backup"
    logs = (site.shell(host.name, journal) for host in site.lab.of(NODE) if groups().running(host))
    return "\n".join((*map(str, read_guests(site).values()), *logs))


@pytest.fixture
def leader(site: Site, inventory: Path) -> Iterator[Host]:
    """The leader's host. Afterwards it has power again, and the test's VMs and image are gone."""
    host = site.leader()
    yield host
    trial.heal(site)
    for node in site.lab.of(NODE):
        site.shell(node.name, f"rm -rf {HELD} {WRAPPER} {HOOK}")
    # If the test failed before the power loss, the operations finish only now.
    settled = wait_for(lambda: read_guests(site), lambda vms: all(one.state == RUNNING for one in vms.values()), 120)
    for guest in settled.values():
        if guest.state == RUNNING:
            site.call("one.vm.action", "terminate-hard", guest.number)
        else:
            site.call("one.vm.recover", guest.number, RECOVER_DELETE)
    assert not wait_for(lambda: STATES.keys() & site.guests().keys(), lambda left: not left, 120), describe(site)
    if IMAGE in (images := list_images(site)):
        site.call("one.image.delete", int(images[IMAGE].findtext("ID", "")), False)
        assert IMAGE not in wait_for(lambda: list_images(site), lambda found: IMAGE not in found, 60)
    wait_until_healthy(site, inventory)


@pytest.fixture
def backups(site: Site, leader: Host) -> Iterator[int]:
    other = next(host.name for host in site.lab.of(NODE) if host != leader)
    settings = (
        f"TYPE=BACKUP_DS DS_MAD=rsync TM_MAD=- RSYNC_HOST={other} RSYNC_USER=oneadmin DATASTORE_CAPACITY_CHECK=NO"
    )
    number = site.call("one.datastore.allocate", "\n".join((f"NAME={DATASTORE}", *settings.split())), -1)
    yield number
    site.call("one.datastore.delete", number)


def test_busy_vms_run_again_after_power_loss_of_the_leaders_host(
    site: Site, leader: Host, backups: int, figures: list[str]
) -> None:
    for name in STATES:
        site.create(name, "" if name == "saving" else NO_KERNEL, leader.name)
    saving, snapshotting, attaching, backing_up = (site.running(name, leader.name) for name in STATES)
    ask(saving, "record")
    records = ask(saving, "records")

    site.shell(leader.name, THROTTLE)
    site.call("one.vm.disksaveas", saving.number, 0, IMAGE, "", -1)
    site.call("one.vm.disksnapshotcreate", snapshotting.number, 0, "interrupted")
    site.call("one.vm.attachnic", attaching.number, f"NIC=[NETWORK={NETWORK},MODEL=virtio]")
    site.call("one.vm.backup", backing_up.number, backups, False)
    held = wait_for(lambda: site.shell(leader.name, f"ls {HELD}").split(), lambda ids: len(ids) >= len(STATES), 180, 2)
    assert {name: guest.state for name, guest in read_guests(site).items()} == STATES, describe(site)
    assert len(held) == len(STATES), describe(site)
    assert site.leader() == leader

    trial.off(leader)
    began, survivor = time.monotonic(), next(host.name for host in site.lab.of(NODE) if host != leader)

    def have_moved(guests: dict[str, Guest]) -> bool:
        return sum(guest.state == RUNNING and guest.node != leader.name for guest in guests.values()) == len(STATES)

    moved = wait_for(lambda: read_guests(site), have_moved, BACK_S)
    assert have_moved(moved), describe(site)
    figures.append(f"four busy VMs run again {time.monotonic() - began:.0f} s after the leader's host lost power")
    assert ask(saving, "records") == records
    assert [len(qemu.processes(site, guest)) for guest in moved.values()] == [1] * len(STATES)
    # An agent reports a new VM a moment after OpenNebula does.
    status = wait_for(lambda: json.loads(site.shell(survivor, STATUS, 120)), are_up, 90)
    assert are_up(status), status

    # Each operation has failed cleanly.
    assert list_images(site)[IMAGE].findtext("STATE") == IMAGE_ERROR
    assert site.read("vm", snapshotting.number).findall("SNAPSHOTS/SNAPSHOT") == []
    assert len(site.read("vm", attaching.number).findall("TEMPLATE/NIC")) == 1
    assert site.read("vm", backing_up.number).findall("BACKUPS/BACKUP_IDS/ID") == []
    # The snapshot that the driver has left in Ceph does not obstruct the next one.
    site.call("one.vm.disksnapshotcreate", snapshotting.number, 0, "repeated")
    site.running(snapshotting.name)
    assert [one.text for one in site.read("vm", snapshotting.number).findall("SNAPSHOTS/SNAPSHOT/NAME")] == ["repeated"]


def test_operation_on_a_working_node_is_failed_once_its_driver_has_ended(site: Site, leader: Host) -> None:
    node = next(host.name for host in site.lab.of(NODE) if host != leader)
    site.create("saving", NO_KERNEL, node)
    guest = site.running("saving", node)
    processes = qemu.processes(site, guest)
    site.shell(node, THROTTLE)
    site.call("one.vm.disksaveas", guest.number, 0, IMAGE, "", -1)
    assert wait_for(lambda: site.shell(node, f"ls {HELD}").split(), bool, 180, 2), describe(site)

    def await_running(timeout_s: int) -> tuple[int, int]:
        guests = wait_for(
            lambda: read_guests(site), lambda vms: RUNNING in [vm.state for vm in vms.values()], timeout_s
        )
        return guests["saving"].state

    site.shell(leader.name, "systemctl kill --kill-whom=main --signal=KILL opennebula")
    assert await_running(OBSERVE_S) == STATES["saving"], describe(site)

    site.shell(node, f"rm -r {HELD}")
    assert await_running(BACK_S) == RUNNING, describe(site)
    assert list_images(site)[IMAGE].findtext("STATE") == IMAGE_ERROR
    assert qemu.processes(site, guest) == processes
