# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build the configuration of Prometheus (2.42, 2.53) and Alertmanager (0.25, 0.28). No I/O.

The results are written as JSON, which is valid YAML, so that no value needs quoting.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from typing import Any
from urllib.parse import unquote, urlsplit

from .._network.proxy import Proxy
from . import chat
from .settings import ALERTMANAGER_PORT, EXPORTER_PORT, NODE_EXPORTER_PORT, PROMETHEUS_PORT

DIRECTORY = "/etc/nebula-ha/monitoring"
ALERTMANAGER_FILE = f"{DIRECTORY}/alertmanager.yml"
SMTP_PORT, SUBMISSION_PORT, IMPLICIT_TLS_PORT = 25, 587, 465
NO_PROXY = Proxy()
# Alerts that report something that happened. Their end is no news.
EVENT_ALERTS = "NebulaVmRestarted|NebulaTest"
# The label `subject` of the alert about a login that the mail server rejects.
LOGIN_SUBJECT = "SMTP login"
ALERT_VARIABLES = (
    "one_alert_email",
    "one_alert_format",
    "one_alert_webhook",
    "one_alerts_ignored",
    "one_heartbeat_url",
    "one_service_name",
    "one_smtp_from",
    "one_smtp_hello",
    "one_smtp_password",
    "one_smtp_port",
    "one_smtp_server",
    "one_smtp_tls",
    "one_smtp_user",
)


def list_targets(
    cloud: str, addresses: Mapping[str, str], frontends: Sequence[str], agent_port: int
) -> list[dict[str, Any]]:
    """Return the scrape targets in the format of Prometheus's file and HTTP discovery."""
    jobs = (
        # The interval of this job is part of the delay before an alert.
        ("nebula-health", frontends, EXPORTER_PORT, "5s"),
        ("nebula-raft", frontends, agent_port, "30s"),
        ("nebula-node", addresses, NODE_EXPORTER_PORT, "30s"),
    )
    return [
        {
            "targets": [f"{addresses[name]}:{port}"],
            "labels": {
                "job": job,
                "cloud": cloud,
                "instance": name,
                "__scrape_interval__": interval,
                "__scrape_timeout__": "4s",
            },
        }
        for job, names, port, interval in jobs
        for name in names
    ]


def configure_prometheus(host: str, own: str, frontends: Sequence[str]) -> dict[str, Any]:
    """Return the configuration of the Prometheus on a host with the address `own`. It alerts every Alertmanager."""
    return {
        "global": {"scrape_interval": "30s", "evaluation_interval": "30s"},
        "rule_files": [f"{DIRECTORY}/rules.yml"],
        "alerting": {
            # The other front-ends report this host's failure. Prometheus repeats a resolved alert for 15 minutes, so a
            # host that is cut off again in that time would announce the end of the new failure.
            "alert_relabel_configs": [
                {
                    "source_labels": ["alertname", "host"],
                    "regex": f"NebulaHostFailed;{re.escape(host)}",
                    "action": "drop",
                }
            ],
            "alertmanagers": [
                {"timeout": "3s", "static_configs": [{"targets": [f"{one}:{ALERTMANAGER_PORT}" for one in frontends]}]}
            ],
        },
        "scrape_configs": [
            {"job_name": "nebula", "file_sd_configs": [{"files": [f"{DIRECTORY}/targets.json"]}]},
            {"job_name": "alertmanager", "static_configs": [{"targets": [f"{own}:{ALERTMANAGER_PORT}"]}]},
            {"job_name": "prometheus", "static_configs": [{"targets": [f"127.0.0.1:{PROMETHEUS_PORT}"]}]},
        ],
    }


