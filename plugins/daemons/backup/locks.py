# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep restores and pruning apart with restic's locks, which work across hosts and without a zone.

A restore holds a shared lock while it reads. Nothing is deleted from a repository that has a lock.
"""

from __future__ import annotations

import contextlib
import time
from collections.abc import Callable
from typing import TypeVar

from ..lib.cloud.system import CloudError, run
from ..lib.journal import log
from .restic import OPEN_S, Repository

RETRY_S, TIMEOUT_S = 10.0, 6 * 3600
WAITING = "Waiting for the repository's lock. To end a prune, run on the leader: systemctl restart nebula-backup"

Result = TypeVar("Result")


def is_locked(error: CloudError) -> bool:
    """Return whether restic has failed because of another process's lock."""
    return "already locked" in str(error) or "remove stale locks" in str(error)


def is_in_use(repository: Repository) -> bool:
    """Return whether a process that is not known to be dead holds a lock."""
    listing = repository.command("list", "locks", "--no-lock")
    if not run(listing).strip():
        return False
    repository.unlock()
    return bool(run(listing).strip())


def when_unlocked(repository: Repository, action: Callable[[], Result]) -> Result:
    """Repeat an action for as long as it fails because of another process's lock."""
    deadline, reported = time.monotonic() + TIMEOUT_S, False
    while True:
        try:
            return action()
        except CloudError as error:
            if not is_locked(error) or time.monotonic() > deadline:
                raise
        if not reported:
            log(WAITING)
            reported = True
        time.sleep(RETRY_S)
        repository.unlock()


def await_prune(repository: Repository) -> None:
    """Wait for the end of a running prune. A repository that accepts no lock cannot be pruned either."""
    with contextlib.suppress(CloudError):
        when_unlocked(repository, lambda: run(repository.command("cat", "config"), timeout=OPEN_S))
