"""The real Alertmanager with our configuration sends to a mail server and a webhook on the loopback address."""

import base64
import contextlib
import json
import os
import re
import signal
import subprocess
import threading
import time
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from types import SimpleNamespace
from urllib.parse import urlsplit
from urllib.request import ProxyHandler, build_opener

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._monitoring import alertmanager, chat, config
from ansible_collections.nebula.ha.plugins.module_utils._monitoring.alertmanager import (
    Alertmanager,
    AlertmanagerError,
    find_last_failure,
    find_undelivered,
)
from ansible_collections.nebula.ha.plugins.module_utils._network.proxy import Proxy
from ansible_collections.nebula.ha.plugins.modules import alert_silence, alert_test
from ansible_collections.nebula.ha.plugins.plugin_utils._settings.cloud_variables import read

from tests.support import debian_13
from tests.support.doubles.mailbox import Mailbox
from tests.support.pace import TIMEOUT_S
from tests.support.ports import free_port
from tests.support.zone.api import wait_for
from tests.unit.plugins.daemons.monitoring.timeline import FILES, ROOT

LOOPBACK = "127.0.0.1"
PROMETHEUS = ROOT / ".cache/prometheus/usr/bin/prometheus"
# To test another release, unpack Debian's package with dpkg-deb -x and name the directory in this variable.
UNPACKED = Path(os.environ.get("ALERTMANAGER_PACKAGE", ROOT / ".cache/prometheus-alertmanager"))
# Debian's Alertmanager reads its default templates from /usr/share.
LAUNCHER = (
    *("unshare", "--map-root-user", "--mount", "sh", "-c"),
    'mount --bind "$0/usr/share" /usr/share && exec "$0/usr/bin/prometheus-alertmanager" "$@"',
)
PASSWORD = "p\"a's\\s {{ wörd }} #"
TELEGRAM_RESPONSE = b'{"ok": true, "result": {"message_id": 1, "chat": {"id": -100}}}'


class Webhook(BaseHTTPRequestHandler):
    def do_POST(self):
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        self.server.received.append((self.path, self.headers["Authorization"], body))
        self.server.proxy_logins.append(self.headers["Proxy-Authorization"])
        self.send_response(400 if "broken" in self.path else 200)
        self.end_headers()
        if "broken" in self.path:
            self.wfile.write(f"Cannot POST {self.path}".encode())
        else:
            self.wfile.write(TELEGRAM_RESPONSE if "sendMessage" in self.path else b"ok")


def serve_webhook(stack):
    webhook = stack.enter_context(HTTPServer((LOOPBACK, 0), Webhook))
    webhook.received, webhook.proxy_logins = [], []
    threading.Thread(target=webhook.serve_forever, daemon=True).start()
    stack.callback(webhook.shutdown)
    return webhook


def settings(**given):
    return {name: read(name, given.get(name, "")) for name in config.ALERT_VARIABLES}


@pytest.fixture
def start(tmp_path, monkeypatch):
    monkeypatch.setattr(alertmanager, "TIMEOUT_S", TIMEOUT_S)
    with contextlib.ExitStack() as stack:
        smtp_port, port = free_port(), free_port()
        mailbox = stack.enter_context(Mailbox(LOOPBACK, smtp_port, "cloud@example.org", PASSWORD, tmp_path))
        webhook = serve_webhook(stack)

        def run(path="/hook", password=PASSWORD, beat="/beat", proxied=False, **more):
            # As a proxy, the webhook takes the requests for a second loopback address, on which nothing listens.
            server = f"{'127.0.0.2' if proxied else LOOPBACK}:{webhook.server_port}"
            proxy = Proxy(f"http://proxy:p%40ss-of-proxy@{LOOPBACK}:{webhook.server_port}" if proxied else "", ())
            values = settings(
                one_alert_email="Ops <ops@example.org>; b@example.org",
                one_smtp_server=f"{LOOPBACK}:{smtp_port}",
                one_smtp_user="cloud@example.org",
                one_smtp_password=password,
                one_alert_webhook=f"http://user:s%40cret@{server}{path}",
                one_heartbeat_url=f"http://{server}{beat}",
                one_alerts_ignored="ha_paused",
                **more,
            )
            document = config.configure_alertmanager(values, "fe1", "192.0.2.11", proxy)
            for route in (document["route"], *document["route"]["routes"]):
                route.update(group_wait="1s", group_interval="1s")
            (tmp_path / "config.yml").write_text(json.dumps(document).replace(config.DIRECTORY, str(FILES)))
            options = {
                "config.file": tmp_path / "config.yml",
                "storage.path": tmp_path,
                "web.listen-address": f"{LOOPBACK}:{port}",
                "cluster.listen-address": "",
            }
            too_old = more.get("one_alert_format") in chat.FIRST_RELEASE and "ALERTMANAGER_PACKAGE" not in os.environ
            package = debian_13.unpack("prometheus-alertmanager") if too_old else UNPACKED
            process = subprocess.Popen(
                [*LAUNCHER, package, *(f"--{k}={v}" for k, v in options.items())],
                env={"PATH": os.environ["PATH"], "SSL_CERT_FILE": mailbox.certificate},
                stderr=stack.enter_context((tmp_path / "log").open("w")),
            )
            stack.enter_context(process)
            stack.callback(process.kill)
            assert "Listening on" in wait_for(
                (tmp_path / "log").read_text, lambda log: "Listening on" in log, TIMEOUT_S
            )
            api, log = Alertmanager(LOOPBACK, port), (tmp_path / "log").read_text
            return SimpleNamespace(
                api=api, mailbox=mailbox, hooks=webhook.received, webhook=webhook, log=log, process=process
            )

        yield run


