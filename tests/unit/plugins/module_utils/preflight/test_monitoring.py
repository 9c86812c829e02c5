# SPDX-License-Identifier: Apache-2.0
"""The settings for alerts are read as people type them, and refused where they cannot work."""

import pytest
from ansible_collections.nebula.ha.plugins.module_utils.network.firewall import rules
from ansible_collections.nebula.ha.plugins.module_utils.network.ports import PORTS
from ansible_collections.nebula.ha.plugins.module_utils.preflight.findings import InvalidSetting
from ansible_collections.nebula.ha.plugins.plugin_utils.settings import read
from hypothesis import given, settings
from hypothesis import strategies as st

from .inventories import faults, hosts, one

MAIL = {"one_alert_email": "ops@example.org", "one_smtp_server": "mail.example.org"}


@pytest.mark.parametrize(
    ("variable", "typed", "value"),
    [
        ("one_alert_email", "a@example.org; b+x@example.org,", ["a@example.org", "b+x@example.org"]),
        ("one_alert_email", '"Ops, Night" <a@example.org>, Jörg B <b@example.org>', ["a@example.org", "b@example.org"]),
        ("one_alert_email", "a@example.org <b@example.org>", ["b@example.org"]),
        ("one_alert_email", ["mailto:a@münchen.de\r", None], ["a@xn--mnchen-3ya.de"]),
        ("one_smtp_from", "Cloud <cloud@example.org>", "cloud@example.org"),
        ("one_smtp_server", " smtp://mail.example.org:587/", "mail.example.org:587"),
        ("one_smtp_server", "[192.0.2.25]:25", "192.0.2.25:25"),
        ("one_alert_webhook", "'https://example.org/a?b=c'\r", "https://example.org/a?b=c"),
        ("one_prometheus_servers", "192.0.2.9, 198.51.100.0/24", ["192.0.2.9", "198.51.100.0/24"]),
    ],
)
def test_input_is_normalized(variable, typed, value):
    assert read(variable, typed) == value
    assert faults(hosts(**{**MAIL, variable: typed})) == []


@pytest.mark.parametrize(
    ("changed", "variable", "words"),
    [
        ({"one_smtp_server": ""}, "one_smtp_server", "it is not set, but one_alert_email is"),
        ({"one_alert_email": []}, "one_alert_email", "it is not set, but one_smtp_server is"),
        ({"one_alert_email": "ops"}, "one_alert_email", "ops is not a mail address"),
        ({"one_alert_email": "{{.x}}@example.org"}, "one_alert_email", "is not a mail address"),
        ({"one_smtp_server": "mail:smtp"}, "one_smtp_server", "mail.example.org:587"),
        ({"one_smtp_server": "mail:70000"}, "one_smtp_server", "from 1 to 65535"),
        ({"one_smtp_user": "cloud"}, "one_smtp_password", "add it to the vault"),
        ({"one_smtp_user": "cloud", "one_smtp_password": 123456}, "one_smtp_password", "put it in quotes"),
        ({"one_smtp_user": "cloud", "one_smtp_password": "x", "one_smtp_tls": "no"}, "one_smtp_tls", "unencrypted"),
        ({"one_alert_webhook": "example.org/123456"}, "one_alert_webhook", "https://example.org/path"),
        ({"one_heartbeat_url": "https://example.org:x/123456"}, "one_heartbeat_url", "not a valid HTTP"),
        ({"one_alerts_ignored": "vm-unprotected"}, "one_alerts_ignored", "write vm_unprotected"),
        ({"one_prometheus_servers": "prom.example.org"}, "one_prometheus_servers", "not an IP address"),
    ],
)
def test_a_refusal_names_the_fix_and_no_secret(changed, variable, words):
    finding = one(hosts(**{**MAIL, **changed}))
    assert finding.variable == variable
    assert words in finding.sentence
    assert "123456" not in finding.sentence


@pytest.mark.parametrize("variable", ["one_alert_email", "one_smtp_from", "one_smtp_server", "one_alert_webhook"])
@settings(max_examples=150)
@given(parts=st.lists(st.sampled_from([*'@<>"[]:/,; .{%ä\n', "a", "b.org", "25", "a@b.org", "https://", "smtps://"])))
def test_a_value_is_refused_or_stable(variable, parts):
    value = read(variable, "".join(parts))
    assert isinstance(value, InvalidSetting) or read(variable, value) == value


@pytest.mark.parametrize(
    ("values", "sources"),
    [
        ({}, {}),
        ({"one_prometheus_servers": ["192.0.2.9"]}, dict.fromkeys(("2642", "2644"), ("10.0.0.2", "192.0.2.9"))),
        ({"one_alert_webhook": "x"}, dict.fromkeys(("2642", "2644", "2646", "2647"), ("10.0.0.2",))),
    ],
)
def test_the_firewall_admits_only_the_monitoring_hosts(values, sources):
    found = rules(PORTS, "fe1", {"frontends": ["fe1", "fe2"]}, {"fe1": "10.0.0.1", "fe2": "10.0.0.2"}, values)
    assert {rule["ports"]: rule["ip"] for rule in found if "2642" <= rule["ports"] <= "2647"} == sources
