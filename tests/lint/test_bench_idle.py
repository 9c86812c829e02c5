# SPDX-License-Identifier: Apache-2.0
"""Tests of tools/bench_idle.py, with a directory in place of a host's cgroups."""

from types import SimpleNamespace

from tools import bench_idle

# Percent of a core. The slice also has the time of timers whose units have ended.
UNITS = {
    "": 100,
    "payload/user.slice": 30,
    "payload/system.slice": 60,
    "payload/system.slice/ceph.service": 20,
    "payload/system.slice/nebula-probes.service": 16,
    "payload/system.slice/nebula-prometheus.service": 8,
    "payload/system.slice/system-nebula\\x2dstatus.slice": 4,
    "payload/system.slice/system-nebula\\x2dstatus.slice/nebula-status@1.service": 4,
}


def test_our_share_counts_timers_and_templates_once(tmp_path, monkeypatch):
    def spend(seconds):
        for name, percent in UNITS.items():
            (tmp_path / name).mkdir(parents=True, exist_ok=True)
            (tmp_path / name / "cpu.stat").write_text(f"usage_usec {7 + percent * seconds * 10_000}\n")

    spend(0)
    (tmp_path / "cgroup.controllers").touch()
    monkeypatch.setattr(bench_idle, "groups", lambda: SimpleNamespace(folders=lambda host: [tmp_path]))
    monkeypatch.setattr(bench_idle, "time", SimpleNamespace(sleep=spend))
    percent = bench_idle.measure_idle(SimpleNamespace(hosts=[SimpleNamespace(name="one1")]), print)
    assert [percent[key] for key in ("all", "timers", "ours", "programs")] == [100, 12, 40, 32]


def test_status_is_timed_100_times_despite_warnings_of_the_login(monkeypatch):
    script = "echo 'sudo: unable to resolve host' >&2; nebula-ha() { return 1; }; sleep() { :; }; . /dev/stdin"
    monkeypatch.setattr(bench_idle.access, "ssh", lambda *_: ["bash", "-c", script])
    found = bench_idle.time_status(SimpleNamespace(hosts=["one1"]))
    assert found.startswith("100 of 100 calls under 1 s")
    assert found.endswith("exit statuses {'1': 100}")
