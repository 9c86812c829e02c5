# SPDX-License-Identifier: Apache-2.0
"""The health check of the time source."""

from __future__ import annotations

import random

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._health import probes
from ansible_collections.nebula.ha.plugins.module_utils._health.checks import clock

from ..clouds import list_problems
from ..probing import run_probe


@pytest.fixture(autouse=True)
def managed_clock(physical_host, tmp_path, monkeypatch):
    monkeypatch.setattr(clock, "SOURCES_FILE", tmp_path / "sources")
    clock.SOURCES_FILE.touch()


def source(state, reach):
    return f"^,{state},192.0.2.1,8,6,{reach},12,0.000001,0.000002,0.000100\n"


@pytest.mark.parametrize("sources", ["", source("?", 0), source("*", 0), source("x", 377) * 2])
def test_clock_without_a_selected_and_reachable_source_is_advice(install, sources):
    install("chronyc", f"printf '{sources}'")
    (problem,) = list_problems("clock", run_probe(clock.probe_clock))
    assert (problem["code"], problem["severity"]) == ("clock_unsynchronized", "advice")
    assert "one_ntp_servers" in problem["next_step"]


def test_one_selected_source_suffices_among_any_others():
    rng = random.Random(1)
    for _ in range(30):
        lines = [source(rng.choice("?x~-"), f"{rng.randrange(256):o}") for _ in range(rng.randrange(6))]
        assert not clock.has_source("".join(lines))
        lines.insert(rng.randint(0, len(lines)), source("*", f"{rng.randrange(1, 256):o}"))
        assert list_problems("clock", {"synchronized": clock.has_source("".join(lines))}) == []


def test_stopped_chrony_is_reported(install):
    install("chronyc", "exit 1")
    (problem,) = list_problems("clock", run_probe(clock.probe_clock))
    assert "starts chrony" in problem["next_step"]


@pytest.mark.parametrize("condition", ["is_container", "has_just_booted"])
def test_clock_is_not_checked_in_a_container_or_after_a_boot(install, monkeypatch, condition):
    install("chronyc", "exit 1")
    monkeypatch.setattr(probes, condition, lambda: True)
    assert clock.probe_clock({}) is None


def test_unmanaged_clock_is_not_checked(install):
    install("chronyc", "exit 1")
    clock.SOURCES_FILE.unlink()
    assert clock.probe_clock({}) is None
