# SPDX-License-Identifier: Apache-2.0
from __future__ import annotations

from dataclasses import asdict, replace

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._ceph.disks import (
    GIB,
    Cluster,
    Device,
    Plan,
    plan_disks,
    select_wipes,
)
from ansible_collections.nebula.ha.plugins.module_utils._ceph.label import Label
from hypothesis import given, settings
from hypothesis import strategies as st

CLUSTER = Cluster("ours", known={"a", "b", "new"}, new={"new"})
BLANK = Device("/dev/sdb", 10 * GIB)
EXT4 = replace(BLANK, contents="ext4 data")


def osd(uuid: str, fsid: str = "ours", path: str = "/dev/sdb") -> Device:
    return Device(path, 10 * GIB, "ceph_bluestore data", label=Label(uuid, fsid, 0 if fsid else None))


def plan(
    *named: Device, others: tuple[Device, ...] = (), wipe: tuple[str, ...] = (), cluster: Cluster = CLUSTER
) -> Plan:
    labelled = [one for one in (*named, *others) if one.label]
    return plan_disks("one1", {one.path: one for one in named}, labelled, cluster, wipe)


def test_a_blank_disk_gets_an_osd() -> None:
    assert plan(BLANK) == plan(BLANK, wipe=("/dev/sdb",)) == Plan(create=("/dev/sdb",))


def test_an_osd_of_this_cluster_is_never_wiped() -> None:
    assert plan(osd("a"), wipe=("/dev/sdb",)) == Plan(keep=(osd("a"),))


@pytest.mark.parametrize(
    ("device", "problem"),
    [
        (EXT4, "it holds ext4 data"),
        (osd("a", "theirs"), "it holds an OSD of the Ceph cluster theirs"),
        (osd("gone"), "it holds an OSD that was removed"),
        (osd("database of another OSD", ""), "it holds ceph_bluestore data"),
        (osd("a", ""), "it holds ceph_bluestore data"),
    ],
)
def test_disk_with_data_is_erased_only_if_listed_in_the_variable_one_ceph_wipe(device: Device, problem: str) -> None:
    (refusal,) = plan(device, wipe=("/dev/sdc",)).refusals
    assert (refusal.problem, refusal.fix) == (problem, "to erase it, run once with -e one_ceph_wipe=one1:/dev/sdb")
    assert plan(device, wipe=("/dev/sdb",)) == Plan(wipe=("/dev/sdb",), create=("/dev/sdb",))


@pytest.mark.parametrize(
    ("device", "problem"),
    [
        (replace(EXT4, busy=True), "it is in use, and holds ext4 data"),
        (replace(BLANK, busy=True), "it is in use"),
        (replace(BLANK, size=4 * GIB), "it has 4.0 GiB, and Ceph needs 5 GiB"),
        (Device("/dev/sdb", error="it does not exist"), "it does not exist"),
    ],
)
def test_unusable_disk_prevents_all_osd_creation_even_if_it_is_marked_for_wiping(device: Device, problem: str) -> None:
    found = plan(replace(BLANK, path="/dev/sdc"), device, wipe=("/dev/sdb",))
    assert ([one.problem for one in found.refusals], found.wipe, found.create) == ([problem], (), ())


def test_half_created_osd_is_wiped_and_created_again() -> None:
    assert plan(osd("new", "")) == Plan(wipe=("/dev/sdb",), create=("/dev/sdb",))


def test_disk_with_an_osd_is_not_refused_while_the_clusters_osd_list_is_unavailable() -> None:
    assert plan(osd("gone"), cluster=Cluster("ours")) == Plan(keep=(osd("gone"),))
    assert not plan(osd("any", ""), cluster=Cluster("ours")).refusals


def test_two_names_of_one_device_are_refused() -> None:
    (refusal,) = plan_disks("one1", {"/dev/sdb": BLANK, "/dev/disk/by-id/x": BLANK}, [], CLUSTER).refusals
    assert (refusal.name, refusal.problem) == ("/dev/disk/by-id/x", "it is the same device as /dev/sdb")


@pytest.mark.parametrize("device", [BLANK, EXT4])
def test_renamed_osd_device_is_kept_and_nothing_is_written(device: Device) -> None:
    moved = osd("a", path="/dev/sdc")
    found = plan(device, others=(moved,), wipe=("/dev/sdb",))
    assert replace(found, warnings=()) == Plan(keep=(moved,))
    assert "an OSD on /dev/sdc, which one_ceph_disks does not name" in found.warnings[0]
    added = plan(device, replace(BLANK, path="/dev/sdd"), others=(moved,))
    assert ([one.name for one in added.refusals], added.create) == (["/dev/sdb", "/dev/sdd"], ())


def test_the_paths_of_a_multipath_device_are_one_osd() -> None:
    named = osd("a", path="/dev/dm-0")
    assert plan(named, others=(osd("a"), osd("a", path="/dev/sdc"))) == Plan(keep=(named,))


def test_wipe_request_applies_only_to_the_named_host() -> None:
    assert select_wipes("one1", ["one1:/dev/disk/by-path/pci-0:1", "one11:/dev/sdb"]) == ["/dev/disk/by-path/pci-0:1"]


@pytest.mark.parametrize("device", [BLANK, osd("a")])
def test_block_device_facts_round_trip_through_a_dict(device: Device) -> None:
    assert Device.load(asdict(device)) == device


KINDS = st.sampled_from(
    [BLANK, EXT4, osd("a"), osd("b"), osd("a", "theirs"), osd("gone"), osd("new", ""), osd("x", "")]
)


@settings(max_examples=100)
@given(st.lists(st.tuples(KINDS, st.booleans(), st.booleans(), st.booleans()), max_size=4))
def test_only_declared_disks_that_are_blank_or_marked_for_wiping_are_written(
    generated: list[tuple[Device, bool, bool, bool]],
) -> None:
    devices = [replace(kind, path=f"/dev/d{n}", busy=busy) for n, (kind, busy, *_rest) in enumerate(generated)]
    named = {one.path: one for one, (*_rest, is_named, _wipe) in zip(devices, generated, strict=True) if is_named}
    wipe = [one.path for one, (*_rest, desired) in zip(devices, generated, strict=True) if desired]
    found = plan_disks("one1", named, [one for one in devices if one.label], CLUSTER, wipe)
    assert {one.label for one in found.keep} == {one.label for one in devices if CLUSTER.owns(one)}
    for name in {*found.wipe, *found.create}:
        device = named[name]
        assert not (device.busy or CLUSTER.owns(device) or found.refusals)
        assert not device.contents or name in wipe or device.label == Label("new")


def test_another_clusters_osd_on_the_host_blocks_osd_creation() -> None:
    foreign = osd("x", "theirs", "/dev/dm-0")
    (refusal,) = plan(BLANK, others=(foreign,)).refusals
    assert "another Ceph cluster's OSD on /dev/dm-0" in refusal.problem
    assert plan(osd("a"), others=(foreign,)) == Plan(keep=(osd("a"),))


def test_multipath_device_is_wiped_although_its_paths_show_a_foreign_osd() -> None:
    paths = (osd("a", "theirs", "/dev/sdb"), osd("a", "theirs", "/dev/sdc"))
    found = plan(osd("a", "theirs", "/dev/dm-0"), others=paths, wipe=("/dev/dm-0",))
    assert found == Plan(wipe=("/dev/dm-0",), create=("/dev/dm-0",))