def configure_alertmanager(
    values: Mapping[str, Any], host: str, address: str = "", proxy: Proxy = NO_PROXY
) -> dict[str, Any]:
    """Return the configuration for the ALERT_VARIABLES, with the operators' receiver first. It contains secrets."""
    advice = {"group_by": ["cloud"], "group_wait": "1m", "repeat_interval": "7d"}
    routes: list[dict[str, Any]] = [
        {
            "matchers": ['alertname="NebulaHeartbeat"'],
            "receiver": "heartbeat",
            "group_by": ["alertname"],
            "group_interval": "15s",
            "repeat_interval": "1m",
        },
        # The other front-ends report this host's failure. During a long outage, the alert would expire here.
        {"matchers": ['alertname="NebulaHostFailed"', f'host="{host}"'], "receiver": "nobody"},
        # A group of its own, so that this message never waits for the interval of the host's other alerts.
        # Its interval must exceed the last Alertmanager's wait for its peers. That one sends what it saw before the
        # wait, so it would report the failure again after its end: https://github.com/prometheus/alertmanager/pull/3283
        {
            "matchers": ['alertname="NebulaHostFailed"'],
            "group_by": ["cloud", "alertname", "host"],
            "group_wait": "5s",
            "group_interval": "30s",
        },
        {
            "matchers": [f'alertname=~"{EVENT_ALERTS}"'],
            "receiver": "events",
            "group_by": ["cloud", "alertname", "test"],
        },
        # Alertmanager would try to mail this alert several times a minute, with the password that is rejected.
        {"matchers": ['code="alerts_undelivered"', f'subject="{LOGIN_SUBJECT}"'], "receiver": "no_mail", **advice},
        {"matchers": ['severity="advice"'], **advice},
    ]
    if values["one_alerts_ignored"]:
        codes = "|".join(values["one_alerts_ignored"])
        routes.insert(0, {"matchers": [f'code=~"{codes}"'], "receiver": "nobody"})
    url, hello = values["one_heartbeat_url"], choose_greeting(values, host, address)
    heartbeat = [_configure_webhook(chat.WEBHOOK, url, proxy, resolved=False)] if url else []
    return {
        "templates": [f"{DIRECTORY}/mail.tmpl"],
        "route": {
            "receiver": "operators",
            "group_by": ["cloud", "host"],
            "group_wait": "10s",
            "group_interval": "1m",
            "repeat_interval": "12h",
            "routes": routes,
        },
        "receivers": [
            _configure_receiver("operators", values, hello, proxy, resolved=True),
            _configure_receiver("events", values, hello, proxy, resolved=False),
            {"name": "heartbeat", "webhook_configs": heartbeat},
            {"name": "nobody"},
            _configure_receiver("no_mail", {**values, "one_alert_email": []}, hello, proxy, resolved=True),
        ],
    }


def list_integrations(receiver: Mapping[str, Any]) -> list[str]:
    """Return the integrations of a receiver, as Alertmanager's metrics and log name them."""
    return [key.removesuffix("_configs") for key, entries in receiver.items() if key.endswith("_configs") and entries]


def _configure_receiver(
    name: str, values: Mapping[str, Any], hello: str, proxy: Proxy, resolved: bool
) -> dict[str, Any]:
    url = values["one_alert_webhook"]
    integration = chat.choose_integration(url, values.get("one_alert_format", chat.AUTO)) if url else chat.WEBHOOK
    return {
        "name": name,
        "email_configs": [_configure_mail(values, hello, resolved)] if values["one_alert_email"] else [],
        f"{integration}_configs": [_configure_webhook(integration, url, proxy, resolved)] if url else [],
    }


def _configure_mail(values: Mapping[str, Any], hello: str, resolved: bool) -> dict[str, Any]:
    server, user = choose_smarthost(values), values["one_smtp_user"]
    mail = {
        "to": ", ".join(values["one_alert_email"]),
        "from": choose_sender(values),
        "smarthost": server,
        "hello": hello,
        # This option means STARTTLS, which a server does not offer on a connection that is already encrypted.
        "require_tls": values["one_smtp_tls"] and not server.endswith(f":{IMPLICIT_TLS_PORT}"),
        "send_resolved": resolved,
        "headers": {"Subject": '{{ template "nebula.subject" . }}', "Auto-Submitted": "auto-generated"},
        "text": '{{ template "nebula.text" . }}',
        # Plain text only, because messages contain the names of VMs.
        "html": "",
    }
    return {**mail, "auth_username": user, "auth_password": values["one_smtp_password"]} if user else mail


def choose_sender(values: Mapping[str, Any]) -> str:
    """Return the sender's address. Most providers accept only the address of the account that logs in."""
    user = values["one_smtp_user"]
    account = user if re.fullmatch(r"[\w.+-]+@[\w.-]+", user) else ""
    return str(values["one_smtp_from"] or account or values["one_alert_email"][0])


def choose_smarthost(values: Mapping[str, Any]) -> str:
    """Return the mail server as HOST:PORT."""
    server = str(values.get("one_smtp_server") or "")
    usual = SUBMISSION_PORT if values.get("one_smtp_user") else SMTP_PORT
    return server if ":" in server else f"{server}:{values.get('one_smtp_port') or usual}"


def choose_greeting(values: Mapping[str, Any], host: str, address: str) -> str:
    """Return the name for EHLO. RFC 5321 requires a full domain name or an address literal, and many relays insist."""
    if values.get("one_smtp_hello"):
        return str(values["one_smtp_hello"])
    for name in (host, values.get("one_service_name") or "", address):
        if re.fullmatch(r"([A-Za-z0-9-]+\.)+[A-Za-z][A-Za-z0-9-]*", name):
            return name
    return f"[{address}]" if address else host


def _configure_webhook(integration: str, url: str, proxy: Proxy, resolved: bool) -> dict[str, Any]:
    """Move credentials out of the URL, which Alertmanager 0.25 logs when a request fails."""
    parts = urlsplit(url)
    client: dict[str, Any] = {}
    if parts.username is not None:
        client["basic_auth"] = {"username": unquote(parts.username), "password": unquote(parts.password or "")}
    if through := proxy.for_url(url):
        client["proxy_url"] = through
    target = chat.configure_target(integration, parts._replace(netloc=parts.netloc.rpartition("@")[2]).geturl())
    return {**target, "send_resolved": resolved, **({"http_config": client} if client else {})}
