# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A client for version 2 of Alertmanager's API."""

from __future__ import annotations

import http.client
import json
import re
import time
from collections import Counter
from collections.abc import Mapping
from typing import Any

from .settings import ALERTMANAGER_PORT

TIMEOUT_S = 5.0
AUTHOR = "nebula.ha"
_REQUESTS = re.compile(r'^alertmanager_notification_requests(_failed)?_total\{integration="(\w+)"[^}]*\} (\S+)$', re.M)
_FAILURE = re.compile(r'msg="Notify .* err="(.*)"$', re.M)
# Logged when a notification has failed for good or for a whole group interval, with one part for each integration.
_GIVEN_UP = re.compile(r'msg="Notify for alerts failed" .*? err="(.*)"$', re.M)
_PART = re.compile(r"(?:^|; )(\w+)/(\w+)\[\d+\]: notify retry canceled [^:]*: ")
_LOADED = 'msg="Completed loading of configuration file"'


class AlertmanagerError(Exception):
    """An Alertmanager did not respond, or rejected a request."""


def format_time(seconds: float) -> str:
    """Format a Unix time for the API."""
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(seconds))


def find_last_failure(log: str) -> str:
    """Return why the last notification in a log failed, without the paths of URLs, which may be secret."""
    return _hide_paths("".join(_FAILURE.findall(log)[-1:]))


def find_undelivered(log: str) -> dict[str, str]:
    """Return the last cause for each integration that has failed since the configuration was loaded.

    The heartbeat has the key `heartbeat`. The metrics of Alertmanager 0.25 cannot tell it from the alerts' webhook.
    """
    found = {}
    for error in _GIVEN_UP.findall(log.rpartition(_LOADED)[2]):
        parts = _PART.split(error)[1:]
        for receiver, integration, cause in zip(parts[::3], parts[1::3], parts[2::3], strict=False):
            # The body of an HTTP response may quote the secret path.
            short = re.sub(r".*?(unexpected status code \d+).*", r"\1", _hide_paths(cause))
            found[receiver if receiver == "heartbeat" else integration] = short[:300]
    return found


def _hide_paths(error: str) -> str:
    """Hide the paths of URLs, and bare paths, which the error pages of web servers quote."""
    return re.sub(r'(https?://[^/?\s"]+|(?<![\w/<])(?=/\w))[^\s"]*', r"\1/...", error.replace('\\"', '"'))


class Alertmanager:
    """One member of the cluster. The members share silences, but not alerts."""

    def __init__(self, address: str, port: int = ALERTMANAGER_PORT) -> None:
        self.address, self.port = address, port

    def _request(self, path: str, document: Any = None) -> str:
        connection = http.client.HTTPConnection(self.address, self.port, timeout=TIMEOUT_S)
        try:
            if document is None:
                connection.request("GET", path)
            else:
                connection.request("POST", path, json.dumps(document), {"Content-Type": "application/json"})
            response = connection.getresponse()
            body = response.read().decode("utf-8", "replace")
        except (OSError, http.client.HTTPException) as error:
            raise AlertmanagerError(f"Alertmanager on {self.address} does not respond: {error}") from None
        finally:
            connection.close()
        if response.status != http.HTTPStatus.OK:
            raise AlertmanagerError(f"Alertmanager on {self.address} rejects the request: {body.strip()}")
        return body

    def find_silences(self, matchers: list[dict[str, Any]]) -> list[dict[str, Any]]:
        """Return this collection's active silences that have exactly these matchers."""
        return [
            silence
            for silence in json.loads(self._request("/api/v2/silences"))
            if silence["status"]["state"] == "active"
            and (silence["createdBy"], silence["matchers"]) == (AUTHOR, matchers)
        ]

    def write_silence(self, silence: Mapping[str, Any]) -> None:
        """Create a silence, or update the one whose `id` is given."""
        keys = ("id", "matchers", "startsAt", "endsAt", "comment")
        self._request(
            "/api/v2/silences", {**{key: silence[key] for key in keys if key in silence}, "createdBy": AUTHOR}
        )

    def send_alert(self, labels: Mapping[str, str], annotations: Mapping[str, str], ends: float) -> None:
        """Fire an alert until a Unix time."""
        self._request("/api/v2/alerts", [{"labels": labels, "annotations": annotations, "endsAt": format_time(ends)}])

    def count_requests(self) -> tuple[Counter[str], Counter[str]]:
        """Return the numbers of successful and of failed notification requests, by integration."""
        total: Counter[str] = Counter()
        failed: Counter[str] = Counter()
        for failure, integration, value in _REQUESTS.findall(self._request("/metrics")):
            (failed if failure else total)[integration] += int(float(value))
        return total - failed, failed
