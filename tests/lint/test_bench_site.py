# SPDX-License-Identifier: Apache-2.0
"""Tests of tools/bench_site.py, with programs that only write logs."""

from __future__ import annotations

import pytest

from lab.hosts import plan, state
from lab.hosts.plan import LabError, make_lab
from lab.molecule import earlier
from tools import bench_site

OUTPUT = """
TASK [nebula.ha.common : Install packages] ****
ok: [one1]

TASK [nebula.ha.common : Set the time zone] ****
ok: [one1] => {{"msg": "TASK [quoted]"}}

PLAY RECAP ****
localhost      : ok=2    changed=0    unreachable=0    failed=0    skipped=1    rescued=0    ignored=0
one1           : ok=300  changed={}    unreachable=0    failed=0    skipped=120  rescued=0    ignored=0
"""


class Programs:
    """Replaces Bench.execute: records the steps, and fails those in `failing` once."""

    def __init__(self):
        self.steps, self.failing, self.cpu_seconds = [], set(), 0.0

    def execute(self, bench, step, checkout, *command):
        self.steps.append(f"{step}@{'new' if checkout == state.CHECKOUT else 'old'}")
        if step in self.failing:
            self.failing.remove(step)
            raise LabError(f"{step} failed")
        if step == "create":
            bench.lab.folder.mkdir()
        bench.log(step).write_text(OUTPUT.format(int("--tags=resources" in command)))
        self.cpu_seconds += {"baseline": 80.0, "checkout": 60.0}.get(step, 7.0)
        return {"baseline": 200.0, "checkout": 90.0, "resources": 18.0}.get(step, 1.0)


@pytest.fixture
def programs(tmp_path, monkeypatch):
    programs = Programs()
    lab = make_lab("scale", "10.213.103.0/24", {"one1": "10.213.103.11"})
    monkeypatch.setattr(plan, "STATE", tmp_path)
    monkeypatch.setattr(state, "STATE", tmp_path)
    monkeypatch.setattr(earlier, "checkout", lambda number: tmp_path / earlier.read_formats()[number])
    monkeypatch.setattr(bench_site, "LOGS", tmp_path)
    monkeypatch.setattr(bench_site, "read_cpu_time", lambda: programs.cpu_seconds)
    monkeypatch.setattr(bench_site, "read_lab", lambda inventory: lab)

    def execute(bench, *arguments):
        return programs.execute(bench, *arguments)

    monkeypatch.setattr(bench_site.Bench, "execute", execute)
    return programs


def test_site_benchmark_times_the_baseline_and_the_current_commit_after_the_same_preparation(programs, capsys):
    assert bench_site.main(["scale"]) == 0
    assert " ".join(programs.steps) == (
        "destroy@new secrets@old create@new deployment@old connect@old baseline@old "
        "takeover@new connect@new checkout@new resources@new destroy@new"
    )
    printed = capsys.readouterr().out
    results = "2 tasks, 302 ok and 121 skipped on all hosts"
    assert f"scale: 6f405c2 without changes: 200 s, 80 s of CPU time, {results}\n" in printed
    assert printed.endswith(
        "ratio 0.45, of CPU time 0.75\nscale: a new network with --tags resources: 18 s, 0.20 of a run\n"
    )


@pytest.mark.parametrize(
    ("failing", "resumed_at"),
    [("deployment", "deployment@old"), ("baseline", "connect@old"), ("checkout", "takeover@new")],
)
def test_failed_benchmark_resumes_on_the_existing_lab(programs, capsys, failing, resumed_at):
    programs.failing = {failing}
    with pytest.raises(SystemExit, match="ROUNDS='site scale'"):
        bench_site.main(["scale"])
    programs.steps.clear()
    bench_site.main(["scale", "keep"])
    assert programs.steps[0] == resumed_at
    assert "destroy@new" not in programs.steps
    assert "scale: ratio 0.45, of CPU time 0.75\n" in capsys.readouterr().out


@pytest.mark.parametrize(("output", "error"), [(OUTPUT.format(3), "changed=3"), ("ERROR", "no recap")])
def test_benchmark_rejects_a_playbook_run_that_changed_something_or_has_no_recap(tmp_path, output, error):
    (tmp_path / "log").write_text(output)
    with pytest.raises(LabError, match=error):
        bench_site.parse_timing(tmp_path / "log", 1.0, 1.0)


@pytest.mark.parametrize(("arguments", "error"), [(["twenty"], "no layout twenty"), (["keep"], "select one of")])
def test_benchmark_refuses_invalid_arguments_before_any_step(programs, arguments, error):
    with pytest.raises(SystemExit, match=error):
        bench_site.main(arguments)
    assert programs.steps == []
