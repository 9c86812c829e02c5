# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Evaluate the cloud in a loop on a front-end, and keep the results that the exporter serves."""

from __future__ import annotations

import json
import time
from collections.abc import Mapping
from typing import Any

from ..lib.files import write_json
from ..lib.health.collector import Snapshot, collect, evaluate
from ..lib.health.config import Config
from ..lib.journal import WARNING, log
from .ceph_load import add_loads
from .incidents import Tracker
from .metrics import format_load, format_metrics
from .status_page import render_status

INTERVAL_S = 10.0


class Evaluator:
    """The metrics and the status page. Both are empty until the first evaluation."""

    def __init__(self, config: Config) -> None:
        self._config = config
        self._tracker = self._load()
        self._saved: object = None
        self._since = time.time()
        self.metrics = self.page = ""

    def _load(self) -> Tracker:
        try:
            return Tracker.load(json.loads(self._config.state.read_text(encoding="utf-8")))
        except FileNotFoundError:
            return Tracker()
        except (OSError, ValueError, KeyError, TypeError, AttributeError) as error:
            log(f"Ignoring {self._config.state}, which cannot be read: {error}", WARNING)
            return Tracker()

    def _save(self) -> None:
        """A full disk must not stop the alert about it."""
        state = json.loads(json.dumps(self._tracker.dump()))
        try:
            if state != self._saved:
                self._saved = state
                write_json(self._config.state, state)
        except OSError as error:
            log(f"Cannot write {self._config.state}: {error}", WARNING)

    def publish(self, snapshot: Snapshot, results: Mapping[str, Mapping[str, Any]]) -> None:
        """Take in a snapshot, and the load in the hosts' results from which it was made."""
        looks = {name: result.get("looks", {}) for name, result in results.items()}
        usages = {name: own["usage"] for name, own in looks.items() if "vms" in own.get("usage", ())}
        # A former leader keeps its result for up to a minute.
        leader = max(usages, key=lambda name: usages[name]["time"], default="")
        vms = usages[leader]["vms"] if leader else []
        ceph = add_loads(own.get("ceph_load", {}) for own in looks.values())
        self._tracker.update(snapshot)
        if not snapshot.quorate:
            self._since = snapshot.time
        # Every Prometheus scrapes all front-ends, and would store the VMs' series once for each.
        load = format_load(vms if leader == self._config.name else [], ceph)
        self.metrics = format_metrics(self._config.name, snapshot, self._tracker, self._since) + load
        self.page = render_status(snapshot, self._tracker.events, self._config.has_prometheus, vms)
        self._save()

    def run_once(self) -> None:
        """Evaluate the cloud."""
        results = collect(self._config)
        self.publish(evaluate(self._config, results, time.time()), results)
