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

from .settings import ALERTMANAGER_PORT, EXPORTER_PORT, NODE_EXPORTER_PORT, PROMETHEUS_PORT

DIRECTORY = "/etc/nebula-ha/monitoring"
SMTP_PORT, SUBMISSION_PORT, IMPLICIT_TLS_PORT = 25, 587, 465
# Alerts that report something that happened. Their end is no news.
EVENT_ALERTS = "NebulaVmRestarted|NebulaTest"
ALERT_VARIABLES = (
    "one_alert_email",
    "one_alert_webhook",
    "one_alerts_ignored",
    "one_heartbeat_url",
    "one_smtp_from",
    "one_smtp_password",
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


def configure_alertmanager(values: Mapping[str, Any], host: str) -> dict[str, Any]:
    """Return Alertmanager's configuration for the ALERT_VARIABLES. It contains secrets."""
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
        {"matchers": ['severity="advice"'], "group_by": ["cloud"], "group_wait": "1m", "repeat_interval": "7d"},
    ]
    if values["one_alerts_ignored"]:
        codes = "|".join(values["one_alerts_ignored"])
        routes.insert(0, {"matchers": [f'code=~"{codes}"'], "receiver": "nobody"})
    heartbeat = [_configure_webhook(values["one_heartbeat_url"], False)] if values["one_heartbeat_url"] else []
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
            _configure_receiver("operators", values, host, resolved=True),
            _configure_receiver("events", values, host, resolved=False),
            {"name": "heartbeat", "webhook_configs": heartbeat},
            {"name": "nobody"},
        ],
    }


def _configure_receiver(name: str, values: Mapping[str, Any], host: str, resolved: bool) -> dict[str, Any]:
    url = values["one_alert_webhook"]
    return {
        "name": name,
        "email_configs": [_configure_mail(values, host, resolved)] if values["one_alert_email"] else [],
        "webhook_configs": [_configure_webhook(url, resolved)] if url else [],
    }


def _configure_mail(values: Mapping[str, Any], host: str, resolved: bool) -> dict[str, Any]:
    server, user = values["one_smtp_server"], values["one_smtp_user"]
    if ":" not in server:
        server = f"{server}:{SUBMISSION_PORT if user else SMTP_PORT}"
    mail = {
        "to": ", ".join(values["one_alert_email"]),
        "from": choose_sender(values),
        "smarthost": server,
        "hello": host,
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


def _configure_webhook(url: str, resolved: bool) -> dict[str, Any]:
    """Move credentials out of the URL, which Alertmanager 0.25 logs when a request fails."""
    parts = urlsplit(url)
    webhook = {"url": parts._replace(netloc=parts.netloc.rpartition("@")[2]).geturl(), "send_resolved": resolved}
    if parts.username is None:
        return webhook
    login = {"username": unquote(parts.username), "password": unquote(parts.password or "")}
    return {**webhook, "http_config": {"basic_auth": login}}
