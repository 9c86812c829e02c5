# SPDX-License-Identifier: Apache-2.0
"""Parsing and validation of the monitoring and alert settings."""

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._monitoring.chat import choose_integration
from ansible_collections.nebula.ha.plugins.module_utils._network.ports import PORTS
from ansible_collections.nebula.ha.plugins.plugin_utils._network.firewall import rules
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.findings import InvalidSetting
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.monitoring import check_alertmanager_release
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.spelling import warn_about_variables
from ansible_collections.nebula.ha.plugins.plugin_utils._settings.cloud_variables import SETTINGS, read
from hypothesis import given, settings
from hypothesis import strategies as st

from .inventories import hosts, list_errors, single_error

MAIL = {"one_alert_email": "ops@example.org", "one_smtp_server": "mail.example.org"}
TELEGRAM = "https://api.telegram.org/bot123456:A-b_c/sendMessage?chat_id=-100"
WORKFLOW = "workflows/123456/triggers/manual/paths/invoke?api-version=1&sp=%2Ftriggers%2Fmanual%2Frun&sig=x"
TEAMS = f"https://default1.2e.environment.api.powerplatform.com:443/powerautomate/automations/direct/{WORKFLOW}"


@pytest.mark.parametrize(
    ("variable", "raw", "value"),
    [
        ("one_alert_email", "a@example.org; b+x@example.org,", ["a@example.org", "b+x@example.org"]),
        ("one_alert_email", '"Ops, Night" <a@example.org>, Jörg B <b@example.org>', ["a@example.org", "b@example.org"]),
        ("one_alert_email", "a@example.org <b@example.org>", ["b@example.org"]),
        ("one_alert_email", ["mailto:a@münchen.de\r", None], ["a@xn--mnchen-3ya.de"]),
        ("one_smtp_from", "Cloud <cloud@example.org>", "cloud@example.org"),
        ("one_smtp_server", " smtp://mail.example.org:587/", "mail.example.org:587"),
        ("one_smtp_server", "[192.0.2.25]:25", "192.0.2.25:25"),
        ("one_smtp_server", "smtps://mail.example.org:465", "mail.example.org:465"),
        ("one_smtp_port", "465", 465),
        ("one_alert_webhook", "'https://example.org/a?b=c'\r", "https://example.org/a?b=c"),
        ("one_prometheus_servers", "192.0.2.9, 198.51.100.0/24", ["192.0.2.9", "198.51.100.0/24"]),
    ],
)
def test_alert_settings_are_normalized(variable, raw, value):
    assert read(variable, raw) == value
    assert list_errors(hosts(**{**MAIL, variable: raw})) == []


@pytest.mark.parametrize(
    ("changed", "variable", "phrase"),
    [
        ({"one_smtp_server": ""}, "one_smtp_server", "it is not set, but one_alert_email is"),
        ({"one_alert_email": []}, "one_alert_email", "it is not set, but one_smtp_server is"),
        ({"one_alert_email": "ops"}, "one_alert_email", "ops is not a mail address"),
        ({"one_alert_email": "{{.x}}@example.org"}, "one_alert_email", "is not a mail address"),
        ({"one_smtp_server": "mail:smtp"}, "one_smtp_server", "mail.example.org:587"),
        ({"one_smtp_server": "mail:70000"}, "one_smtp_server", "from 1 to 65535"),
        ({"one_smtp_server": "smtps://mail:2465"}, "one_smtp_server", "write mail:465, or mail:587 for STARTTLS"),
        ({"one_smtp_server": "smtps://mail:587"}, "one_smtp_server", "begins with TLS only on port 465"),
        ({"one_smtp_server": "smtps://mail", "one_smtp_port": 2465}, "one_smtp_port", "has the port 465"),
        ({"one_alert_webhook": "https://chat.googleapis.com/v1/spaces/123456"}, "one_alert_webhook", "an adapter"),
        ({"one_alert_webhook": "https://discord.com/channels/123456/7"}, "one_alert_webhook", "create a webhook"),
        ({"one_alert_webhook": TELEGRAM.partition("?")[0]}, "one_alert_webhook", "sendMessage?chat_id=ID"),
        ({"one_alert_webhook": TELEGRAM.replace("-100", "@ops")}, "one_alert_webhook", "numeric ID"),
        ({"one_heartbeat_url": "https://hooks.slack.com/services/123456"}, "one_heartbeat_url", "raises no alarm"),
        ({"one_smtp_user": "cloud"}, "one_smtp_password", "add it to the vault"),
        ({"one_smtp_user": "cloud", "one_smtp_password": 123456}, "one_smtp_password", "put it in quotes"),
        ({"one_smtp_user": "cloud", "one_smtp_password": "x", "one_smtp_tls": "no"}, "one_smtp_tls", "unencrypted"),
        ({"one_alert_webhook": "example.org/123456"}, "one_alert_webhook", "https://example.org/path"),
        ({"one_heartbeat_url": "https://example.org:x/123456"}, "one_heartbeat_url", "not a valid HTTP"),
        ({"one_alerts_ignored": "vm-unprotected"}, "one_alerts_ignored", "write vm_unprotected"),
        ({"one_prometheus_servers": "prom.example.org"}, "one_prometheus_servers", "not an IP address"),
    ],
)
def test_invalid_alert_setting_is_reported_with_its_fix_and_no_secret(changed, variable, phrase):
    finding = single_error(hosts(**{**MAIL, **changed}))
    assert finding.variable == variable
    assert phrase in finding.sentence
    assert "123456" not in finding.sentence


