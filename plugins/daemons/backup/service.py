# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The service on every front-end. It reports the state of the backups, and makes them while its front-end leads."""

from __future__ import annotations

import os
import time
from collections.abc import Callable
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import NoReturn

from ...module_utils._api.client import CallError, CredentialsError
from ...module_utils._backup.schedule import STATUS_FILE
from ..lib import resident
from ..lib.cloud.zone import LeadershipLostError, Zone, read_term
from ..lib.files import write_json
from ..lib.journal import WARNING, log
from . import datastore, pace, report, run_progress, upkeep
from .backup_run import Run
from .config import Config
from .copies import Receipts
from .interrupted import Recovery
from .owners import protection
from .restore.disposal import Disposal
from .rounds import Failure
from .run_progress import PROGRESS_ATTRIBUTE
from .state import REQUEST_ATTRIBUTE, STATE_ATTRIBUTE, State, is_due
from .verification import Verification

POLL_S = 5.0
# The status lists all VMs and images, so it is renewed only this often while the zone's attributes stay the same.
STATUS_S = 300.0
PROGRESS_S = 60.0


class Service:
    """Separate loops, because a backup can take days."""

    def __init__(self, config: Config) -> None:
        self._config = config
        self._run: Run | None = None
        self._failures: dict[int, Failure] = {}
        self._published: tuple[Run | None, str, float] = None, "", 0
        self._recovery: tuple[str, Recovery] | None = None
        self._disposal = Disposal()
        self._protected_term = ""
        self._reported: tuple[dict[str, str], float] = {}, float("-inf")

    def run(self) -> NoReturn:
        """Run until the process is stopped, or a loop dies of an unexpected error. systemd then restarts it."""
        steps = (self.back_up, self.publish, self.recover, self.report, Verification(self._config).poll)
        optional = [Receipts(self._config).poll] if self._config.copies else []
        resident.start(limit_s=120)
        resident.supervise(*(partial(_repeat, step) for step in (*steps, *optional)))

    def back_up(self) -> None:
        """Make a backup if this front-end leads and one is due."""
        if not (term := read_term()):
            return
        zone, now = Zone(self._config, term=term), time.time()
        attributes = zone.attributes()
        state = State.parse(attributes.get(STATE_ATTRIBUTE, ""))
        if term != self._protected_term:
            self._protect(zone, upkeep.read_repository_id(attributes))
            self._protected_term = term
        if not state.since:
            zone.set_attributes({STATE_ATTRIBUTE: replace(state, since=int(now)).serialize()})
        elif is_due(state, attributes.get(REQUEST_ATTRIBUTE, ""), self._config.schedule, now):
            self._run = Run(self._config, zone, self._failures)
            try:
                self._run.execute()
            finally:
                self._run = None

    def _protect(self, zone: Zone, repository_id: str) -> None:
        """Take over the backups of an earlier leader or release, without waiting for the next run."""
        if (target := datastore.find(zone, repository_id)) >= 0:
            datastore.share(zone, target)
            try:
                errors = list(protection.protect(self._config, zone, target).values())
            except CallError as failure:
                errors = [str(failure)]
            for error in errors:
                log(f"Some backups stay unprotected until the next run: {error}", WARNING)

    def publish(self) -> None:
        """Store a run's progress in the zone, where every front-end reads it, and remove it after the run."""
        run, term, now = self._run, read_term(), time.monotonic()
        if not term or ((run, term) == self._published[:2] and (not run or now - self._published[2] < PROGRESS_S)):
            return
        zone, text = Zone(self._config, term=term), run_progress.serialize(run.progress, time.time()) if run else ""
        if text != zone.attributes().get(PROGRESS_ATTRIBUTE, ""):
            zone.set_attributes({PROGRESS_ATTRIBUTE: text})
        self._published = run, term, now

    def recover(self) -> None:
        """End the backups that an earlier leader has left unfinished, and dispose of restored disks."""
        if term := read_term():
            if self._recovery is None or self._recovery[0] != term:
                self._recovery = term, Recovery(Zone(self._config, term=term))
            self._recovery[1].poll()
            self._disposal.poll(Zone(self._config, term=term))

    def report(self) -> None:
        """Write the status file, or touch it to show that it is still valid."""
        zone = Zone(self._config)
        attributes, now = zone.attributes(), time.time()
        if attributes == self._reported[0] and 0 <= now - self._reported[1] < STATUS_S:
            os.utime(STATUS_FILE)
            return
        timings = pace.parse_timings(State.parse(attributes.get(STATE_ATTRIBUTE, "")).timings)
        summary = report.collect(
            self._config,
            zone,
            attributes,
            now,
            progress=run_progress.parse(attributes.get(PROGRESS_ATTRIBUTE, "")),
            pace=pace.measure(timings, self._config.schedule, self._config.window),
        )
        write_json(Path(STATUS_FILE), summary)
        self._reported = attributes, now


def _repeat(step: Callable[[], None]) -> NoReturn:
    """Repeat a step, and log each outage of the zone once."""
    last = ""
    while True:
        try:
            step()
            last = ""
        except LeadershipLostError:
            log("This front-end no longer leads: the next leader continues", WARNING)
        except (CallError, CredentialsError) as error:
            if str(error) != last:
                log(last := str(error), WARNING)
        time.sleep(POLL_S)
