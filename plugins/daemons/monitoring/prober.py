# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the host's health probes in a loop. This needs root, so it opens no port and writes the results to a file."""

from __future__ import annotations

import contextlib
import os
import time
from collections.abc import Mapping, Sequence
from functools import partial
from typing import Any
from xml.etree import ElementTree

from ...module_utils._api.client import (
    CallError,
    Client,
    CredentialsError,
    endpoint_url,
    poll_again,
    poll_zone,
    read_session,
)
from ...module_utils._api.model import ExpectedServer
from ...module_utils._health import checks
from ...module_utils._health.probes import ProbeError, Probes, ProbeValues, run_probes
from ...module_utils._health.zone_evaluation import DEFAULT_MAX_LAG, evaluate_zone
from ...module_utils._monitoring.smtp import is_login_rejected
from ..lib.files import write_json
from ..lib.health.config import Config
from .login import digest_session

INTERVAL_S = 20.0
# Probes that are costly, or whose result rarely changes. After a failure they repeat at INTERVAL_S.
SLOW_S = {
    **dict.fromkeys(("blocklist", "capacity", "ceph", "cephfs", "share"), 60.0),
    **dict.fromkeys(("certificate", "login", "names", "package", "web_interface"), 120.0),
    **dict.fromkeys(("bonds", "raid"), 60.0),
    **dict.fromkeys(("ceph_crashes", "clock"), 300.0),
    "mail": 600.0,
    "smart": 900.0,
    # A BMC locks its account after repeated logins with a wrong password. Such errors are values, not failures.
    "bmcs": 900.0,
}
# After a temporary error, the mail server is probed again before the missing heartbeat raises an alarm.
TEMPORARY_S = 120.0
# A mail server locks an account too, and may reset its count of failed logins only after a pause.
REJECTED_LOGIN_S = 3600.0
# The probe `protection` reads all VMs from oned, at no more than this average rate.
VMS_PER_S = 20
ZONE_TIMEOUT_S = 5.0


def probe_zone(config: Config, timeout: float = ZONE_TIMEOUT_S) -> ProbeValues:
    """Evaluate the zone as the module zone_health does."""
    servers = [ExpectedServer(one["name"], one["endpoint"]) for one in config.servers]
    session = _read_session(config)
    poll_all = partial(poll_zone, [one.endpoint for one in servers], session, timeout, agent_port=config.agent_port)
    poll = poll_all()
    health = evaluate_zone(poll.answers, servers, DEFAULT_MAX_LAG, (), poll.machines)
    if not health.healthy or any(server.lag for server in health.servers):
        if poll.timed_out and not health.serving:
            poll = poll_all()
        poll = poll_again(poll, session, timeout)
        health = evaluate_zone(poll.answers, servers, DEFAULT_MAX_LAG, poll.earlier, poll.machines)
    return health.as_dict()


def probe_capacity(config: Config) -> ProbeValues:
    """Read each node's total and allocated memory (KiB) and CPU (percent of a core)."""
    frontend = config.probes["frontend"]
    oned = Client(endpoint_url(frontend["address"], frontend["port"]), _read_session(config), ZONE_TIMEOUT_S)
    try:
        pool = ElementTree.fromstring(oned.call("one.hostpool.info"))
    except CallError as error:
        raise ProbeError(str(error)) from None
    keys = ("MAX_MEM", "MEM_USAGE", "MAX_CPU", "CPU_USAGE")
    return {
        "nodes": {
            host.findtext("NAME"): {key: int(host.findtext(f"HOST_SHARE/{key}") or 0) for key in keys}
            for host in pool.findall("HOST")
        }
    }


def _read_session(config: Config) -> str:
    try:
        return read_session(config.probes["frontend"]["auth_file"])
    except CredentialsError as error:
        raise ProbeError(str(error)) from None


def is_due(name: str, age: float, result: Mapping[str, Any] | None) -> bool:
    """Return whether a probe that last ran `age` seconds ago runs in this round."""
    failed = result is not None and result["failure"] is not None
    if name == "protection" and result and result.get("status"):
        return age >= len(result["status"]["vms"]) / VMS_PER_S
    if name == "mail" and result and (failed or result.get("temporary")):
        return age >= TEMPORARY_S
    if name == "mail" and result and is_login_rejected(result.get("error", "")):
        return age >= REJECTED_LOGIN_S
    # A disk that is struggling must not get further commands in every round.
    return (failed and name != "smart") or age >= SLOW_S.get(name, 0.0)


class Prober:
    """Keep the result of every probe current."""

    def __init__(self, config: Config) -> None:
        self._config = config
        self._probes: Probes = checks.probes(config.probes)
        if config.probes["frontend"]:
            self._probes["zone"] = partial(probe_zone, config), 5 * ZONE_TIMEOUT_S
            self._probes["capacity"] = partial(probe_capacity, config), 2 * ZONE_TIMEOUT_S
        self._results: dict[str, ProbeValues] = {}
        self._ran = dict.fromkeys(self._probes, float("-inf"))
        self._abandoned: dict[str, int] = {}
        self._session = ""
        self._configured = 0

    def run_once(self) -> None:
        """Run the probes that are due, and publish all results."""
        self._notice_mail_settings()
        now = time.monotonic()
        due = {
            name: probe
            for name, probe in self._probes.items()
            if is_due(name, now - self._ran[name], self._results.get(name))
        }
        self._ran.update(dict.fromkeys(due, now))
        kept = {name: one for name, one in self._results.items() if name not in due}
        self._results = {**kept, **run_probes(due, self._abandoned)}
        write_json(self._config.results, {"probed": time.monotonic(), "looks": self._results})
        if self._config.probes["frontend"]:
            self._publish_login()

    def _notice_mail_settings(self) -> None:
        """Make the mail probe due when Alertmanager's configuration has changed."""
        with contextlib.suppress(FileNotFoundError):
            if (changed := self._config.alertmanager.stat().st_mtime_ns) != self._configured:
                self._configured, self._ran["mail"] = changed, float("-inf")

    def _publish_login(self) -> None:
        """Let the exporter verify oneadmin's password, which it may not read."""
        with contextlib.suppress(ProbeError):
            if (session := _read_session(self._config)) != self._session:
                salt = os.urandom(16).hex()
                write_json(self._config.login, {"salt": salt, "digest": digest_session(session, salt)})
                self._session = session


def main(arguments: Sequence[str]) -> int:
    """Probe forever."""
    prober = Prober(Config.read(*arguments))
    while True:
        began = time.monotonic()
        prober.run_once()
        time.sleep(max(began + INTERVAL_S - time.monotonic(), 1.0))
