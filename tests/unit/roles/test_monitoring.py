# SPDX-License-Identifier: Apache-2.0
"""The inventory's variables reach Alertmanager's configuration and the test alert."""

import json

import pytest

from .simulated_hosts import run_play

PLAY = """
- hosts: frontends
  gather_facts: false
  tasks:
    - ansible.builtin.import_role: {name: nebula.ha.test_alert, rolespec_validate: false}
    - ansible.builtin.ping: {data: "x{{ 'alertmanager' | nebula.ha.monitoring_config }}"}
"""


def test_mail_chat_and_proxy_settings_reach_alertmanager(tmp_path):
    variables = {
        "one_alert_email": "ops@example.org",
        "one_smtp_server": "mail.example.org",
        "one_smtp_port": 465,
        "one_alert_webhook": "https://hooks.slack.com/services/T0000/B0000/made-up",
        "one_http_proxy": "proxy.example.org:3128",
    }
    calls = run_play(tmp_path, PLAY, {"fe1": {"one_address": "10.0.0.1"}}, {"all": {}}, **variables)
    given = {module: arguments for _host, module, arguments in calls}
    assert given["alert_test"]["integrations"] == ["email", "slack"]
    receiver = json.loads(given["ping"]["data"][1:])["receivers"][0]
    (mail,), (slack,) = receiver["email_configs"], receiver["slack_configs"]
    assert (mail["smarthost"], mail["hello"]) == ("mail.example.org:465", "[10.0.0.1]")
    assert slack["http_config"] == {"proxy_url": "http://proxy.example.org:3128"}
    assert slack["text"].startswith("{{ $s")


def test_exporter_calls_the_web_hosts_sunstones(tmp_path):
    (tmp_path / "web.ini").write_text("[one_web_hosts]\nfe1\n")
    play, hosts = PLAY.replace("alertmanager", "exporter"), {"fe1": {"one_address": "10.0.0.1"}}
    calls = run_play(
        tmp_path, play, hosts, {"all": {}}, f"--inventory={tmp_path}/web.ini", one_alert_webhook="https://example.org/"
    )
    assert json.loads(calls[-1][2]["data"][1:])["hosts"]["fe1"]["groups"] == ["sunstones", "frontends"]


@pytest.mark.parametrize(
    ("results", "status", "ending"),
    [
        ({}, 0, "The test alerts from fe1, fe2 arrived: the mail server and the webhook accepted them.\n"),
        (
            {"fe1": {"down": True}},
            0,
            "fe2 arrived: the mail server and the webhook accepted them. Unreachable, and not",
        ),
        ({"fe2": {"alert_test": [{"failed": True, "msg": "Sending by email failed"}]}}, 2, ""),
        ({"all": {"alert_test": [{"changed": True}]}}, 0, ""),
    ],
    ids=["accepted", "one is down", "one is rejected", "check mode"],
)
def test_alerts_are_reported_as_arrived_only_if_all_were_accepted(tmp_path, results, status, ending):
    variables = {"one_alert_email": "ops@example.org", "one_smtp_server": "mail", "one_alert_webhook": "https://a.org/"}
    hosts = {"fe1": {"one_address": "10.0.0.1"}, "fe2": {"one_address": "10.0.0.2"}}
    results = {"all": {"alert_test": [{"seconds": 11}]}, **results}
    run_play(tmp_path, "- import_playbook: nebula.ha.test_alert", hosts, results, status=status, **variables)
    output = (tmp_path / "output").read_text()
    assert ending in output and ("arrived" in output) == bool(ending)
