# SPDX-License-Identifier: Apache-2.0
"""Tests of the scripts in tools/."""

from __future__ import annotations

import hashlib
import os
import subprocess
import sys
import tarfile
import zipfile
from itertools import accumulate
from pathlib import Path
from typing import Any

import pytest

from tools import bench, build, fetch_collections, role_docs, test


@pytest.mark.parametrize(
    ("text", "ok", "passed", "failed"),
    [
        ("...\n12 passed in 0.31s\n", True, 12, 0),
        ("=== \x1b[31m1 failed\x1b[0m, \x1b[32m3 passed\x1b[0m, 2 skipped in 65.20s (0:01:05) ===", False, 3, 1),
        ("  │ 4 passed in 1.0s\n  │ 5 passed, 1 warning in 2.00s\n", True, 9, 0),
        ("2 passed, 1 error in 3s", False, 2, 1),
        ("Success: no issues found", True, 1, 0),
        ("it broke", False, 0, 1),
        ("12 passed in 0.31s\nthen the step broke", False, 12, 1),
    ],
)
def test_passed_and_failed_tests_are_counted_from_output(text: str, ok: bool, passed: int, failed: int) -> None:
    assert test.counted(text, ok) == test.Outcome(passed, failed)


def test_error_lines_are_extracted_from_output() -> None:
    text = (
        "E       AssertionError: a\n  \x1b[2m│\x1b[0m E   AssertionError: a\n  │ FAILED tests/test_a.py::test_b - a\n"
        "fatal: [fe1]: FAILED! => {}\nTASK [It FAILED before]\n"
    )
    assert test.faults(text) == (
        "E       AssertionError: a",
        "E   AssertionError: a",
        "FAILED tests/test_a.py::test_b - a",
        "fatal: [fe1]: FAILED! => {}",
    )


