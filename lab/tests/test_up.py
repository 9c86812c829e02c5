"""The progress output of `make lab`."""

from __future__ import annotations

import itertools
import os
import threading
import time
from pathlib import Path

import pytest

from lab import up
from lab.hosts import run
from lab.hosts.plan import LabError, make_lab
from lab.source import Choice

LAB = make_lab(
    "lab",
    "10.213.92.0/24",
    {"one1": "10.213.92.11", "one2": "10.213.92.12", "lb1": "10.213.92.21"},
    groups={"one1": ["all", "frontends"], "one2": ["all", "frontends"], "lb1": ["all", "balancers"]},
    floating="10.213.92.10",
)
STANDIN = Choice("standin", "lab/standin", "/srv/one-repo")


def test_progress_line_shows_the_phases_number_name_and_duration(capsys: pytest.CaptureFixture[str]) -> None:
    ticks = itertools.count(0, 1.5)
    up.perform(
        [up.Phase("Hosts", lambda: "3 created"), up.Phase("Zone", lambda: None, waits=True)],
        clock=lambda: next(ticks),
    )
    lines = capsys.readouterr().out.splitlines()
    assert lines[0].startswith("[1/2] Hosts ....")
    assert lines[0].endswith("1.5 s  3 created")
    assert lines[1].startswith("[2/2] Zone ....")


def test_failed_phase_stops_the_lab_deployment(capsys: pytest.CaptureFixture[str]) -> None:
    def fail() -> str:
        raise LabError("No space.")

    def never() -> str:
        raise AssertionError("this phase must not run")

    with pytest.raises(LabError, match="No space"):
        up.perform([up.Phase("Hosts", fail), up.Phase("Zone", never, waits=True)])
    out = capsys.readouterr().out
    assert "[1/2]" in out
    assert "failed" in out
    assert "[2/2]" not in out


def test_independent_deployment_phases_run_in_parallel(capsys: pytest.CaptureFixture[str]) -> None:
    both = threading.Barrier(2, timeout=30)

    def meet() -> str:
        both.wait()
        return "met"

    up.perform([up.Phase("Secrets", meet), up.Phase("Hosts", meet)])
    assert [line[:3] for line in capsys.readouterr().out.splitlines()] == ["[1/", "[2/"]


def test_background_phase_failure_is_raised_at_the_end(capsys: pytest.CaptureFixture[str]) -> None:
    begun = threading.Event()

    def share() -> str:
        assert begun.wait(30)
        raise LabError("No volume.")

    def cloud() -> None:
        begun.set()
        raise LabError("Nothing to mount.")

    with pytest.raises(LabError, match="No volume"):
        up.perform([up.Phase("Storage", share, awaited=False), up.Phase("Cloud", cloud, waits=True)])
    assert "continues in the background" in capsys.readouterr().out


def test_banner_and_summary_name_the_package_source() -> None:
    for screen in (up.render_banner(LAB, STANDIN), up.render_summary(LAB, STANDIN, 125)):
        assert "STAND-IN" in screen
        assert "NOT OpenNebula" in screen


def test_banner_lists_the_hosts_by_group() -> None:
    assert up.render_banner(LAB, STANDIN).splitlines()[:4] == [
        "The lab lab in 10.213.92.0/24",
        "  frontends   one1 10.213.92.11, one2 10.213.92.12",
        "  balancers   lb1 10.213.92.21",
        "  virtual IP  10.213.92.10",
    ]


def test_summary_lists_the_next_commands() -> None:
    screen = up.render_summary(LAB, STANDIN, 125)
    assert "2 min 5 s" in screen
    for command in ("make lab-shell HOST=one1", "make lab-status", "make lab-destroy"):
        assert command in screen


def test_time_estimate_matches_the_readme_and_grows_with_load(monkeypatch: pytest.MonkeyPatch) -> None:
    readme = (Path(__file__).resolve().parents[2] / "README.md").read_text(encoding="utf-8")
    assert f"in about {up.MINUTES} minutes" in " ".join(readme.split())
    monkeypatch.setattr(up, "load_factor", lambda: 1.0)
    assert f"about {up.MINUTES} minutes on 2 cores, longer on a slow connection.\n" in up.render_banner(LAB, STANDIN)
    monkeypatch.setattr(up, "load_factor", lambda: 5.0)
    assert f"about {up.MINUTES * 3} at the current load" in up.render_banner(LAB, STANDIN)


def test_long_wait_prints_a_notice_and_its_timeout_grows_with_load(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    now = [0.0]
    monkeypatch.setattr(time, "monotonic", lambda: now[0])
    monkeypatch.setattr(time, "sleep", lambda seconds: now.__setitem__(0, now[0] + seconds))
    monkeypatch.setattr(os, "cpu_count", lambda: 2)
    monkeypatch.setattr(os, "getloadavg", lambda: (10.0, 0.0, 0.0))
    run.wait_for(lambda: now[0] > 40, 12, "one1 to respond", every=1)
    assert capsys.readouterr().err == "\nWaiting for one1 to respond, up to 60 s.\n"
    monkeypatch.setattr(os, "getloadavg", lambda: (1.0, 0.0, 0.0))
    with pytest.raises(LabError, match=r"Timed out after 13 s waiting for one1 to respond: read its log\."):
        run.wait_for(lambda: False, 12, "one1 to respond", "read its log", every=1)
