# SPDX-License-Identifier: Apache-2.0
"""Health checks of the VMs' files in the cloud's CephFS."""

from __future__ import annotations

import errno
import os
import random
from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._health.checks import cephfs
from ansible_collections.nebula.ha.plugins.module_utils._system import domain_files
from ansible_collections.nebula.ha.plugins.module_utils._system.mounts import Mount

from tests.support.domain_status import SHARE, write_status

from ..clouds import Case, Scenario, assert_catalog_is_covered, assert_reported, probe_returns
from ..probing import run_probe

DISK, NVRAM = {"vm": 7, "kind": "disk", "target": "vdb"}, {"vm": 8, "kind": "nvram", "target": ""}


def lack_extension(scenario: Scenario) -> None:
    probe_returns("fe1", "cephfs", extended=True, plain_scripts=[])(scenario)
    probe_returns("fe2", "cephfs", extended=False, plain_scripts=["/mkimage"])(scenario)


CASES = {
    "open files": Case(
        probe_returns("node2", "cephfs", needed=[DISK, NVRAM]),
        {"vm_needs_cephfs": [None, None]},
        "healthy",
        ("node2", "healthy", ""),
        ["VM 7 has its disk vdb", "VM 8 has its UEFI variables"],
    ),
    "dead descriptor": Case(
        probe_returns("node2", "cephfs", lost=[7]),
        {"vm_file_lost": ["node2"]},
        "degraded",
        ("node2", "degraded", "VM lost a file"),
        ["onevm resume 7"],
    ),
    "one driver lacks the extension": Case(
        lack_extension, {"volatile_driver_missing": ["fe2"]}, "degraded", ("fe2", "degraded", ""), ["/mkimage on fe2"]
    ),
    "no driver was ever extended": Case(
        probe_returns("fe2", "cephfs", extended=False, plain_scripts=["/mkimage"]),
        {},
        "healthy",
        ("fe2", "healthy", ""),
    ),
}


@pytest.mark.parametrize("case", CASES)
def test_files_in_cephfs_give_the_expected_health_and_problems(case: str) -> None:
    assert_reported(CASES[case])


def test_cases_cover_every_health_problem_code_and_its_suggested_fixes() -> None:
    assert_catalog_is_covered(CASES, cephfs.KINDS)


@pytest.fixture
def host(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setattr(domain_files, "STATUS_DIRECTORY", tmp_path)
    monkeypatch.setattr(cephfs, "UNIT", tmp_path)
    monkeypatch.setattr(cephfs, "DRIVERS", tmp_path)
    monkeypatch.setattr(cephfs, "read_mounts", lambda: {f"{SHARE}/101": Mount("nfs4", "nas:/one")})
    return tmp_path


def test_probe_lists_disks_and_uefi_variables_in_cephfs_only(host: Path) -> None:
    files = {"vdb": "/var/lib/one//datastores/0/7/disk.1", "vdc": f"{SHARE}/101/image", "hda": f"{SHARE}/0/7/disk.3"}
    write_status(host, 7, os.getpid(), "/var/lib/libvirt/qemu/nvram/one-7_VARS.fd", **files)
    write_status(host, 8, os.getpid(), f"{SHARE}/0/8/web_VARS.fd")
    result = run_probe(cephfs.probe_cephfs, path=SHARE)
    assert (result["needed"], result["lost"]) == ([DISK, NVRAM], [])


def test_probe_finds_a_dead_descriptor(host: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    write_status(host, 7, os.getpid(), hda=f"{SHARE}/0/7/disk.3")
    real = os.stat

    def stat(path, **options):
        if path == f"/proc/{os.getpid()}/fd/1":
            raise OSError(errno.ENOTCONN, "Transport endpoint is not connected")
        return real(path, **options)

    monkeypatch.setattr(os, "stat", stat)
    assert cephfs.probe_cephfs({"path": SHARE})["lost"] == [7]


def test_probe_finds_a_script_that_a_package_has_replaced(host: Path) -> None:
    (host / "shared").mkdir()
    (host / "shared/mkimage").write_text("exit 0")
    (host / "shared/delete").write_text(f". ../lib/{cephfs.EXTENSION}")
    assert run_probe(cephfs.probe_cephfs, path=SHARE)["plain_scripts"] == [f"{host}/shared/mkimage"]


def test_truncated_status_file_hides_no_other_vm(host: Path) -> None:
    write_status(host, 7, vdb=f"{SHARE}/0/7/disk.1")
    text = (host / "one-7.xml").read_text()
    for length in random.Random(1).sample(range(len(text)), 50):
        (host / "one-6.xml").write_text(text[:length])
        assert [file.vm for file in domain_files.list_files(SHARE)] == [7]


def test_remedy_for_uefi_variables_keeps_the_other_settings_of_the_vm():
    (step,) = (one.next_step for one in CASES["open files"].evaluate().problems if "updateconf" in one.next_step)
    assert "--append" in step