def fire(cloud, host, seconds=600, **labels):
    annotations = {"summary": f"{host} has failed", "description": "VM <b>ä</b> {{ .x }}", "history": "It was fenced."}
    labels = {"alertname": "NebulaHostFailed", "cloud": "One", "host": host, "severity": "warning", **labels}
    cloud.api.send_alert(labels, annotations, time.time() + seconds)


def subjects(cloud, count):
    return [mail.subject for mail in wait_for(lambda: cloud.mailbox.mails, lambda got: len(got) >= count, TIMEOUT_S)]


def silence(cloud, host, duration, create=True, check_mode=False):
    module = SimpleNamespace(params={"host": host, "duration": duration, "create": create}, check_mode=check_mode)
    return alert_silence.silence(cloud.api, module)


def test_peer_timeout_of_a_five_node_alertmanager_cluster_is_below_every_group_interval():
    """With a longer --cluster.peer-timeout, Alertmanager 0.25 sends most alerts and their resolutions twice."""
    unit = (FILES.parent / "templates/nebula-alertmanager.service.j2").read_text()
    wait = 4 * int(re.search(r"--cluster.peer-timeout=(\d+)s", unit)[1])
    root = config.configure_alertmanager(settings(), "fe1")["route"]
    routes = [{**root, **route} for route in ({}, *root["routes"])]
    intervals = [route["group_interval"] for route in routes if route["receiver"] == "operators"]
    assert wait < min(int(interval[:-1]) * {"s": 1, "m": 60}[interval[-1]] for interval in intervals)


def test_prometheus_drops_the_failure_alert_of_its_own_host(tmp_path):
    """A webhook stands in for Alertmanager. Once it has the last rule's alert twice, all rules have been evaluated."""
    own = "fe-1.lab"
    alerts = [("NebulaHostFailed", host) for host in (own, f"{own}2", "fe-1-lab")] + [("NebulaQuorumLost", own)]
    rules = [{"alert": name, "expr": "vector(1)", "labels": {"host": host}} for name, host in alerts]
    (tmp_path / "rules.yml").write_text(json.dumps({"groups": [{"name": "test", "interval": "1s", "rules": rules}]}))
    with contextlib.ExitStack() as stack:
        webhook = serve_webhook(stack)
        document = {**config.configure_prometheus(own, LOOPBACK, [LOOPBACK]), "scrape_configs": []}
        document["alerting"]["alertmanagers"][0]["static_configs"] = [
            {"targets": [f"{LOOPBACK}:{webhook.server_port}"]}
        ]
        (tmp_path / "prometheus.yml").write_text(json.dumps(document).replace(config.DIRECTORY, str(tmp_path)))
        options = "--config.file=prometheus.yml --storage.tsdb.path=data --rules.alert.resend-delay=1s"
        command = [PROMETHEUS, *options.split(), f"--web.listen-address={LOOPBACK}:0"]
        stack.callback(stack.enter_context(subprocess.Popen(command, cwd=tmp_path)).kill)

        def list_received():
            labels = (alert["labels"] for *_, sent in webhook.received for alert in sent)
            return [(one["alertname"], one["host"]) for one in labels]

        assert set(wait_for(list_received, lambda got: got.count(alerts[-1]) > 1, TIMEOUT_S)) == set(alerts[1:])


def test_alertmanager_drops_the_failure_alert_of_its_own_host(start):
    cloud = start()
    fire(cloud, "fe1")
    fire(cloud, "fe10")
    subjects(cloud, 1)
    fire(cloud, "fe10", 0)
    assert subjects(cloud, 2) == ["[One] fe10 has failed", "[One] Resolved: fe10 has failed"]