def test_failed_step_fails_the_run_without_stopping_other_steps(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    steps = [
        test.Step("first", [sys.executable, "-c", "raise SystemExit('no such thing')"]),
        test.Step("second", [sys.executable, "-c", "print('3 passed in 1.0s')"]),
    ]
    monkeypatch.setattr(test, "OUTPUT", tmp_path)
    monkeypatch.setattr(test, "chosen", lambda names: steps)
    assert test.main(["lint"]) == 1
    shown = capsys.readouterr().out
    assert "no such thing" in shown
    assert shown.index("first started at") < shown.index("first failed")
    assert shown.endswith("failed: first\n3 passed, 1 failed\n")
    steps.pop(0)
    assert test.main(["lint"]) == 0
    assert capsys.readouterr().out.endswith("3 passed, 0 failed\n")


@pytest.mark.parametrize(
    ("script", "between", "options", "runs"),
    [
        ("true", "true", ["--resume"], 1),
        ("true", "git add source", ["--resume"], 1),
        ("true", "true", [], 2),
        ("false", "true", ["--resume"], 2),
        ("true", "echo edit > source", ["--resume"], 2),
        ("true", "chmod +x source", ["--resume"], 2),
        ("true", "mv source renamed", ["--resume"], 2),
        ("echo edit > source", ": > source", ["--resume"], 2),
        ("true", "echo edit > source", ["--remaining"], 1),
        ("echo edit > source", "true", ["--remaining"], 1),
        ("false", "true", ["--remaining"], 2),
    ],
)
def test_resumed_test_run_skips_only_steps_that_passed_on_identical_files(
    tmp_path, monkeypatch, script, between, options, runs
):
    subprocess.run(["sh", "-c", "git init -q; echo output > .gitignore; touch source"], cwd=tmp_path, check=True)
    monkeypatch.setattr(os, "environ", dict(os.environ))
    monkeypatch.setattr(test, "ROOT", tmp_path)
    monkeypatch.setattr(test, "OUTPUT", tmp_path / "output")
    monkeypatch.setattr(test, "chosen", lambda names: [test.Step("a", ["sh", "-c", f"echo >> output/runs; {script}"])])
    status = test.main(["a"])
    subprocess.run(["sh", "-c", between], cwd=tmp_path, check=True)
    assert test.main([*options, "a"]) == status
    assert len((tmp_path / "output/runs").read_text()) == runs


@pytest.mark.parametrize(
    ("between", "again"),
    [
        ("", ["second", "destroy"]),
        ("rm cloud", ["deploy", "second", "destroy"]),
    ],
    ids=["standing", "lost"],
)
def test_resumed_run_deploys_its_cloud_again_only_if_that_is_lost(tmp_path, monkeypatch, between, again):
    def step(name, script, **more):
        return test.Step(name, ["sh", "-c", f"echo {name} >>output/runs; cd output; {script}"], alone=True, **more)

    def resume():
        (tmp_path / "output/runs").write_text("")
        return test.main(["--resume", "release"]), (tmp_path / "output/runs").read_text().split()

    steps = [
        step("deploy", "touch cloud", probe=["test", "-e", "output/cloud"]),
        step("first", "test -e cloud", needs=("deploy",)),
        step("second", "test -e cloud -a -e repaired", needs=("deploy",)),
        step("destroy", "rm cloud", needs=("first", "second")),
    ]
    subprocess.run(["sh", "-c", "git init -q; echo output >.gitignore; mkdir output"], cwd=tmp_path, check=True)
    monkeypatch.setattr(os, "environ", dict(os.environ))
    monkeypatch.setattr(test, "ROOT", tmp_path)
    monkeypatch.setattr(test, "OUTPUT", tmp_path / "output")
    monkeypatch.setattr(test, "chosen", lambda names: steps)
    assert resume() == (1, ["deploy", "first", "second"])
    subprocess.run(["sh", "-c", f"touch repaired; {between}"], cwd=tmp_path / "output", check=True)
    assert resume() == (0, again)
    assert resume() == (0, [])


def test_suites_note_stands_before_its_result(tmp_path, monkeypatch, capsys):
    monkeypatch.setattr(test, "OUTPUT", tmp_path)
    monkeypatch.setattr(test, "NOTES", {"release": "It left out the restore."})
    monkeypatch.setattr(test, "chosen", lambda names: [test.Step("a", ["true"])])
    assert test.main(["release"]) == 0
    assert capsys.readouterr().out.splitlines()[-2:] == ["It left out the restore.", "1 passed, 0 failed"]


@pytest.mark.parametrize("variable", ["HCI_IDLE_S", "KERNEL_DEPLOYED", "ONE_SOURCE"])
def test_resumed_test_run_repeats_a_step_that_passed_with_other_environment_variables(tmp_path, monkeypatch, variable):
    subprocess.run(["git", "init", "-q", tmp_path], check=True)
    passed = test.PassedSteps(tmp_path, tmp_path / "passed")
    key = passed.key(["true"])
    monkeypatch.setenv(variable, "changed")
    assert passed.key(["true"]) != key


TOGETHER = """
import pathlib, sys, time
log, end = pathlib.Path(sys.argv[1]), time.monotonic() + 60
with log.open("a", 1) as events:
    print(0, file=events)
    while log.read_text().count("0") < int(sys.argv[2]) and time.monotonic() < end:
        time.sleep(0.02)
    time.sleep(0.5)
    print(1, file=events)
"""


def test_runner_runs_timing_sensitive_steps_one_at_a_time_after_the_parallel_steps(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    log = tmp_path / "log"

    def command(begun: int) -> list[str]:
        """Return a command that runs until `begun` commands have started, and a little longer to expose any more."""
        return [sys.executable, "-c", TOGETHER, str(log), str(begun)]

    monkeypatch.setattr(test, "OUTPUT", tmp_path)
    monkeypatch.setattr("os.cpu_count", lambda: 2)
    others = [test.Step(name, command(3)) for name in ("a", "b")]
    # Of the steps that mostly wait, the runner starts one more at once than there are CPUs.
    waits = [test.Step(name, command(6), waits=True) for name in ("c", "d", "e", "f")]
    measures = [test.Step(name, command(8), alone=True) for name in ("g", "h")]
    # One low-priority step runs beside all others.
    yields = [test.Step("i", command(9), yields=True)]
    assert "".join(test.run_all([*yields, *measures, *waits, *others])) == "abcdefghi"
    events = "".join(log.read_text().split())
    assert events[:5] == "00011"
    for together, most in ((events[5:13], 3), (events[13:], 1)):
        assert max(accumulate(-1 if word == "1" else 1 for word in together)) == most


def test_low_priority_step_runs_even_if_no_timing_sensitive_step_is_selected(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(test, "OUTPUT", tmp_path)
    assert list(test.run_all([test.Step("a", [sys.executable, "-c", ""], yields=True)])) == ["a"]


def test_runner_refuses_an_unknown_step_name() -> None:
    with pytest.raises(SystemExit, match="no suite or step named linnt"):
        test.chosen(["linnt"])


def test_steps_do_not_start_without_the_snapshot_that_they_need(tmp_path, monkeypatch, capsys):
    steps = [
        test.Step("install", ["false"], alone=True),
        test.Step("faults", ["touch", str(tmp_path / "started")], alone=True, needs=("install",)),
    ]
    monkeypatch.setattr(test, "OUTPUT", tmp_path)
    monkeypatch.setattr(test, "chosen", lambda names: [step for step in steps if step.name in names])
    assert test.main(["install", "faults"]) == 1
    assert "not started, because install failed" in capsys.readouterr().out
    assert not (tmp_path / "started").exists()
    assert test.main(["faults"]) == 0
    capsys.readouterr()
    assert test.main(["--list", "install", "faults"]) == 0
    assert [line.split()[:2] for line in capsys.readouterr().out.splitlines()] == [
        ["install", "not"],
        ["faults", "passed"],
    ]


@pytest.mark.parametrize(
    ("first", "message", "status", "attempts"),
    [
        (
            "E: Could not get lock /var/lib/apt/lists/lock. It is held by process 7 (apt-get)",
            "7 (apt-get): waiting",
            0,
            2,
        ),
        ("E: Unable to locate package x", "Unable to locate package x", 100, 1),
    ],
)
def test_apt_wrapper_retries_only_on_a_held_lock(
    tmp_path: Path, first: str, message: str, status: int, attempts: int
) -> None:
    fake, log = tmp_path / "apt-get", tmp_path / "calls"
    fake.write_text(
        f"#!/bin/sh\necho \"$*\" >> {log}\n[ $(wc -l < {log}) -gt 1 ] || {{ echo '{first}' >&2; exit 100; }}\n"
    )
    fake.chmod(0o755)
    environment = {"PATH": f"{tmp_path}:{os.environ['PATH']}"}
    done = subprocess.run(
        ["tools/apt", "update"], cwd=test.ROOT, env=environment, capture_output=True, text=True, check=False
    )
    assert (done.returncode, message in done.stderr) == (status, True), done.stderr
    assert log.read_text().splitlines() == ["-qq update"] * attempts


def test_wheel_with_a_wrong_checksum_is_removed(tmp_path: Path) -> None:
    wheel = {"name": "ansible", "version": "1.0", "python": "3.12", "sha256": hashlib.sha256(b"right").hexdigest()}
    path = tmp_path / "ansible-1.0-py3-none-any.whl"
    path.write_bytes(b"right")
    assert fetch_collections.download(wheel, tmp_path) == path
    path.write_bytes(b"wrong")
    with pytest.raises(SystemExit, match="run make tools again"):
        fetch_collections.download(wheel, tmp_path)
    assert not path.exists()


def test_only_requested_collections_are_unpacked(tmp_path: Path) -> None:
    path = tmp_path / "wheel.zip"
    with zipfile.ZipFile(path, "w") as archive:
        for name in ("a/b", "a/bc", "x/y"):
            archive.writestr(f"ansible_collections/{name}/MANIFEST.json", "{}")
    fetch_collections.unpack(path, ["a.b"], tmp_path / "out")
    found = sorted(str(item.relative_to(tmp_path / "out")) for item in (tmp_path / "out").rglob("*.json"))
    assert found == ["ansible_collections/a/b/MANIFEST.json"]
    with pytest.raises(SystemExit, match="does not contain the collection missing"):
        fetch_collections.unpack(path, ["missing.one"], tmp_path / "out")


def test_build_refuses_a_tarball_with_lab_code_or_a_vault(tmp_path: Path) -> None:
    for name, good in (
        ("plugins/x.py", True),
        ("lab/x.py", False),
        ("inventories/mine/group_vars/all/vault.yml", False),
    ):
        file = tmp_path / "file"
        file.touch()
        with tarfile.open(tmp_path / "c.tar.gz", "w:gz") as archive:
            archive.add(file, name)
        if good:
            assert build.check_contents(tmp_path / "c.tar.gz") == 1
        else:
            with pytest.raises(SystemExit, match="build_ignore"):
                build.check_contents(tmp_path / "c.tar.gz")


@pytest.mark.parametrize("damage", ["rm run", "echo >> run", "chmod -x run", "ln -sf missing run"])
def test_missing_or_changed_file_in_an_installation_is_reported(tmp_path: Path, damage: str) -> None:
    subprocess.run(["sh", "-c", "mkdir a; touch a/run; chmod +x a/run; cp -a a b"], cwd=tmp_path, check=True)
    build.check_same_files(tmp_path / "a", tmp_path / "b")
    subprocess.run(["sh", "-c", damage], cwd=tmp_path / "b", check=True)
    with pytest.raises(SystemExit, match="build_ignore: run"):
        build.check_same_files(tmp_path / "a", tmp_path / "b")


@pytest.fixture
def role(tmp_path: Path) -> Path:
    (tmp_path / "meta").mkdir()
    (tmp_path / "meta" / "argument_specs.yml").write_text(
        "argument_specs: {main: {options: {x_a: {description: Use C(a|b)., default: ''}, x_b: {description: B}}}}"
    )
    return tmp_path


def test_readme_variable_table_is_rendered_from_the_argument_spec(role: Path) -> None:
    rows: list[str] = role_docs.table(role).splitlines()[2:]
    assert rows == ['| `x_a` | `""` | Use `a\\|b`. |', "| `x_b` | - | B |"]


def test_variable_that_only_passes_on_a_cloud_wide_one_gets_no_row(role: Path) -> None:
    (role / "defaults").mkdir(exist_ok=True)
    (role / "defaults" / "main.yml").write_text('x_port: "{{ one_port }}"')
    (role / "meta" / "argument_specs.yml").write_text(
        "argument_specs: {main: {options: {x_port: {description: A port. Defaults to the cloud's C(one_port).}}}}"
    )
    assert role_docs.table(role).endswith("defaults of\n`x_port` (`one_port`).")
    assert "|" not in role_docs.table(role)


@pytest.mark.parametrize(
    ("readme", "kept"),
    [("# x\n", "# x\n"), ("# x\n\n## Variables\n\nold\n\n## Example\n\ntext\n", "\n## Example\n\ntext\n")],
)
def test_readme_generation_replaces_only_the_table(role: Path, readme: str, kept: str) -> None:
    once: Any = role_docs.rendered(readme, role)
    assert role_docs.table(role) in once
    assert kept in once
    assert "old" not in once
    assert role_docs.rendered(once, role) == once


def test_failover_benchmark_groups_trials_by_fault_and_counts_no_recovery_as_the_maximum() -> None:
    trial = {"profile": "fast", "fault": "link cut", "timer": 2.0, "failing": 3.0, "read_gap": 0.4, "collided": False}
    trial |= {"skipped": 0, "missing": 0, "acknowledged": 100, "impatient": 5, "patient": 0}
    trials = [
        trial,
        {**trial, "failing": 5.0, "skipped": 2, "impatient": 30},
        {**trial, "failing": None, "collided": True, "missing": 1},
    ]
    heads, cut, killed = bench.told([*trials, {**trial, "fault": "oned killed"}])
    assert heads.split()[:2] == ["PROFILE", "FAULT"]
    assert " ".join(cut.split()) == "fast link cut 3 3.00/5.00/never 1.50/2.50/never 0.40 1 2 1 of 300 5/5/30 0/0/0"
    assert " ".join(killed.split()) == "fast oned killed 1 3.00/3.00/3.00 1.50/1.50/1.50 0.40 0 0 0 of 100 5/5/5 0/0/0"
