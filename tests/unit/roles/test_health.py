# SPDX-License-Identifier: Apache-2.0
"""How often the role health checks before it reports an unhealthy cloud, and where it writes its report."""

from __future__ import annotations

from pathlib import Path

import jinja2
import pytest
import yaml
from ansible.plugins.filter.core import FilterModule

from ..plugins.module_utils._health.clouds import Scenario
from .simulated_hosts import run_play

REPORT = Path(__file__).resolve().parents[3] / "roles/health/tasks/report.yml"
BACKUP_TASKS = REPORT.parents[2] / "backup/tasks/service.yml"
PLAY = """
- hosts: frontends
  gather_facts: false
  tasks:
    - block:
        - ansible.builtin.import_role: {name: nebula.ha.health}
      rescue:
        - ansible.builtin.set_fact: {unhealthy: true}
"""


@pytest.mark.parametrize(("attempts", "expected"), [(1, 1), ("3", 3)])
def test_unhealthy_cloud_is_checked_the_configured_number_of_times(
    tmp_path: Path, attempts: object, expected: int
) -> None:
    results = {"all": {"zone_health": [{"msg": "oned does not respond", "failed": True}]}}
    calls = run_play(tmp_path, PLAY, {"fe1": {"one_address": "10.0.0.1"}}, results, health_attempts=attempts)
    assert [module for _, module, _ in calls] == ["machine_info", "zone_health"] * expected


@pytest.mark.parametrize(
    ("path", "expanded"), [("~/cloud.html", "/home/me/cloud.html"), ("cloud.html", f"{Path.cwd()}/cloud.html")]
)
def test_tilde_in_the_health_report_path_is_expanded(monkeypatch: pytest.MonkeyPatch, path: str, expanded: str) -> None:
    """Not every shell expands ~ after -e health_report=, and nothing expands it in a variables file."""
    monkeypatch.setenv("HOME", "/home/me")
    environment = jinja2.Environment(autoescape=True)
    environment.filters.update(FilterModule().filters())
    (task,) = yaml.safe_load(REPORT.read_text())
    destination = environment.from_string(task["ansible.builtin.copy"]["dest"])
    assert destination.render(health_report=path) == expanded


SLOW_LOGIN = {"looks": {"login": {"failure": "timed out", "step": "page"}}}


@pytest.mark.parametrize(
    ("seconds", "probed", "state"),
    [(39, [SLOW_LOGIN, SLOW_LOGIN, {"looks": {}}], "healthy"), (1, [SLOW_LOGIN, SLOW_LOGIN], "no_service")],
)
def test_checks_are_repeated_until_the_cloud_settles_or_the_deadline_passes(tmp_path, seconds, probed, state):
    results = {"all": {"machine_info": probed, "zone_health": [Scenario().zone()]}}
    check = f"__health_result.state == '{state}' and __health_result.not_set_up | list == ['backups', 'alerts']"
    play = f'{PLAY}    - ansible.builtin.assert: {{that: "{check}"}}\n'
    calls = run_play(tmp_path, play, {"fe1": {"one_address": "10.0.0.1"}}, results, health_settle_s=seconds)
    assert [module for _, module, _ in calls].count("machine_info") == len(probed)
    output = (tmp_path / "output").read_text()
    assert "timed out" in output.partition("for these problems to end:")[2].splitlines()[1]
    assert "Pausing" not in output


def test_report_repeats_why_backups_will_fail(tmp_path):
    (play,) = yaml.safe_load(PLAY)
    play["tasks"].insert(0, yaml.safe_load(BACKUP_TASKS.read_text())[-1])
    hosts = {
        "fe1": {"one_address": "10.0.0.1", "__backup_check": {"rc": 0}},
        "fe2": {"one_address": "10.0.0.2", "__backup_check": {"rc": 1, "stderr": "Add the key."}},
        "fe3": {"one_address": "10.0.0.3", "__backup_check": {"rc": 1, "stderr": "One step remains."}},
    }
    run_play(tmp_path, yaml.safe_dump([play]), hosts, {"all": {"zone_health": [Scenario().zone()]}})
    assert "fail. One step remains" not in (tmp_path / "output").read_text()
    assert (tmp_path / "output").read_text().count("Backups will fail. Add the key.") == 2


def test_whole_cloud_restore_expects_the_backups_of_another_cloud(tmp_path):
    (play,) = yaml.safe_load(PLAY)
    play["tasks"] = yaml.safe_load(BACKUP_TASKS.read_text())[-1:]
    foreign = {"rc": 1, "stderr": "The repository holds the backups of another cloud."}
    hosts = {
        "new": {"__backup_check": foreign},
        "restored": {"__backup_check": foreign, "restore_cloud": "true"},
        "keyless": {"__backup_check": {"rc": 1, "stderr": "Add the key."}, "restore_cloud": "true"},
    }
    check = "(__backup_warning is skipped) == (inventory_hostname == 'restored')"
    play["tasks"].append({"ansible.builtin.assert": {"that": check}})
    run_play(tmp_path, yaml.safe_dump([play]), hosts, {"all": {}})


def test_report_ends_with_the_hosts_that_failed_earlier(tmp_path):
    """Only the callback phases repeats their errors, and the report of the other hosts may be healthy."""
    failure = {"ansible.builtin.fail": {}, "when": "inventory_hostname == 'fe2'"}
    plays = [{"hosts": "frontends", "gather_facts": False, "tasks": [failure]}, *yaml.safe_load(PLAY)]
    hosts = {"fe1": {"one_address": "10.0.0.1"}, "fe2": {"one_address": "10.0.0.2"}}
    run_play(tmp_path, yaml.safe_dump(plays), hosts, {"all": {"zone_health": [Scenario().zone()]}}, status=2)
    assert "This run is incomplete: it has failed on fe2." in (tmp_path / "output").read_text()
