"""The real Alertmanager with our configuration sends to a mail server and a webhook on the loopback address."""

import base64
import contextlib
import json
import os
import re
import subprocess
import threading
import time
from http.server import BaseHTTPRequestHandler, HTTPServer
from types import SimpleNamespace

import pytest
from ansible_collections.nebula.ha.plugins.module_utils.monitoring import config
from ansible_collections.nebula.ha.plugins.module_utils.monitoring.alertmanager import (
    Alertmanager,
    AlertmanagerError,
    find_last_failure,
)
from ansible_collections.nebula.ha.plugins.modules import alert_silence, alert_test
from ansible_collections.nebula.ha.plugins.plugin_utils.settings import read

from tests.monitoring.mailbox import Mailbox
from tests.monitoring.timeline import FILES, ROOT
from tests.ports import free_port
from tests.zone.ask import wait_for

HERE = "127.0.0.1"
PROMETHEUS = ROOT / ".cache/prometheus/usr/bin/prometheus"
UNPACKED = ROOT / ".cache/prometheus-alertmanager"
# Debian's build reads its default templates from /usr/share.
LAUNCHER = (
    *("unshare", "--map-root-user", "--mount", "sh", "-c"),
    'mount --bind "$0/usr/share" /usr/share && exec "$0/usr/bin/prometheus-alertmanager" "$@"',
    UNPACKED,
)
PASSWORD = "p\"a's\\s {{ wörd }} #"
WAIT_S = 120


class Webhook(BaseHTTPRequestHandler):
    def do_POST(self):
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        self.server.received.append((self.path, self.headers["Authorization"], body))
        self.send_response(400 if "broken" in self.path else 200)
        self.end_headers()


def serve_webhook(stack):
    webhook = stack.enter_context(HTTPServer((HERE, 0), Webhook))
    webhook.received = []
    threading.Thread(target=webhook.serve_forever, daemon=True).start()
    stack.callback(webhook.shutdown)
    return webhook


def settings(**given):
    return {name: read(name, given.get(name, "")) for name in config.ALERT_VARIABLES}


@pytest.fixture
def start(tmp_path):
    with contextlib.ExitStack() as stack:
        smtp_port, port = free_port(), free_port()
        mailbox = stack.enter_context(Mailbox(HERE, smtp_port, "cloud@example.org", PASSWORD, tmp_path))
        webhook = serve_webhook(stack)

        def run(path="/hook", password=PASSWORD):
            values = settings(
                one_alert_email="Ops <ops@example.org>; b@example.org",
                one_smtp_server=f"{HERE}:{smtp_port}",
                one_smtp_user="cloud@example.org",
                one_smtp_password=password,
                one_alert_webhook=f"http://user:s%40cret@{HERE}:{webhook.server_port}{path}",
                one_heartbeat_url=f"http://{HERE}:{webhook.server_port}/beat",
                one_alerts_ignored="ha_paused",
            )
            document = config.configure_alertmanager(values, "fe1")
            for route in (document["route"], *document["route"]["routes"]):
                route.update(group_wait="1s", group_interval="1s")
            (tmp_path / "config.yml").write_text(json.dumps(document).replace(config.DIRECTORY, str(FILES)))
            options = {
                "config.file": tmp_path / "config.yml",
                "storage.path": tmp_path,
                "web.listen-address": f"{HERE}:{port}",
                "cluster.listen-address": "",
            }
            process = subprocess.Popen(
                [*LAUNCHER, *(f"--{k}={v}" for k, v in options.items())],
                env={"PATH": os.environ["PATH"], "SSL_CERT_FILE": mailbox.certificate},
                stderr=stack.enter_context((tmp_path / "log").open("w")),
            )
            stack.enter_context(process)
            stack.callback(process.kill)
            assert "Listening on" in wait_for((tmp_path / "log").read_text, lambda log: "Listening on" in log, WAIT_S)
            return SimpleNamespace(api=Alertmanager(HERE, port), mailbox=mailbox, hooks=webhook.received)

        yield run


def fire(cloud, host, seconds=600, **labels):
    annotations = {"summary": f"{host} has failed", "description": "VM <b>ä</b> {{ .x }}", "history": "It was fenced."}
    labels = {"alertname": "NebulaHostFailed", "cloud": "One", "host": host, "severity": "warning", **labels}
    cloud.api.send_alert(labels, annotations, time.time() + seconds)


def subjects(cloud, count):
    return [mail.subject for mail in wait_for(lambda: cloud.mailbox.mails, lambda got: len(got) >= count, WAIT_S)]


def silence(cloud, host, duration, create=True, check_mode=False):
    module = SimpleNamespace(params={"host": host, "duration": duration, "create": create}, check_mode=check_mode)
    return alert_silence.silence(cloud.api, module)


def test_the_last_of_five_alertmanagers_waits_less_than_the_interval_of_any_resolved_message():
    """Otherwise Alertmanager 0.25 sends most alerts, and their ends, a second time."""
    unit = (FILES.parent / "templates/nebula-alertmanager.service.j2").read_text()
    wait = 4 * int(re.search(r"--cluster.peer-timeout=(\d+)s", unit)[1])
    root = config.configure_alertmanager(settings(), "fe1")["route"]
    routes = [{**root, **route} for route in ({}, *root["routes"])]
    intervals = [route["group_interval"] for route in routes if route["receiver"] == "operators"]
    assert wait < min(int(interval[:-1]) * {"s": 1, "m": 60}[interval[-1]] for interval in intervals)


