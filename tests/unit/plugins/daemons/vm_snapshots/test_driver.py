# SPDX-License-Identifier: Apache-2.0
"""What the leader refuses, and what it sends to the node."""

from __future__ import annotations

from functools import partial
from pathlib import Path
from xml.etree.ElementTree import fromstring, tostring

import pytest
from ansible_collections.nebula.ha.plugins.daemons.lib.disks.rbd import DiskError
from ansible_collections.nebula.ha.plugins.daemons.vm_snapshots import driver

from .records import CDROM, CLONE, FILE, answer, build_vm, tag

REVERT = {"ACTION": "REVERT", "HYPERVISOR_ID": "nebula_vm_7_0_9"}


def shown(text):
    """Match a message that oned does not cut: it keeps 100 characters, which begin with "SNAPSHOTCREATE: "."""
    return rf"^(?=.{{,84}}$).*{text}"


@pytest.fixture
def perform(monkeypatch):
    def perform(vm, /, **answers):
        sent = []
        monkeypatch.setattr(driver, "ask", partial(answer, {"vm": vm, **answers}))
        monkeypatch.setattr(driver, "run_on", lambda _host, command, _stdin: sent.append(command))
        driver.perform(f"<DATA>{tostring(vm).decode()}</DATA>", ["uuid", "0", "7", "node1"])
        return [f"{Path(command[0]).name} {command[1]}" for command in sent]

    return perform


@pytest.mark.parametrize(
    ("vm", "commands"),
    [
        (build_vm(), ["node create"]),
        (build_vm([CLONE, {**FILE, "TYPE": "swap"}]), ["node create"]),
        (build_vm(snapshot=REVERT), ["node revert", "node boot"]),
        (build_vm([FILE], snapshot={**REVERT, "ACTION": "DELETE"}), ["node delete"]),
        (build_vm([FILE, CDROM]), ["snapshot_create uuid"]),
        (build_vm([FILE, CLONE], snapshot={"ACTION": "DELETE", "HYPERVISOR_ID": "snap-0"}), ["snapshot_delete uuid"]),
    ],
)
def test_only_snapshots_of_ceph_disks_bypass_libvirt(perform, vm, commands):
    assert perform(vm) == commands


@pytest.mark.parametrize(
    ("vm", "message"),
    [
        (build_vm([CLONE, FILE]), "Disk 1 is not in Ceph"),
        (build_vm([{**CLONE, "SHAREABLE": "YES"}]), "Disk 0 is shared"),
        (build_vm(history={"TM_MAD": "ceph"}), "shared system datastore"),
    ],
)
def test_snapshot_that_could_not_be_reverted_is_refused(perform, vm, message):
    with pytest.raises(DiskError, match=shown(message)):
        perform(vm)


@pytest.mark.parametrize(
    ("first", "last", "remedy"),
    [("REVERT", "CREATE", "Delete snapshot 1"), ("DELETE", "REVERT", "Repeat the revert to snapshot 1")],
)
def test_action_that_oned_left_marked_is_not_taken_for_the_requested_one(perform, first, last, remedy):
    vm = build_vm(snapshot={"ACTION": first})
    vm.find("TEMPLATE").append(fromstring(tag("SNAPSHOT", SNAPSHOT_ID=1, ACTIVE="YES", ACTION=last)))
    with pytest.raises(DiskError, match=shown(remedy)):
        perform(vm)


@pytest.mark.parametrize("now", [build_vm(LCM_STATE=3), build_vm(history={"SEQ": 1})])
def test_revert_that_was_given_up_does_not_boot_the_vm(perform, now):
    with pytest.raises(DiskError, match="ended before the VM could boot"):
        perform(build_vm(snapshot=REVERT), vm=now)


@pytest.mark.parametrize("kind", ["USER", "GROUP"])
@pytest.mark.parametrize(
    ("size", "default", "system", "message"),
    [
        (1000, 0, 50, ""),
        (-2, 0, -1, ""),
        (999, -2, 50, "quota SIZE of datastore 100 lacks 1 MiB"),
        (-1, 999, 50, "lacks 1 MiB"),
        (1000, -2, 49, "quota SYSTEM_DISK_SIZE lacks 1 MiB"),
    ],
)
def test_all_snapshots_of_an_account_count_at_full_size(perform, kind, size, default, system, message):
    quotas = {
        "DATASTORE_QUOTA": tag("DATASTORE", ID=100, SIZE=size, SIZE_USED=400),
        "VM_QUOTA": tag("VM", SYSTEM_DISK_SIZE=system, SYSTEM_DISK_SIZE_USED=20),
        f"DEFAULT_{kind}_QUOTAS": f"<DATASTORE_QUOTA>{tag('DATASTORE', ID=100, SIZE=default)}</DATASTORE_QUOTA>",
    }
    owner = {f"{kind[0]}ID": 4}
    vms = [build_vm(**owner), build_vm(ID=8, others=[1], **owner), build_vm(ID=9)]
    answers = {kind.lower(): fromstring(tag(kind, ID=4, **quotas)), "vmpool": vms}
    if message:
        with pytest.raises(DiskError, match=shown(message)):
            perform(vms[0], **answers)
    else:
        assert perform(vms[0], **answers) == ["node create"]


def test_account_whose_later_disks_fill_its_quota_can_only_revert_and_delete(perform):
    user = fromstring(tag("USER", ID=4, DATASTORE_QUOTA=tag("DATASTORE", ID=100, SIZE=1000, SIZE_USED=1000)))
    with pytest.raises(DiskError, match="quota SIZE"):
        perform(build_vm(UID=4), user=user, vmpool=[])
    for action in ("revert", "delete"):
        vm = build_vm(UID=4, snapshot={**REVERT, "ACTION": action.upper()})
        assert perform(vm, user=user, vmpool=[])[0] == f"node {action}"


def test_users_text_reaches_the_node_unchanged(tmp_path, monkeypatch):
    (tmp_path / "ssh").write_text("#!/bin/sh\nexec $2\n")
    (tmp_path / "ssh").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path), prepend=":")
    text = "it's $HOME\nEOT\n`date` \\ ü"
    assert driver.run_on("node1", ["cat"], text) == f"{text}\n"


@pytest.mark.parametrize(("patch", "vm"), [("snapshot_pause", build_vm()), ("disk_switch", build_vm(snapshot=REVERT))])
def test_action_on_ceph_is_refused_without_its_patch(perform, monkeypatch, patch, vm):
    monkeypatch.setattr(driver, "is_switched_off", lambda name: name == patch)
    with pytest.raises(DiskError, match=shown(patch)):
        perform(vm)
    assert perform(build_vm(snapshot={**REVERT, "ACTION": "DELETE"})) == ["node delete"]
    assert perform(build_vm([FILE])) == ["snapshot_create uuid"]
