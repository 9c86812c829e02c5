"""The probe of the mail settings, against an SMTP server on the loopback address."""

import json
import os
import socket
from dataclasses import replace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.monitoring import prober
from ansible_collections.nebula.ha.plugins.module_utils._health import checks
from ansible_collections.nebula.ha.plugins.module_utils._health.checks import monitoring
from ansible_collections.nebula.ha.plugins.module_utils._monitoring import config
from ansible_collections.nebula.ha.plugins.plugin_utils._filters.monitoring_config import complete_probes

from tests.support.doubles.mailbox import Mailbox
from tests.support.ports import free_port
from tests.unit.plugins.daemons.monitoring.test_notifications import LOOPBACK, PASSWORD, settings
from tests.unit.plugins.daemons.monitoring.timeline import Timeline, configure
from tests.unit.plugins.module_utils._health.clouds import probe_returns

OPTIONS = {"servers": True, "timeout": 60}


@pytest.fixture
def write(tmp_path, monkeypatch):
    """Yield a function that writes Alertmanager's configuration. No test may send mail."""
    port, path = free_port(), tmp_path / "alertmanager.yml"
    monkeypatch.setattr(monitoring, "ALERTMANAGER_FILE", str(path))

    def write_config(**changed):
        mail = {"one_alert_email": "ops@example.org", "one_smtp_server": f"{LOOPBACK}:{port}"}
        login = {"one_smtp_user": "cloud@example.org", "one_smtp_password": PASSWORD}
        values = settings(**{**mail, **login, **changed})
        path.write_text(json.dumps(config.configure_alertmanager(values, "fe1", "192.0.2.11")))
        return path

    with Mailbox(LOOPBACK, port, "cloud@example.org", PASSWORD, tmp_path) as mailbox:
        monkeypatch.setenv("SSL_CERT_FILE", str(mailbox.certificate))
        yield write_config
    assert mailbox.mails == []


def test_mail_probe_passes_with_correct_settings_and_is_skipped_without_any(write):
    assert monitoring.probe_mail(OPTIONS) is None
    write()
    assert monitoring.probe_mail(OPTIONS) == {}
    write(one_alert_email="")
    assert monitoring.probe_mail(OPTIONS) is None


@pytest.mark.parametrize(
    ("changed", "words"),
    [
        ({"one_smtp_password": "wrong-password"}, "the login of cloud@example.org (535"),
        ({"one_smtp_user": ""}, "the sender ops@example.org (530"),
        ({"one_alert_email": "ops@example.org, unknown@example.org"}, "the recipient unknown@example.org (550"),
        ({"one_smtp_hello": "fe1"}, "need fully-qualified hostname"),
    ],
)
def test_smtp_rejection_is_reported_with_the_servers_reply(write, changed, words):
    write(**changed)
    found = monitoring.probe_mail(OPTIONS)
    assert (words in found["error"], found["temporary"], "wrong-password" in found["error"]) == (True, False, False)


def test_an_untrusted_certificate_is_reported(write, monkeypatch):
    write()
    monkeypatch.delenv("SSL_CERT_FILE")
    assert "the certificate of 127.0.0.1 is not trusted" in monitoring.probe_mail(OPTIONS)["error"]


def test_closed_port_and_missing_greeting_are_temporary_errors(write):
    with socket.create_server((LOOPBACK, 0)) as listener:
        write(one_smtp_server=f"{LOOPBACK}:{listener.getsockname()[1]}")
        assert "if it begins with TLS, use port 465" in monitoring.probe_mail({**OPTIONS, "timeout": 0.5})["error"]
    found = monitoring.probe_mail(OPTIONS)
    assert ("Connection refused" in found["error"], found["temporary"]) == (True, True)
    assert [prober.is_due("mail", age, {"failure": None, **found}) for age in (60, 120)] == [False, True]


def test_rejected_smtp_login_is_retried_early_only_after_a_config_change(write, tmp_path, monkeypatch):
    path = write(one_smtp_password="wrong-password")
    options = complete_probes({"timeout": 60, "monitoring": {"address": LOOPBACK, "servers": True}})
    mail = checks.probes(options)["mail"]
    monkeypatch.setattr(checks, "probes", lambda _options: {"mail": mail})
    own = replace(configure(tmp_path), probes=options, alertmanager=path)
    probing = prober.Prober(own)

    def probe():
        probing.run_once()
        return json.loads(own.results.read_text())["looks"]["mail"].get("error", "")

    assert "535" in probe()
    written = path.stat().st_mtime_ns
    os.utime(write(), ns=(written, written))
    assert "535" in probe()
    os.utime(path, ns=(written, written + 10**9))
    assert probe() == ""


@pytest.mark.parametrize(
    ("changed", "interval", "subject"),
    [({"one_smtp_password": "wrong"}, 3600, config.LOGIN_SUBJECT), ({"one_smtp_hello": "fe1"}, 600, "")],
)
def test_rejected_smtp_login_is_probed_hourly_and_gets_its_own_subject_label(
    write, tmp_path, changed, interval, subject
):
    write(**changed)
    found = monitoring.probe_mail(OPTIONS)
    assert [prober.is_due("mail", age, {"failure": None, **found}) for age in (interval - 1, interval)] == [False, True]
    (series,) = Timeline(tmp_path).run(10, probe_returns("fe1", "mail", **found)).series("nebula_problem")
    assert f'subject="{subject}"' in series


def test_timed_out_mail_probe_is_not_repeated_in_every_round():
    """A server may delay its reply to a wrong password."""
    assert [prober.is_due("mail", age, {"failure": "no response"}) for age in (20, 120)] == [False, True]
