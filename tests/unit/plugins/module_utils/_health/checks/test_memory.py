# SPDX-License-Identifier: Apache-2.0
"""Health reports a shortage of memory, and the kernel's kills."""

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._health.checks import memory

from ..clouds import list_problems

SIZES = "total-vm:9000kB, anon-rss:8000kB, file-rss:0kB, shmem-rss:0kB, UID:9869 pgtables:64kB oom_score_adj:0"


@pytest.fixture
def report(monkeypatch, tmp_path):
    def report(total=262144, available=100000, huge=0, stalled=None, journal=""):
        sizes = {"MemTotal": total, "MemAvailable": available, "Hugetlb": huge}
        (tmp_path / "meminfo").write_text("".join(f"{name}:   {size * 1024} kB\n" for name, size in sizes.items()))
        (tmp_path / "vmstat").write_text(f"pgfault 7\noom_kill {len(journal.splitlines())}\n")
        if stalled is not None:
            (tmp_path / "pressure").mkdir()
            line = "{} avg10=90.00 avg60=50.00 avg300={:.2f} total=1\n"
            (tmp_path / "pressure/memory").write_text(line.format("some", 40) + line.format("full", stalled))
        monkeypatch.setattr(memory, "PROC", tmp_path)
        monkeypatch.setattr(memory.probes, "output", lambda *_command: journal)
        return {one["code"]: one["sentence"] for one in list_problems("memory", memory.probe_memory({}))}

    return report


@pytest.mark.parametrize(
    ("values", "low"),
    [
        ({"available": 2048}, False),
        ({"available": 2047}, True),
        ({"total": 2000, "available": 100}, False),
        ({"total": 2000, "available": 99}, True),
        ({"huge": 250000, "available": 1000}, False),
        ({"stalled": 9}, False),
        ({"stalled": 10}, True),
    ],
)
def test_low_memory_is_judged_by_the_size_of_the_host(report, values, low):
    assert list(report(**values)) == ["memory_low"] * low


def test_kill_is_reported_with_the_name_of_the_process(report):
    assert "killed restic." in report(journal=f"Out of memory: Killed process 71 (restic) {SIZES}\n")["memory_kills"]


def test_sandbox_that_reaches_its_own_limit_is_no_shortage(report):
    assert not report(journal=f"Memory cgroup out of memory: Killed process 71 (qemu-img) {SIZES}\n")