def test_prometheus_leaves_its_own_hosts_failure_to_the_others(tmp_path):
    """The webhook takes Alertmanager's place. Two deliveries of the last rule's alert span a whole evaluation."""
    own = "fe-1.lab"
    alerts = [("NebulaHostFailed", host) for host in (own, f"{own}2", "fe-1-lab")] + [("NebulaQuorumLost", own)]
    rules = [{"alert": name, "expr": "vector(1)", "labels": {"host": host}} for name, host in alerts]
    (tmp_path / "rules.yml").write_text(json.dumps({"groups": [{"name": "test", "interval": "1s", "rules": rules}]}))
    with contextlib.ExitStack() as stack:
        webhook = serve_webhook(stack)
        document = {**config.configure_prometheus(own, HERE, [HERE]), "scrape_configs": []}
        document["alerting"]["alertmanagers"][0]["static_configs"] = [{"targets": [f"{HERE}:{webhook.server_port}"]}]
        (tmp_path / "prometheus.yml").write_text(json.dumps(document).replace(config.DIRECTORY, str(tmp_path)))
        options = "--config.file=prometheus.yml --storage.tsdb.path=data --rules.alert.resend-delay=1s"
        command = [PROMETHEUS, *options.split(), f"--web.listen-address={HERE}:0"]
        stack.callback(stack.enter_context(subprocess.Popen(command, cwd=tmp_path)).kill)

        def list_received():
            labels = (alert["labels"] for *_, sent in webhook.received for alert in sent)
            return [(one["alertname"], one["host"]) for one in labels]

        assert set(wait_for(list_received, lambda got: got.count(alerts[-1]) > 1, WAIT_S)) == set(alerts[1:])


def test_alertmanager_leaves_its_own_hosts_failure_to_the_others(start):
    cloud = start()
    fire(cloud, "fe1")
    fire(cloud, "fe10")
    subjects(cloud, 1)
    fire(cloud, "fe10", 0)
    assert subjects(cloud, 2) == ["[One] fe10 has failed", "[One] Resolved: fe10 has failed"]


def test_a_failure_and_its_end_are_one_plain_mail_each(start):
    cloud = start()
    fire(cloud, "node1")
    subjects(cloud, 1)
    fire(cloud, "node1", 0)
    assert subjects(cloud, 2) == ["[One] node1 has failed", "[One] Resolved: node1 has failed"]
    first, last = cloud.mailbox.mails
    assert (first.sender, first.recipients) == ("cloud@example.org", ["ops@example.org", "b@example.org"])
    assert (first.text.strip(), first.has_html) == ("VM <b>ä</b> {{ .x }}", False)
    assert last.text.split("\n")[:3] == ["Resolved: node1 has failed", "", "It was fenced."]
    path, login, body = wait_for(lambda: cloud.hooks, bool, WAIT_S)[0]
    assert (path, base64.b64decode(login.split()[1]), body["status"]) == ("/hook", b"user:s@cret", "firing")


def test_silenced_and_ignored_alerts_and_the_heartbeat_send_no_mail(start):
    cloud = start()
    assert not silence(cloud, "node2", 600, create=False)
    assert silence(cloud, "node2", 600, check_mode=True)
    assert silence(cloud, "node1", 6000)
    fire(cloud, "node1")
    fire(cloud, "node3", code="ha_paused")
    cloud.api.send_alert({"alertname": "NebulaHeartbeat", "cloud": "One"}, {}, time.time() + 600)
    assert wait_for(lambda: cloud.hooks, bool, WAIT_S)[0][0] == "/beat"
    fire(cloud, "node2")
    assert subjects(cloud, 1) == ["[One] node2 has failed"]
    assert silence(cloud, "node1", 2, create=False)
    assert subjects(cloud, 2) == ["[One] node2 has failed", "[One] node1 has failed"]


def test_a_test_alert_passes_the_silence_of_a_shutdown(start):
    cloud = start()
    assert silence(cloud, "", 600)
    fire(cloud, "node1")
    alert_test.deliver(cloud.api, "One", ["email", "webhook"], WAIT_S)
    assert [subject.startswith("[One] Test alert from ") for subject in subjects(cloud, 1)] == [True]


@pytest.mark.parametrize(
    ("wrong", "kind", "cause"),
    [({"password": "wrong-password"}, "email", "535"), ({"path": "/broken/token123"}, "webhook", "400")],
)
def test_a_failed_delivery_names_its_cause_and_no_secret(start, tmp_path, wrong, kind, cause):
    cloud = start(**wrong)
    with pytest.raises(AlertmanagerError, match=f"Sending by {kind} failed"):
        alert_test.deliver(cloud.api, "One", ["email", "webhook"], WAIT_S)
    found = wait_for(lambda: find_last_failure((tmp_path / "log").read_text()), bool, WAIT_S)
    assert cause in found
    assert [secret for secret in ("wrong-password", "token123", "cret") if secret in found] == []


@pytest.mark.parametrize(
    ("given", "smarthost", "starttls", "sender"),
    [
        ({}, "mail:25", True, "ops@example.org"),
        ({"one_smtp_user": "DOMAIN\\cloud", "one_smtp_password": "x"}, "mail:587", True, "ops@example.org"),
        ({"one_smtp_server": "smtps://mail", "one_smtp_from": "a@b.org"}, "mail:465", False, "a@b.org"),
        ({"one_smtp_tls": "no"}, "mail:25", False, "ops@example.org"),
    ],
)
def test_mail_defaults(given, smarthost, starttls, sender):
    values = settings(**{"one_alert_email": "ops@example.org", "one_smtp_server": "mail", **given})
    (mail,) = config.configure_alertmanager(values, "fe1")["receivers"][0]["email_configs"]
    assert (mail["smarthost"], mail["require_tls"], mail["from"]) == (smarthost, starttls, sender)