def test_firing_and_resolved_alert_each_send_one_plain_text_mail(start):
    cloud = start()
    fire(cloud, "node1")
    subjects(cloud, 1)
    fire(cloud, "node1", 0)
    assert subjects(cloud, 2) == ["[One] node1 has failed", "[One] Resolved: node1 has failed"]
    first, last = cloud.mailbox.mails
    assert (first.sender, first.recipients) == ("cloud@example.org", ["ops@example.org", "b@example.org"])
    assert (first.text.strip(), first.has_html) == ("VM <b>ä</b> {{ .x }}", False)
    assert last.text.split("\n")[:3] == ["Resolved: node1 has failed", "", "It was fenced."]
    path, login, body = wait_for(lambda: cloud.hooks, bool, TIMEOUT_S)[0]
    assert (path, base64.b64decode(login.split()[1]), body["status"]) == ("/hook", b"user:s@cret", "firing")


def test_silenced_and_ignored_alerts_and_the_heartbeat_send_no_mail(start):
    cloud = start()
    assert not silence(cloud, "node2", 600, create=False)
    assert silence(cloud, "node2", 600, check_mode=True)
    assert silence(cloud, "node1", 6000)
    fire(cloud, "node1")
    fire(cloud, "node3", code="ha_paused")
    cloud.api.send_alert({"alertname": "NebulaHeartbeat", "cloud": "One"}, {}, time.time() + 600)
    assert wait_for(lambda: cloud.hooks, bool, TIMEOUT_S)[0][0] == "/beat"
    fire(cloud, "node2")
    assert subjects(cloud, 1) == ["[One] node2 has failed"]
    assert silence(cloud, "node1", 2, create=False)
    assert subjects(cloud, 2) == ["[One] node2 has failed", "[One] node1 has failed"]


def test_alert_about_a_rejected_smtp_login_is_not_mailed(start):
    cloud = start()
    labels = {"alertname": "NebulaAdvice", "severity": "advice", "code": "alerts_undelivered"}
    fire(cloud, "fe2", subject=config.LOGIN_SUBJECT, **labels)
    assert wait_for(lambda: cloud.hooks, bool, TIMEOUT_S)[0][2]["receiver"] == "no_mail"
    fire(cloud, "fe3", **labels)
    assert subjects(cloud, 1) == ["[One] fe3 has failed"]


def test_alertmanager_silence_for_a_cloud_shutdown_does_not_mute_the_test_alert(start):
    cloud = start()
    assert silence(cloud, "", 600)
    fire(cloud, "node1")
    alert_test.deliver(cloud.api, "One", ["email", "webhook"], TIMEOUT_S)
    assert [subject.startswith("[One] Test alert from ") for subject in subjects(cloud, 1)] == [True]


def test_heartbeat_does_not_count_as_the_test_alert_and_resumes_afterwards(start, monkeypatch):
    """The webhook gets no test alert, and a heartbeat becomes due while the test waits."""
    cloud = start()
    send, heartbeat = cloud.api.send_alert, {"alertname": "NebulaHeartbeat", "cloud": "One"}
    monkeypatch.setattr(cloud.api, "send_alert", lambda *_alert: send(heartbeat, {}, time.time() + 600))
    with pytest.raises(AlertmanagerError, match="Nothing was sent by webhook"):
        alert_test.deliver(cloud.api, "One", ["webhook"], 5)
    assert wait_for(lambda: [path for path, *_rest in cloud.hooks], bool, TIMEOUT_S) == ["/beat"]


def test_heartbeat_resumes_as_soon_as_the_test_alert_is_accepted(start):
    cloud = start()
    alert_test.deliver(cloud.api, "One", ["webhook"], 600)
    cloud.api.send_alert({"alertname": "NebulaHeartbeat", "cloud": "One"}, {}, time.time() + 600)
    assert wait_for(lambda: "/beat" in [path for path, *_rest in cloud.hooks], bool, TIMEOUT_S)


def test_heartbeat_resumes_after_a_killed_test_with_a_long_timeout(start, monkeypatch):
    cloud = start()
    monkeypatch.setattr(alert_test, "WEBHOOK_LIMIT_S", 5)
    monkeypatch.setattr(cloud.api, "send_alert", lambda *_alert: None)
    # A killed test does not end its silence.
    monkeypatch.setattr(cloud.api, "find_silences", lambda _matchers: [])
    with pytest.raises(AlertmanagerError, match="Nothing was sent by webhook within 5 s"):
        alert_test.deliver(cloud.api, "One", ["email", "webhook"], 3600)
    Alertmanager.send_alert(cloud.api, {"alertname": "NebulaHeartbeat", "cloud": "One"}, {}, time.time() + 600)
    assert wait_for(lambda: [path for path, *_rest in cloud.hooks], bool, TIMEOUT_S) == ["/beat"]