@pytest.mark.parametrize("variable", ["one_alert_email", "one_smtp_from", "one_smtp_server", "one_alert_webhook"])
@settings(max_examples=150)
@given(parts=st.lists(st.sampled_from([*'@<>"[]:/,; .{%ä\n', "a", "b.org", "25", "a@b.org", "https://", "smtps://"])))
def test_any_alert_setting_is_refused_or_normalized_idempotently(variable, parts):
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
def test_firewall_admits_only_the_monitoring_hosts_to_the_monitoring_ports(values, sources):
    found = rules(PORTS, "fe1", {"frontends": ["fe1", "fe2"]}, {"fe1": "10.0.0.1", "fe2": "10.0.0.2"}, values)
    assert {rule["ports"]: rule["ip"] for rule in found if "2642" <= rule["ports"] <= "2647"} == sources


def test_smtp_login_on_port_465_needs_no_starttls():
    assert (
        list_errors(hosts(**MAIL, one_smtp_port=465, one_smtp_user="a", one_smtp_password="b", one_smtp_tls=False))
        == []
    )


@pytest.mark.parametrize(
    ("raw", "suggestion"), [("host", "server"), ("login", "user"), ("ssl", "tls"), ("prot", "port")]
)
def test_unknown_smtp_variable_gets_the_right_name_as_a_suggestion(raw, suggestion):
    assert warn_about_variables([f"one_smtp_{raw}"], SETTINGS)[0].endswith(f"did you mean one_smtp_{suggestion}?")


@pytest.mark.parametrize(
    ("url", "integration"),
    [
        ("https://hooks.slack.com/services/T0000/B0000/made-up", "slack"),
        ("https://hooks.slack.com/triggers/T0000/1/made-up", "webhook"),
        ("https://Discord.com/api/webhooks/1/made-up?thread_id=2", "discord"),
        ("https://discordapp.com/api/v10/webhooks/1/made-up/slack", "slack"),
        (TELEGRAM, "telegram"),
        (TEAMS, "msteamsv2"),
        (f"https://prod-28.westeurope.logic.azure.com:443/{WORKFLOW}", "msteamsv2"),
        ("https://prod-28.westeurope.logic.azure.com/workflows/1/triggers/Request/paths/invoke", "webhook"),
        ("https://example.webhook.office.com/webhookb2/made-up", "msteams"),
        ("https://notslack.com/services/x", "webhook"),
        ("https://adapter.example.org/hooks.slack.com/services/x", "webhook"),
    ],
)
def test_webhook_url_selects_the_chat_integration_unless_a_format_is_given(url, integration):
    assert (choose_integration(url), choose_integration(url, "webhook")) == (integration, "webhook")
    assert list_errors(hosts(one_alert_webhook=url)) == []


@pytest.mark.parametrize(
    ("url", "phrase"), [(TEAMS, "an adapter"), (f"{TELEGRAM}&message_thread_id=7", "remove message_thread_id")]
)
def test_front_end_whose_alertmanager_lacks_the_chat_integration_is_reported(url, phrase):
    found = {"fe1": {"system": "debian", "release": "12"}, "fe2": {"system": "debian", "release": "13"}}
    (finding,) = check_alertmanager_release(url, "auto", {**found, "fe3": {"unreachable": "timed out"}})
    assert (finding.host, phrase in finding.sentence, "123456" in finding.sentence) == ("fe1", True, False)
    assert (
        check_alertmanager_release(url, "webhook", found) == check_alertmanager_release(TELEGRAM, "auto", found) == []
    )


@settings(max_examples=150)
@given(
    start=st.sampled_from(
        ["api.telegram.org/bot123456:a", "discord.com/api/webhooks/123456", "hooks.slack.com/123456"]
    ),
    parts=st.lists(
        st.sampled_from([*"/?&=-0²@#[", "%2F", "/sendMessage", "?chat_id=", "&message_thread_id=", "9" * 10])
    ),
)
def test_any_chat_url_is_accepted_or_refused_without_its_token(start, parts):
    found = list_errors(hosts(one_alert_webhook=f"https://{start}{''.join(parts)}"))
    assert [(single_error.variable, "123456" in single_error.sentence) for single_error in found] in (
        [],
        [("one_alert_webhook", False)],
    )
