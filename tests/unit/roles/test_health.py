# SPDX-License-Identifier: Apache-2.0
"""How often the role checks before it reports an unhealthy cloud, and where it writes its report."""

from __future__ import annotations

from pathlib import Path

import jinja2
import pytest
import yaml
from ansible.plugins.filter.core import FilterModule

from .pretended import played

REPORT = Path(__file__).resolve().parents[3] / "roles/health/tasks/report.yml"
PLAY = """
- hosts: frontends
  gather_facts: false
  tasks:
    - block:
        - ansible.builtin.import_role: {name: nebula.ha.health}
      rescue:
        - ansible.builtin.set_fact: {unhealthy: true}
"""


@pytest.mark.parametrize(("looks", "asked"), [(1, 1), ("3", 3)])
def test_unhealthy_cloud_is_checked_the_configured_number_of_times(tmp_path: Path, looks: object, asked: int) -> None:
    answers = {"all": {"zone_health": [{"msg": "oned does not answer", "failed": True}]}}
    calls = played(tmp_path, PLAY, {"fe1": {"one_address": "10.0.0.1"}}, answers, health_attempts=looks)
    assert [module for _, module, _ in calls] == ["machine_info", "zone_health"] * asked


@pytest.mark.parametrize(
    ("named", "written"), [("~/cloud.html", "/home/me/cloud.html"), ("cloud.html", f"{Path.cwd()}/cloud.html")]
)
def test_report_path_is_expanded(monkeypatch: pytest.MonkeyPatch, named: str, written: str) -> None:
    """Not every shell expands ~ after -e health_report=, and nothing expands it in a variables file."""
    monkeypatch.setenv("HOME", "/home/me")
    environment = jinja2.Environment(autoescape=True)
    environment.filters.update(FilterModule().filters())
    (task,) = yaml.safe_load(REPORT.read_text())
    where = environment.from_string(task["ansible.builtin.copy"]["dest"])
    assert where.render(health_report=named) == written