def test_heartbeat_resumes_while_the_test_waits_for_another_receiver(start, monkeypatch):
    cloud = start()
    count = cloud.api.count_requests

    def count_with_slow_chat():
        sent, failed = count()
        if cloud.hooks:
            cloud.api.send_alert({"alertname": "NebulaHeartbeat", "cloud": "One"}, {}, time.time() + 600)
        sent["slack"] = sum(path == "/beat" for path, *_rest in cloud.hooks)
        return sent, failed

    monkeypatch.setattr(cloud.api, "count_requests", count_with_slow_chat)
    assert alert_test.deliver(cloud.api, "One", ["webhook", "slack"], 60) < 60


@pytest.mark.parametrize(
    ("wrong", "kind", "cause"),
    [({"password": "wrong-password"}, "email", "535"), ({"path": "/broken/token123"}, "webhook", "400")],
)
def test_delivery_failure_reports_its_cause_without_secrets(start, tmp_path, wrong, kind, cause):
    cloud = start(**wrong)
    with pytest.raises(AlertmanagerError, match=f"Sending by {kind} failed"):
        alert_test.deliver(cloud.api, "One", ["email", "webhook"], TIMEOUT_S)
    found = wait_for(lambda: find_last_failure((tmp_path / "log").read_text()), bool, TIMEOUT_S)
    assert cause in found
    assert [secret for secret in ("wrong-password", "token123", "cret") if secret in found] == []


@pytest.mark.parametrize(
    ("given", "smarthost", "starttls", "sender"),
    [
        ({}, "mail:25", True, "ops@example.org"),
        ({"one_smtp_user": "DOMAIN\\cloud", "one_smtp_password": "x"}, "mail:587", True, "ops@example.org"),
        ({"one_smtp_server": "smtps://mail", "one_smtp_from": "a@b.org"}, "mail:465", False, "a@b.org"),
        ({"one_smtp_port": 465, "one_smtp_user": "cloud"}, "mail:465", False, "ops@example.org"),
        ({"one_smtp_tls": "no"}, "mail:25", False, "ops@example.org"),
    ],
)
def test_mail_settings_have_defaults(given, smarthost, starttls, sender):
    values = settings(**{"one_alert_email": "ops@example.org", "one_smtp_server": "mail", **given})
    (mail,) = config.configure_alertmanager(values, "fe1")["receivers"][0]["email_configs"]
    assert (mail["smarthost"], mail["require_tls"], mail["from"]) == (smarthost, starttls, sender)


@pytest.mark.parametrize(
    ("host", "given", "greeting"),
    [
        ("fe1", {}, "[192.0.2.11]"),
        ("192.0.2.11", {"one_service_name": "cloud"}, "[192.0.2.11]"),
        ("fe1", {"one_service_name": "cloud.example.org"}, "cloud.example.org"),
        ("fe1.example.org", {"one_service_name": "cloud.example.org"}, "fe1.example.org"),
        ("fe1.example.org", {"one_smtp_hello": "out.example.org"}, "out.example.org"),
    ],
)
def test_smtp_greeting_is_an_fqdn_or_an_address_literal(host, given, greeting):
    values = settings(one_alert_email="ops@example.org", one_smtp_server="relay.example.org:25", **given)
    (mail,) = config.configure_alertmanager(values, host, "192.0.2.11")["receivers"][0]["email_configs"]
    assert mail["hello"] == greeting


def test_failed_alert_deliveries_are_reported_from_alertmanagers_log_until_it_reloads(start):
    cloud = start(path="/broken/token123", password="wrong-password")
    cloud.api.send_alert({"alertname": "NebulaHeartbeat", "cloud": "One"}, {}, time.time() + 600)
    fire(cloud, "node1")
    found = wait_for(lambda: find_undelivered(cloud.log()), lambda got: len(got) > 1, TIMEOUT_S)
    assert (set(found), found["webhook"]) == ({"email", "webhook"}, "unexpected status code 400")
    assert "535" in found["email"]
    assert silence(cloud, "node1", 600)
    cloud.process.send_signal(signal.SIGHUP)
    assert wait_for(lambda: find_undelivered(cloud.log()), lambda got: not got, TIMEOUT_S) == {}


