# SPDX-License-Identifier: Apache-2.0
"""Which NICs get a .link file, and what it matches."""

import json

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._system import nic_names
from ansible_collections.nebula.ha.plugins.module_utils._system.nic_names import Nic, plan_pins

MAC = "52:54:00:00:00:01"
UDEV = {
    "ID_NET_NAME_PATH": "enp1s0",
    "ID_PATH": "pci-0000:01:00.0",
    "ID_NET_LINK_FILE": "/usr/lib/systemd/network/99-default.link",
}


@pytest.mark.parametrize(
    ("nics", "match"),
    [
        ([Nic("enp1s0", MAC, UDEV)], f"PermanentMACAddress={MAC}"),
        ([Nic("enp1s0", "", UDEV)], "Path=pci-0000:01:00.0"),
        ([Nic("enp1s0", MAC, UDEV), Nic("eth1", MAC, {})], "Path=pci-0000:01:00.0"),
    ],
)
def test_derived_name_is_pinned_by_what_is_unique(nics, match):
    files, problems = plan_pins(nics)
    assert (list(files), problems) == (["10-pinned-enp1s0.link"], [])
    assert f"[Match]\n{match}\n\n[Link]\nName=enp1s0\n" in files["10-pinned-enp1s0.link"]


@pytest.mark.parametrize("nic", [Nic("eth0", MAC, UDEV), Nic("lan", MAC, UDEV), Nic("enp1s0", MAC, UDEV, True)])
def test_kernel_and_operator_names_are_left_alone(nic):
    assert plan_pins([nic]) == ({}, [])


@pytest.mark.parametrize(
    ("nic", "fix"),
    [
        (Nic("enp1s0", MAC, {**UDEV, "ID_NET_LINK_FILE": "/etc/mtu.link"}), "no NamePolicy in /etc/mtu.link"),
        (Nic("enp1s0", "", {"ID_NET_NAME_PATH": "enp1s0"}), "pin it"),
    ],
)
def test_nic_that_cannot_be_pinned_is_reported(nic, fix):
    files, (problem,) = plan_pins([nic])
    assert not files and fix in problem


def test_port_of_a_bond_has_its_own_address(tmp_path, monkeypatch):
    links = [{"ifname": "bond0", "address": "b"}, {"ifname": "enp1s0", "address": "b", "permaddr": MAC}]
    monkeypatch.setattr(nic_names, "_run", lambda name, *_: json.dumps(links) if name == "ip" else "ID_PATH=pci-1\n")
    (tmp_path / "sys/class/net/enp1s0/device").mkdir(parents=True)
    (tmp_path / "sys/class/net/enp1s0/addr_assign_type").write_text("3\n")
    assert nic_names.read_nics(tmp_path) == []
    (tmp_path / "run/udev/data").mkdir(parents=True)
    assert nic_names.read_nics(tmp_path) == [Nic("enp1s0", MAC, {"ID_PATH": "pci-1"})]
