# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which control-plane backups a repository holds, and which of its snapshots have expired. No I/O.

A backup is a snapshot of the database, whose tags refer to the snapshots of the files and the images. It counts only
with the tag VERIFIED, so a run may be interrupted anywhere.
"""

from __future__ import annotations

import time
from collections.abc import Iterable, Sequence
from datetime import date

from ...module_utils._backup.schedule import DAY_S
from ..lib.cloud.system import CloudError
from .restic import Snapshot

VERIFIED = "verified"
# The names of tags: the cloud's ID, a snapshot that belongs to the backup, and the size of the database in MiB.
CLOUD, USES, SIZE = "cloud", "uses", "size"
FILES = "files"
# So many backups outlast the retention, as after a jump of the clock.
ALWAYS_KEPT = 3


def list_backups(snapshots: Sequence[Snapshot]) -> list[Snapshot]:
    """Return the verified backups, oldest first."""
    return [snapshot for snapshot in snapshots if VERIFIED in snapshot.tags]


def list_parts(backup: Snapshot, snapshots: Sequence[Snapshot]) -> list[Snapshot]:
    """Return the snapshots of a backup's files and images."""
    used = set(backup.values(USES))
    return [snapshot for snapshot in snapshots if snapshot.id in used]


def select_backup(snapshots: Sequence[Snapshot], wanted: str) -> Snapshot:
    """Return the backup with an ID, or the latest if `wanted` is empty or "latest"."""
    backups = [one for one in list_backups(snapshots) if wanted.lower() in ("", "latest", one.id)]
    if not backups:
        which = f"no control-plane backup {wanted}" if list_backups(snapshots) else "no control-plane backup"
        raise CloudError(f"The repository has {which}. List the backups with: nebula.ha.backup -e backup_list=true")
    return backups[-1]


def require_own(snapshots: Sequence[Snapshot], cloud: str) -> None:
    """Refuse a repository with another cloud's backups, which a new, empty cloud would supersede and prune."""
    if any(snapshot.value(CLOUD) != cloud for snapshot in snapshots):
        raise CloudError(
            "The repository holds the backups of another cloud. Restore that cloud with nebula.ha.restore, or "
            "give this one its own one_backup_repository"
        )


def select_periodic(moments: Iterable[float], now: float, weeks: int, months: int) -> set[float]:
    """Return the last moment of the current and of so many past calendar weeks and months, in the host's time zone."""

    def week_of(moment: float) -> int:
        # The first ordinal is a Monday.
        return (date(*time.localtime(moment)[:3]).toordinal() - 1) // 7

    def month_of(moment: float) -> int:
        year, month = time.localtime(moment)[:2]
        return year * 12 + month

    ordered = sorted(moments)
    return {
        moment
        for period_of, count in ((week_of, weeks), (month_of, months))
        for period, moment in {period_of(one): one for one in ordered}.items()
        if count and period_of(now) - period <= count
    }


def list_kept(
    snapshots: Sequence[Snapshot], keep_days: int, now: float, weeks: int = 0, months: int = 0
) -> list[Snapshot]:
    """Return the backups that are retained."""
    backups = list_backups(snapshots)
    periodic = select_periodic((one.time for one in backups), now, weeks, months)
    return [
        one
        for one in backups
        if one in backups[-ALWAYS_KEPT:] or one.time in periodic or now - one.time < keep_days * DAY_S
    ]


def find_expired(
    snapshots: Sequence[Snapshot], keep_days: int, now: float, weeks: int = 0, months: int = 0
) -> set[str]:
    """Return the full IDs that no retained backup uses. Those of the last day may belong to a running backup."""
    kept = list_kept(snapshots, keep_days, now, weeks, months)
    used = {name for backup in kept for name in (backup.id, *backup.values(USES))}
    return {one.full_id for one in snapshots if one.id not in used and now - one.time >= DAY_S}


def format_time(moment: float) -> str:
    """Format a Unix time in the host's time zone."""
    return time.strftime("%Y-%m-%d %H:%M:%S %Z", time.localtime(moment))