def test_heartbeat_failure_is_distinguished_from_webhook_failure(start):
    cloud = start(beat="/broken")
    cloud.api.send_alert({"alertname": "NebulaHeartbeat", "cloud": "One"}, {}, time.time() + 600)
    assert list(wait_for(lambda: find_undelivered(cloud.log()), bool, TIMEOUT_S)) == ["heartbeat"]


def read_card(body):
    return tuple(block["text"] for block in body["attachments"][0]["content"]["body"])


MARKUP = "VM ä <!channel> & [x](http://y) *b* `c`"
# For each integration: how to read the title and the text from a request, and MARKUP as it must arrive.
CHATS = {
    "slack": (
        lambda body: (body["attachments"][0]["title"], body["attachments"][0]["text"]),
        "VM ä &lt;!channel&gt; &amp; [x](http://y) *b* `c`",
    ),
    "discord": (
        lambda body: (body["embeds"][0]["title"].replace("\\[", "["), body["embeds"][0]["description"]),
        r"VM ä \<!channel> & \[x](http://y) \*b\* \`c\`",
    ),
    "telegram": (lambda body: tuple(body["text"].split("\n\n", 1)), MARKUP),
    "msteams": (lambda body: (body["title"], body["text"]), "VM ä < !channel> & [x] (http://y) *b* `c`"),
    "msteamsv2": (read_card, "VM ä < !channel> & [x] (http://y) *b* `c`"),
}


@pytest.mark.parametrize("integration", CHATS)
def test_chat_gets_firing_and_resolved_alerts_escaped_and_truncated(start, integration):
    parse, escaped = CHATS[integration]
    path = "/bot1:token/sendMessage?chat_id=-100" if integration == "telegram" else "/hook?sp=%2Ftriggers&sig=a_b"
    cloud = start(path=path, one_alert_format=integration)
    labels = {"alertname": "NebulaHostFailed", "cloud": "One", "host": "node1"}
    annotations = {"summary": "node1 has failed", "description": f"{MARKUP} {'ü' * 5000}", "history": "It was fenced."}
    for count, seconds in enumerate((600, 0), 1):
        cloud.api.send_alert(labels, annotations, time.time() + seconds)
        assert len(wait_for(lambda: cloud.hooks, lambda got, count=count: len(got) >= count, TIMEOUT_S)) == count
    (title, text), (last_title, last_text) = (parse(body) for _path, _login, body in cloud.hooks)
    assert (title, last_title) == ("[One] node1 has failed", "[One] Resolved: node1 has failed")
    assert (text.rstrip("ü"), 3000 < len(text) < 3900) == (f"{escaped} ", True)
    assert " ".join(last_text.split()) == "Resolved: node1 has failed It was fenced."
    requested, _login, body = cloud.hooks[0]
    if integration == "telegram":
        assert (requested, body["chat_id"], body.get("parse_mode", "")) == ("/bot1:token/sendMessage", "-100", "")
    else:
        assert requested == path
    alert_test.deliver(cloud.api, "One", [integration], TIMEOUT_S)


@pytest.mark.parametrize("integration", ["webhook", *CHATS])
def test_alerts_and_the_heartbeat_use_the_proxy_and_hide_its_password(start, integration):
    cloud = start(path="/bot1:token/sendMessage?chat_id=-100", proxied=True, one_alert_format=integration)
    cloud.api.send_alert({"alertname": "NebulaHeartbeat", "cloud": "One"}, {}, time.time() + 600)
    fire(cloud, "node1")
    logins = wait_for(lambda: cloud.webhook.proxy_logins, lambda got: len(got) > 1, TIMEOUT_S)
    assert {base64.b64decode(login.split()[1]) for login in logins} == {b"proxy:p@ss-of-proxy"}
    assert {urlsplit(url).path for url, _login, _body in cloud.hooks} == {"/beat", "/bot1:token/sendMessage"}
    with build_opener(ProxyHandler({})).open(f"http://{LOOPBACK}:{cloud.api.port}/api/v2/status") as response:
        shown = response.read().decode()
    assert ("proxy_url" in shown, "of-proxy" in shown + cloud.log()) == (True, False)


def test_webhook_url_exempted_from_the_proxy_is_requested_directly():
    values = settings(one_alert_webhook="https://hooks.example.org/x", one_heartbeat_url="https://example.com/x")
    proxy = Proxy.build("http://proxy:3128", ["example.org"])
    operators, _events, heartbeat, *_rest = config.configure_alertmanager(values, "fe1", "", proxy)["receivers"]
    assert "http_config" not in operators["webhook_configs"][0]
    assert heartbeat["webhook_configs"][0]["http_config"] == {"proxy_url": "http://proxy:3128"}
