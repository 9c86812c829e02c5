"""An unsuitable lab server or an invalid inventory gives a one-line error, and nothing is created."""

from __future__ import annotations

import json
import os
import shutil
from collections import namedtuple
from dataclasses import replace
from pathlib import Path

import pytest

from lab.hosts import checks, image, machines, network, state
from lab.hosts.__main__ import get_created_host, main
from lab.hosts.inventory import read_lab
from lab.hosts.plan import Lab, LabError, make_lab

Usage = namedtuple("Usage", "total used free")


@pytest.fixture
def lab(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Lab:
    """Build a lab with its state in a temporary directory, on a mocked server that meets all requirements."""
    for module in (checks, state):
        monkeypatch.setattr(module, "STATE", tmp_path / "state")
    for module in (checks, image):
        monkeypatch.setattr(module, "CACHE", tmp_path / "cache")
    monkeypatch.setattr("lab.hosts.plan.STATE", tmp_path / "state")
    monkeypatch.setattr(os, "geteuid", lambda: 0)
    monkeypatch.setattr(shutil, "which", lambda tool: f"/usr/bin/{tool}")
    monkeypatch.setattr(checks, "filesystems", lambda: {"overlay"})
    monkeypatch.setattr(network, "check_subnet", lambda lab, others: None)
    monkeypatch.setattr(network, "check_kernel", lambda lab: None)
    monkeypatch.setattr(checks, "memory_available", lambda meminfo: 8192)
    monkeypatch.setattr(shutil, "disk_usage", lambda path: Usage(0, 0, 100 * 1024**3))
    addresses = {"one1": "10.213.92.11", "lb1": "10.213.92.21"}
    return make_lab("lab", "10.213.92.0/24", addresses, groups={"one1": ["all", "frontends", "one_web_hosts"]})


def refusal(lab: Lab) -> str:
    with pytest.raises(LabError) as caught:
        checks.check_machine(lab)
    assert "\n" not in str(caught.value)
    return str(caught.value)


def test_suitable_server_passes_the_labs_requirement_checks(lab: Lab) -> None:
    checks.check_machine(lab)


def test_lab_refuses_to_run_as_a_non_root_user(lab: Lab, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(os, "geteuid", lambda: 1000)
    assert "run it as root" in refusal(lab)


def test_missing_tool_error_names_its_package(lab: Lab, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(shutil, "which", lambda tool: None if tool == "nft" else "/bin/x")
    assert "apt-get install nftables" in refusal(lab)


def test_kernel_without_overlayfs_is_refused(lab: Lab, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(checks, "filesystems", lambda: {"ext4"})
    monkeypatch.setattr(checks, "succeeds", lambda command: False)
    assert "no overlayfs" in refusal(lab)


def test_missing_device_error_names_its_kernel_module(lab: Lab, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(checks, "DEVICES", {"/dev/none": "none"})
    monkeypatch.setattr(checks, "succeeds", lambda command: False)
    assert "no /dev/none, which the hosts need: use a kernel with the module none" in refusal(lab)


def test_lab_refuses_a_server_with_too_little_disk_space(
    lab: Lab, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(shutil, "disk_usage", lambda path: Usage(0, 0, 2 * 1024**3))
    assert "needs 2.5 GiB" in refusal(lab)  # a front-end, a small host and the base image
    assert "2.0 GiB are free" in refusal(lab)
    (tmp_path / "cache/base-bookworm-1/root").mkdir(parents=True)
    checks.check_machine(lab)
    newer = replace(lab, hosts=tuple(replace(host, debian="13") for host in lab.hosts))
    assert "needs 2.5 GiB" in refusal(newer)  # Debian 13 needs its own base image


def test_lab_refuses_a_server_with_too_little_memory(lab: Lab, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(checks, "memory_available", lambda meminfo: 649)
    assert "needs 650 MiB of memory and 649 MiB are free" in refusal(lab)


def test_available_memory_is_read_from_memavailable() -> None:
    assert checks.memory_available("MemTotal: 4096000 kB\nMemFree: 1024 kB\nMemAvailable:    2048000 kB\n") == 2000


def test_kernel_without_nat_is_refused(lab: Lab, monkeypatch: pytest.MonkeyPatch) -> None:
    def no_nat(lab: Lab) -> None:
        raise LabError("The kernel rejects the NAT rule.")

    monkeypatch.setattr(network, "check_kernel", no_nat)
    assert "NAT rule" in refusal(lab)


def test_changing_the_subnet_of_an_existing_lab_is_refused(lab: Lab, tmp_path: Path) -> None:
    folder = tmp_path / "state/lab"
    folder.mkdir(parents=True)
    (folder / "lab.json").write_text(json.dumps({"subnet": "10.213.99.0/24", "checkout": str(state.CHECKOUT)}))
    assert "uses 10.213.99.0/24" in refusal(lab)


def test_lab_of_another_existing_checkout_is_refused(lab: Lab, tmp_path: Path) -> None:
    folder = tmp_path / "state/lab"
    folder.mkdir(parents=True)
    (folder / "lab.json").write_text(json.dumps({"subnet": "10.213.92.0/24", "checkout": str(tmp_path)}))
    with pytest.raises(LabError, match=f"belongs to the checkout {tmp_path}"):
        state.belongs_here("lab")
    (folder / "lab.json").write_text(json.dumps({"subnet": "10.213.92.0/24", "checkout": "/gone/away"}))
    state.belongs_here("lab")  # any checkout may take over the lab of a deleted checkout


@pytest.mark.parametrize("runs", [True, False])
def test_lab_of_another_checkout_can_be_destroyed_only_if_no_host_runs(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, runs: bool
) -> None:
    inventory = write_inventory(tmp_path / "inventory", "lab_name: lab\nlab_subnet: 10.213.92.0/24\n", HOSTS)
    monkeypatch.setattr(state, "STATE", tmp_path / "state")
    monkeypatch.setattr(checks, "check_root", lambda: None)
    monkeypatch.setattr(machines, "is_any_running", lambda name: runs)
    destroyed: list[str] = []
    monkeypatch.setattr(machines, "destroy", destroyed.append)
    folder = tmp_path / "state/lab"
    folder.mkdir(parents=True)
    (folder / "lab.json").write_text(json.dumps({"subnet": "10.213.92.0/24", "checkout": str(tmp_path)}))
    destroy = ["destroy", "--inventory", str(inventory)]
    with pytest.raises(LabError, match="belongs to the checkout"):
        main(destroy)
    if runs:
        with pytest.raises(LabError, match="belongs to the checkout"):
            main([*destroy, "--abandoned"])
    else:
        main([*destroy, "--abandoned"])
    assert destroyed == ([] if runs else ["lab"])


def write_inventory(folder: Path, variables: str, hosts: str) -> Path:
    (folder / "group_vars/all").mkdir(parents=True)
    (folder / "group_vars/all/lab.yml").write_text(variables)
    (folder / "hosts.yml").write_text(hosts)
    return folder


HOSTS = """\
frontends:
  hosts:
    one1: {ansible_host: "{{ lab_subnet | replace('0/24', '11') }}"}
    here: {ansible_connection: local}
"""
VARIABLES = """\
lab_name: labtest
lab_subnet: "{{ lookup('ansible.builtin.env', 'LAB_SUBNET', default='10.213.92.0/24') }}"
"""


def test_inventory_templates_are_evaluated(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("ONE_SOURCE", raising=False)
    monkeypatch.setenv("LAB_SUBNET", "10.213.93.0/24")
    lab = read_lab(write_inventory(tmp_path, VARIABLES, HOSTS))
    assert [(host.name, str(host.address)) for host in lab.hosts] == [("one1", "10.213.93.11")]
    assert str(lab.subnet) == "10.213.93.0/24"
    assert not lab.source


def test_package_source_from_the_environment_overrides_the_inventory(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    inventory = write_inventory(tmp_path, VARIABLES + "lab_source: standin\n", HOSTS)
    monkeypatch.delenv("ONE_SOURCE", raising=False)
    assert read_lab(inventory).source == "standin"
    monkeypatch.setenv("ONE_SOURCE", "upstream")
    assert read_lab(inventory).source == "upstream"


def test_debian_release_is_set_per_host_or_by_environment(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("LAB_DEBIAN", raising=False)
    monkeypatch.setattr(state, "STATE", tmp_path / "state")
    hosts = "all: {hosts: {old1: {ansible_host: 10.213.92.11}, new1: {ansible_host: 10.213.92.12, lab_debian: 13}}}"

    def found(inventory: Path) -> dict[str, str]:
        return {host.name: host.debian for host in read_lab(inventory).hosts}

    inventory = write_inventory(tmp_path / "each", VARIABLES, hosts)
    assert found(inventory) == {"old1": "12", "new1": "13"}
    monkeypatch.setenv("LAB_DEBIAN", "13")
    assert found(inventory) == {"old1": "13", "new1": "13"}
    monkeypatch.setenv("LAB_DEBIAN", "trixie")
    with pytest.raises(LabError, match="lab_debian of old1 is 'trixie': the lab supports Debian 12 and 13"):
        read_lab(inventory)


def test_existing_host_keeps_its_debian_release(lab: Lab, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Users set LAB_DEBIAN for `create`, and rarely for later commands."""
    monkeypatch.delenv("LAB_DEBIAN", raising=False)
    inventory = write_inventory(tmp_path, "lab_name: lab\nlab_subnet: 10.213.92.0/24\n", HOSTS)
    new = replace(lab.host("one1"), debian="13")
    new.folder.mkdir(parents=True)
    state.save_host(new, ())
    assert get_created_host(read_lab(inventory), "one1") == new
    monkeypatch.setenv("LAB_DEBIAN", "12")
    with pytest.raises(LabError, match="one1 was created with Debian 13, not 12: destroy the lab first"):
        get_created_host(read_lab(inventory), "one1")


def test_missing_inventory_variable_is_reported_by_name(tmp_path: Path) -> None:
    with pytest.raises(LabError, match="lab_subnet of host one1 is not set"):
        read_lab(write_inventory(tmp_path, "lab_name: labtest\n", "all: {hosts: {one1: {ansible_host: 10.213.92.11}}}"))


def test_missing_inventory_is_reported(tmp_path: Path) -> None:
    with pytest.raises(LabError, match="There is no inventory"):
        read_lab(tmp_path / "nowhere")


CLOUD = {"frontends": 3, "one_web_hosts": 3, "balancers": 2, "caches": 2, "nodes": 2, "share_servers": 3}


@pytest.mark.parametrize(("folder", "others"), [("inventories/lab", 0), ("molecule/inventory", 2)])
def test_lab_inventories_contain_a_complete_cloud(folder: str, others: int) -> None:
    lab = read_lab(state.CHECKOUT / folder)
    assert {group: len(lab.of(group)) for group in CLOUD} == CLOUD
    assert len(lab.hosts) == 12 + others
    assert not [host.name for host in lab.of("spares") if host.groups & CLOUD.keys()]


def test_hosts_keep_the_order_of_the_inventory_file(tmp_path: Path) -> None:
    """The first front-end keeps the first rank, even if its group is a child of another."""
    hosts = "b: {hosts: {b1: {ansible_host: 10.213.92.12}, a1: {ansible_host: 10.213.92.11}}}\n"
    hosts += "c: {children: {b: {}}}\na: {hosts: {c1: {ansible_host: 10.213.92.13}}}\n"
    lab = read_lab(write_inventory(tmp_path, VARIABLES, hosts))
    assert [host.name for host in lab.hosts] == ["b1", "a1", "c1"]
    assert [host.name for host in lab.of("c")] == ["b1", "a1"]


def test_lab_host_is_not_contacted_if_missing_or_created_with_another_address(lab: Lab) -> None:
    """Packets for a host that does not exist, or was created at another address, would leave the lab server."""
    host = lab.host("one1")
    with pytest.raises(LabError, match="one1 has not been created: run create"):
        get_created_host(lab, "one1")
    host.folder.mkdir(parents=True)
    state.write(host.folder / "host.json", {"address": str(host.address), "layers": []})
    assert get_created_host(lab, "one1") == host
    state.write(host.folder / "host.json", {"address": "10.213.93.11", "layers": []})
    with pytest.raises(LabError, match=r"created at 10\.213\.93\.11"):
        get_created_host(lab, "one1")
