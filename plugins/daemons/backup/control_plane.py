# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Back up the database, the configuration, the keys and the images. Nothing is staged on a disk."""

from __future__ import annotations

import time
from collections.abc import Sequence

from . import catalog, images
from .database import Database
from .restic import Repository, Snapshot
from .system import Command, run
from .zone import Zone

# Relative to the root directory.
FILES = ("etc/one", "etc/nebula-ha", "var/lib/one/.one", "var/lib/one/remotes")
SCRATCH = "nebula_backup_check"


def save(
    zone: Zone, database: Database, repository: Repository, snapshots: Sequence[Snapshot]
) -> tuple[int, list[str]]:
    """Make a backup and verify it. Return the time of its database, and an error for each image that it lacks."""
    cloud = [f"{catalog.CLOUD}={database.identify()}"]
    earlier = [
        part for backup in catalog.list_backups(snapshots)[-1:] for part in catalog.list_parts(backup, snapshots)
    ]
    parts, errors = images.save_images(repository, zone.images(), zone.datastores(), earlier, cloud)
    archive = Command(["tar", "--create", "--directory=/", "--exclude=etc/nebula-ha/backup", *FILES])
    parts.append(repository.save_stream(archive, [*cloud, catalog.FILES]))
    # A former leader's database may be behind.
    zone.attributes()
    return save_database(database, repository, [*cloud, *(f"{catalog.USES}={part}" for part in parts)]), errors


def save_database(database: Database, repository: Repository, tags: Sequence[str]) -> int:
    """Save the database, read it back into a scratch database, and only then mark it as verified."""
    began, size = int(time.time()), database.size_mb()
    snapshot = repository.save_stream(database.dump(), [*tags, f"{catalog.SIZE}={size}"])
    with database.scratch_copy(SCRATCH, repository.stream(snapshot), size) as scratch:
        scratch.verify()
    run(repository.command("tag", f"--add={catalog.VERIFIED}", snapshot))
    return began
