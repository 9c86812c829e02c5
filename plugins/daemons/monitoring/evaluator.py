# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Evaluate the cloud in a loop on a front-end, and keep the results that the exporter serves."""

from __future__ import annotations

import json
import time

from ..lib.files import write_json
from ..lib.health.collector import Snapshot, collect, evaluate
from ..lib.health.config import Config
from ..lib.journal import WARNING, log
from .incidents import Tracker
from .metrics import format_metrics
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

    def publish(self, snapshot: Snapshot) -> None:
        """Take in a snapshot."""
        self._tracker.update(snapshot)
        if not snapshot.quorate:
            self._since = snapshot.time
        self.metrics = format_metrics(self._config.name, snapshot, self._tracker, self._since)
        self.page = render_status(snapshot, self._tracker.events, self._config.has_prometheus)
        self._save()

    def run_once(self) -> None:
        """Evaluate the cloud."""
        self.publish(evaluate(self._config, collect(self._config), time.time()))
