# SPDX-License-Identifier: Apache-2.0
"""Checks of the monitoring services."""

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._health.checks import monitoring

from tests.support.ports import free_port

from ..clouds import Case, assert_catalog_is_covered, assert_reported, probe_returns

CASES = {
    "Prometheus is down": Case(
        probe_returns("fe2", "monitoring", down={"nebula-prometheus": "connection refused"}),
        {"monitoring_down": ["fe2"]},
        "degraded",
        ("fe2", "degraded", "monitoring service down"),
        ["nebula-prometheus on fe2", "connection refused"],
    ),
    "mail is rejected": Case(
        probe_returns("fe1", "mail", error="the server rejects the login of cloud (535 5.7.8 Bad credentials)"),
        {"alerts_undelivered": ["fe1"]},
        "healthy",
        ("fe1", "healthy", "leader"),
        ["by email", "535 5.7.8"],
    ),
    "the heartbeat is rejected": Case(
        probe_returns(
            "fe1", "monitoring", undelivered=["heartbeat"], causes={"heartbeat": "unexpected status code 404"}
        ),
        {"alerts_undelivered": ["fe1"]},
        "healthy",
        ("fe1", "healthy", "leader"),
        ["the heartbeat: unexpected status code 404"],
    ),
}


@pytest.mark.parametrize("case", CASES)
def test_monitoring_state_gives_the_expected_health_and_problems(case):
    assert_reported(CASES[case])


def test_cases_cover_every_health_problem_code_and_its_suggested_fixes():
    assert_catalog_is_covered(CASES, monitoring.KINDS)


def test_monitoring_probe_lists_each_service_that_is_down(monkeypatch):
    for name in ("ALERTMANAGER_PORT", "EXPORTER_PORT", "NODE_EXPORTER_PORT", "PROMETHEUS_PORT"):
        monkeypatch.setattr(monitoring, name, free_port())
    found = monitoring.probe_monitoring({"address": "127.0.0.1", "servers": True, "timeout": 5})
    assert list(found["down"]) == [
        "nebula-exporter",
        "nebula-node-exporter",
        "nebula-alertmanager",
        "nebula-prometheus",
    ]


def test_monitoring_probe_finds_undelivered_alerts_in_the_journal_and_hides_the_token(monkeypatch, tmp_path):
    path = tmp_path / "alertmanager.yml"
    path.write_text('{"receivers": [{"name": "operators", "email_configs": [], "telegram_configs": [{}]}]}')
    log = (
        'level=error msg="Notify for alerts failed" num_alerts=1 err="operators/telegram[0]: notify retry canceled '
        'after 7 attempts: telebot: Post \\"https://api.telegram.org/bot1:token/sendMessage\\": EOF"\n'
    )
    monkeypatch.setattr(monitoring, "ALERTMANAGER_FILE", str(path))
    monkeypatch.setattr(monitoring, "_get", lambda *_target: None)
    monkeypatch.setattr(monitoring.probes, "output", lambda *_command: log)
    assert monitoring.probe_monitoring({"address": "127.0.0.1", "servers": True, "timeout": 5}) == {
        "down": {},
        "integrations": ["telegram"],
        "undelivered": ["telegram"],
        "causes": {"telegram": 'telebot: Post "https://api.telegram.org/...": EOF'},
    }
