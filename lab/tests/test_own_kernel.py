"""Hosts with their own kernel, without booting one. The scenarios own-kernel and rack boot them."""

import os
from dataclasses import replace
from pathlib import Path

import pytest

from lab.hosts import machines, qemu, snapshots, state
from lab.hosts.inventory import read_lab
from lab.hosts.plan import NFS, SHARE, LabError, make_lab

ADDRESSES = {"one1": "10.213.92.11", "node1": "10.213.92.12", "nas": "10.213.92.13"}


def plan(kernel="own", group="nodes"):
    groups = {"node1": [group], "nas": [NFS]}
    return make_lab("labdev", "10.213.92.0/24", ADDRESSES, groups=groups, kernels={"node1": kernel})


def test_lab_host_gets_its_own_kernel_if_so_configured_or_if_it_is_an_nfs_server():
    assert [host.own_kernel for host in plan().hosts] == [False, True, True]


@pytest.mark.parametrize(
    ("kernel", "group", "message"), [("True", "nodes", "shared or own"), ("own", SHARE, "container")]
)
def test_invalid_value_of_lab_kernel_is_refused(kernel, group, message):
    with pytest.raises(LabError, match=message):
        plan(kernel, group)


def test_etc_hosts_maps_the_fqdn_like_debians_installer():
    assert "127.0.1.1 node1.lab.invalid node1\n" in machines.render_hosts_file(plan().host("node1"), {})


@pytest.mark.parametrize(("works", "accelerator"), [(True, "kvm"), (False, "tcg")])
def test_qemu_uses_kvm_if_it_works_and_tcg_otherwise(monkeypatch, works, accelerator):
    monkeypatch.setattr(qemu, "kvm_works", lambda _kernel: works)
    command = qemu.command(plan(), plan().host("nas"))
    assert command[command.index("-accel") + 1].startswith(accelerator)


@pytest.mark.parametrize("kvm", [True, False])
def test_only_emulated_hosts_get_a_slow_clock(tmp_path, monkeypatch, kvm):
    monkeypatch.setattr("lab.hosts.plan.STATE", tmp_path)
    monkeypatch.setattr(qemu, "kvm_works", lambda _kernel: kvm)
    monkeypatch.setattr(qemu, "CPUINFO", tmp_path / "cpuinfo")
    monkeypatch.setattr(qemu.time, "time", lambda: 3000)
    qemu.CPUINFO.write_text("cpu MHz\t\t: 800.000\nbogomips\t: 4000.00\n")
    lab = make_lab("labdev", "10.213.92.0/24", ADDRESSES, kernels=dict.fromkeys(ADDRESSES, "own"), time_dilation="5")
    lab.folder.mkdir()
    lab.key.touch()
    os.utime(lab.key, (0, 0))
    command = " ".join(qemu.command(lab, lab.host("nas")))
    assert ("tsc_early_khz=10000000 " in command) != kvm
    assert ("-rtc base=1970-01-01T06:10:00 " in command) != kvm


@pytest.mark.parametrize(("factor", "message"), [("0", "whole number"), ("2.5", "whole number"), ("5", "container")])
def test_invalid_clock_slowdown_factor_is_refused(factor, message):
    with pytest.raises(LabError, match=message):
        make_lab("labdev", "10.213.92.0/24", ADDRESSES, time_dilation=factor)


@pytest.mark.parametrize(("given", "factor"), [("", 10), ("16", 16)])
def test_environment_variable_sets_the_clock_slowdown_of_the_rack_scenario(monkeypatch, given, factor):
    monkeypatch.setenv("LAB_RACK_DILATION", given)
    assert read_lab(Path(__file__).parents[2] / "molecule/rack/inventory").time_dilation == factor


def test_changing_the_variable_lab_kernel_requires_destroying_the_lab(tmp_path, monkeypatch):
    monkeypatch.setattr("lab.hosts.plan.STATE", tmp_path)
    host = plan().host("node1")
    host.folder.mkdir(parents=True)
    state.save_host(host, ())
    assert state.record(host).host == host
    with pytest.raises(LabError, match="destroy the lab first"):
        state.record(replace(host, own_kernel=False))


def test_snapshot_of_hosts_with_own_kernel_is_refused(tmp_path):
    with pytest.raises(LabError, match="node1, nas"):
        snapshots.take(plan(), tmp_path, "any")
