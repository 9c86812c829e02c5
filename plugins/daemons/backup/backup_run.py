# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One run: back up the VMs and the control plane, prune, and record the result in the zone."""

from __future__ import annotations

import contextlib
import time
from dataclasses import replace

from ...module_utils._api.client import CallError
from ..journal import ERROR, log
from . import catalog, control_plane, retention, vm_backups
from .access import explained_errors
from .config import Config
from .database import Database
from .restic import Repository
from .state import REQUEST_ATTRIBUTE, STATE_ATTRIBUTE, Due, State
from .system import BackupError
from .zone import Zone


def open_repository(config: Config, create: bool) -> tuple[Repository, str]:
    """Return the control plane's repository and its ID. Raise BackupError if it is unusable or another cloud's."""
    repository = Repository.of(config)
    with explained_errors(config):
        repository_id = repository.identify(create)
    catalog.require_own(repository.snapshots(), Database(config.socket, config.database).identify())
    return repository, repository_id


class Run:
    """A run on the leader."""

    def __init__(self, config: Config, zone: Zone, due: Due) -> None:
        self._config = config
        self._zone = zone
        self._due = due
        attributes = zone.attributes()
        self._state = State.parse(attributes.get(STATE_ATTRIBUTE, ""))
        self._request = attributes.get(REQUEST_ATTRIBUTE, "") if due.requested else self._state.request
        self._began = int(time.time())

    def execute(self) -> None:
        """Do what is due. The control plane is saved even if VMs fail."""
        log("Backup started")
        try:
            # A repository that has vanished, as with an unmounted disk, is created again only on request.
            create = self._due.requested or self._state.location != self._config.location_digest
            repository, repository_id = open_repository(self._config, create)
            repository.unlock()
            if self._due.vms:
                self._save_vms(repository_id)
            self._save_control_plane(repository, repository_id)
        except (BackupError, CallError) as error:
            self._state = replace(self._state, control_error=str(error))
        self._record(finished=int(time.time()), request=self._request)
        if self._state.error:
            log(f"Backup failed: {self._state.error}", ERROR)
        else:
            log(f"Backup completed in {self._state.finished - self._began} s")

    def _save_vms(self, repository_id: str) -> None:
        try:
            errors = vm_backups.save(self._config, self._zone, repository_id, self._state.since)
        except (BackupError, CallError) as error:
            self._record(vms_error=str(error))
        else:
            self._record(vms_error=". ".join(errors), vms_run=self._began)

    def _save_control_plane(self, repository: Repository, repository_id: str) -> None:
        database = Database(self._config.socket, self._config.database)
        try:
            saved, errors = control_plane.save(self._zone, database, repository, repository.snapshots())
        except BackupError:
            # Only an operator's run makes room in a full repository. Scheduled ones would erode it unnoticed.
            if self._due.requested:
                with contextlib.suppress(BackupError):
                    retention.clean_up(self._config, self._zone, repository, repository_id, make_room=True)
            raise
        self._record(
            saved=saved, control_run=self._began, location=self._config.location_digest, control_error=". ".join(errors)
        )
        errors += retention.clean_up(self._config, self._zone, repository, repository_id)
        self._record(control_error=". ".join(errors))

    def _record(self, **changes: int | str) -> None:
        self._state = replace(self._state, **changes)  # type: ignore[arg-type]
        self._zone.set_attributes({STATE_ATTRIBUTE: self._state.serialize()})
