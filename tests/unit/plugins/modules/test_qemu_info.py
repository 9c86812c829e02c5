# SPDX-License-Identifier: Apache-2.0
"""The module qemu_info, with the files of libvirt and the kernel in a directory."""

import os

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._system import qemu_processes

MAPS = """55d0c0a00000-55d0c0f00000 r-xp 00300000 fe:00 1234                       /usr/bin/qemu-system-x86_64{qemu}
7f0000000000-7f0040000000 rwxs 00000000 00:01 77                         /memfd:tcg-jit (deleted)
7f1000000000-7f1180000000 rw-s 00000000 00:2b 78                         /dev/hugepages/qemu_back_mem (deleted)
7f2000000000-7f2000200000 r--p 00000000 fe:00 79                         /usr/lib/locale/locale-archive (deleted)
7f3000000000-7f3000200000 r-xp 00020000 fe:00 80                         /usr/lib/x86_64-linux-gnu/librbd.so.1{library}
"""


@pytest.fixture(autouse=True)
def _directories(tmp_path, monkeypatch):
    monkeypatch.setattr(qemu_processes, "STATUS_DIRECTORY", tmp_path)


def test_vms_with_a_replaced_executable_or_library_are_listed(run, tmp_path, monkeypatch):
    monkeypatch.setattr(qemu_processes, "PROCESSES", tmp_path)
    for vm, (qemu, library) in enumerate([("", ""), (" (deleted)", ""), ("", " (deleted)")], 9):
        (tmp_path / f"one-{vm}.xml").write_text(f"<domstatus pid='{vm}'><domain/></domstatus>")
        (tmp_path / str(vm)).mkdir()
        (tmp_path / str(vm) / "maps").write_text(MAPS.format(qemu=qemu, library=library))
    assert run("qemu_info")["outdated"] == [10, 11]


def test_ended_vms_and_foreign_domains_are_skipped(run, tmp_path):
    running = f"<domstatus pid='{os.getpid()}'/>"
    for name, text in {"1": running, "2": "<domstatus pid='-1'/>", "3": "<domst", "off": running}.items():
        (tmp_path / f"one-{name}.xml").write_text(text)
    assert [process.vm for process in qemu_processes.list_processes()] == [1]
    assert not run("qemu_info")["failed"]
