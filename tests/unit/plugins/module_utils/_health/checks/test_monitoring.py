# SPDX-License-Identifier: Apache-2.0
"""Checks of the monitoring services."""

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._health.checks import monitoring

from tests.support.ports import free_port

from ..clouds import Fault, check, check_texts, says

FAULTS: dict[str, Fault] = {
    "Prometheus is down": (
        says("fe2", "monitoring", down={"nebula-prometheus": "connection refused"}),
        ["monitoring_down"],
        "degraded",
        ("fe2", "degraded", "monitoring service down"),
    ),
    "mail is rejected": (
        says("fe1", "mail", error="the server rejects the login of cloud (535 5.7.8 Bad credentials)"),
        ["alerts_undelivered"],
        "healthy",
        ("fe1", "healthy", "leader"),
    ),
    "the heartbeat is rejected": (
        says("fe1", "monitoring", undelivered=["heartbeat"], causes={"heartbeat": "unexpected status code 404"}),
        ["alerts_undelivered"],
        "healthy",
        ("fe1", "healthy", "leader"),
    ),
}


@pytest.mark.parametrize("fault", FAULTS)
def test_fault_is_reported(fault):
    check(FAULTS[fault])


def test_messages_match_the_recorded_text(fixtures):
    check_texts(fixtures / "cloud/verdicts/monitoring.txt", FAULTS, monitoring.KINDS)


def test_the_probe_names_each_service_that_is_down(monkeypatch):
    for name in ("ALERTMANAGER_PORT", "EXPORTER_PORT", "NODE_EXPORTER_PORT", "PROMETHEUS_PORT"):
        monkeypatch.setattr(monitoring, name, free_port())
    found = monitoring.probe_monitoring({"address": "127.0.0.1", "servers": True, "timeout": 5})
    assert list(found["down"]) == [
        "nebula-exporter",
        "nebula-node-exporter",
        "nebula-alertmanager",
        "nebula-prometheus",
    ]


def test_the_probe_reads_the_integrations_and_the_journal(monkeypatch, tmp_path):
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
