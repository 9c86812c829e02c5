# SPDX-License-Identifier: Apache-2.0
"""Health names the programs that miss their heartbeat, and hosts and services of another version."""

import json
import time

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_failover import relief
from ansible_collections.nebula.ha.plugins.module_utils._health.checks import processes, runtime
from ansible_collections.nebula.ha.plugins.module_utils._runtime import heartbeat

from ..clouds import Scenario, list_problems, probe_returns

CURRENT, EARLIER = "demo.cli-2", "demo.cli-1"


@pytest.fixture
def report(tmp_path, monkeypatch):
    monkeypatch.setattr(heartbeat, "DIRECTORY", tmp_path / "alive")
    monkeypatch.setattr(runtime, "ROOT", str(tmp_path))
    monkeypatch.setattr(processes, "SLICES", ())
    (tmp_path / "v2").mkdir()
    (tmp_path / "v2/entries").write_text(f"{CURRENT}\n")
    (tmp_path / "current").symlink_to("v2")

    def report(unit, seconds, entry=CURRENT, content=None):
        (tmp_path / "alive" / unit).mkdir(parents=True)
        written = heartbeat.Heartbeat(time.monotonic() + seconds, entry).serialize() if content is None else content
        (tmp_path / "alive" / unit / "heartbeat").write_bytes(written)
        return list_problems("processes", processes.probe_processes({}))

    return report


def test_punctual_program_is_no_problem(report):
    assert report("nebula-vm-guard", 600) == []


@pytest.mark.parametrize("content", [b"", b"\xff", b"soon"])
def test_program_that_has_not_written_its_heartbeat_yet_is_no_problem(report, content):
    assert report("nebula-vm-guard", 0, content=content) == []


@pytest.mark.parametrize(("unit", "kills"), [("nebula-vm-guard", True), ("nebula-cephfs", False)])
def test_overdue_program_is_named_and_nobody_is_told_to_kill_ceph_fuse(report, unit, kills):
    (problem,) = report(unit, -2)
    assert (problem["code"], problem["severity"], problem["machine"]) == ("program_hung", "warning", "node1")
    assert (unit in problem["sentence"], "KILL" in problem["next_step"]) == (True, kills)


@pytest.mark.parametrize(("unit", "codes"), [("nebula-vm-guard", ["versions_differ"]), ("nebula-cephfs", [])])
def test_service_with_earlier_code_is_reported_unless_it_must_not_restart(report, unit, codes):
    assert [one["code"] for one in report(unit, 600, EARLIER)] == codes


@pytest.mark.parametrize(("version", "sentences"), [("aa", []), ("bb", ["aa on fe1; bb on fe2"])])
def test_hosts_of_different_versions_are_named_without_failing_an_update(version, sentences):
    scenario = Scenario()
    probe_returns("fe1", "processes", version="aa")(scenario)
    probe_returns("fe2", "processes", version=version)(scenario)
    health = scenario.evaluate().as_dict()
    assert [one["sentence"].partition(": ")[2].rstrip(".") for one in health["problems"]] == sentences
    assert health["healthy"]


@pytest.mark.parametrize(("enabled", "running"), [(True, True), (True, False), (False, False)])
@pytest.mark.parametrize("unit", ["nebula-vm-guard", "nebula-vm-filter-sync"])
def test_program_is_reported_only_if_it_is_enabled_and_stopped(report, tmp_path, monkeypatch, unit, enabled, running):
    monkeypatch.setattr(runtime, "ENABLED", str(tmp_path))
    monkeypatch.setattr(runtime, "INVOCATIONS", str(tmp_path))
    for name, exists in ((f"{unit}.service", enabled), (f"invocation:{unit}.service", running)):
        if exists:
            (tmp_path / name).symlink_to("elsewhere")
    assert [one["code"] for one in report("nebula-probes", 600)] == ["program_down"] * (enabled and not running)


def test_probe_lists_the_stopped_units_that_nothing_will_start(tmp_path, monkeypatch):
    assert runtime.RELIEF_RECORD == relief.RECORD
    states = {
        "opennebula": "ActiveState=failed\nJob=",
        "ceph-osd@1": "ActiveState=inactive\nJob=",
        "opennebula-fireedge": "ActiveState=inactive\nJob=81",
        "nebula-cephfs": "ActiveState=activating\nJob=",
    }
    for unit in (*states, "ceph-osd@2", "keepalived", "e2scrub_reap"):
        wants = tmp_path / ("ceph-osd.target.wants" if "@" in unit else "multi-user.target.wants")
        wants.mkdir(exist_ok=True)
        (wants / f"{unit}.service").symlink_to(tmp_path)
    (tmp_path / "invocation:keepalived.service").symlink_to("4f3a")
    (tmp_path / "record").write_text(json.dumps(vars(relief.Changes(units=["ceph-osd@2.service"]))))
    monkeypatch.setattr(runtime, "ENABLED", str(tmp_path / "multi-user.target.wants"))
    monkeypatch.setattr(runtime, "INVOCATIONS", str(tmp_path))
    monkeypatch.setattr(runtime, "RELIEF_RECORD", tmp_path / "record")
    monkeypatch.setattr(runtime.probes, "output", lambda *words: "\n\n".join(states[one] for one in words[3:]) + "\n")
    assert runtime.read_runtime()["abandoned"] == ["ceph-osd@1", "opennebula"]
