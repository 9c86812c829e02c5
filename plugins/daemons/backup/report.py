# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read what the status file reports from the zone and from this front-end."""

from __future__ import annotations

import os
import re
from collections.abc import Mapping
from typing import Any

from ..lib.cloud import target
from ..lib.cloud.model import Vm, number
from ..lib.cloud.zone import Zone
from . import backup_job, copies, datastore, status, upkeep, vm_backups
from .config import Config


def collect(
    config: Config,
    zone: Zone,
    attributes: Mapping[str, str],
    now: float,
    *,
    progress: status.RunProgress | None = None,
    pace: status.Pace | None = None,
) -> dict[str, Any]:
    """Return the contents of the status file."""
    datastores, records = zone.datastores(), {number(item, "ID"): item for item in zone.vm_records()}
    vms = [Vm.parse(item, config.vms) for item in records.values()]
    # A restore reads only the configured repository, so the backups in an earlier one do not count.
    current = upkeep.read_repository_id(attributes)
    pattern = datastore.name_of(f"(?!{re.escape(current)})[0-9a-f]{{8}}")
    earlier = {oid for oid, one in datastores.items() if current and re.fullmatch(pattern, one.findtext("NAME", ""))}
    images = [image for image in zone.images() if image.datastore not in earlier]
    jobs = {vm.job for vm in vms} - {-1}
    summary = status.summarize(
        attributes,
        vms,
        images,
        vm_backups.read_support(datastores),
        config.schedule,
        now,
        progress=progress,
        pace=pace,
        other_jobs=jobs and jobs - {job.id for job in backup_job.find_jobs(zone).values()},
    )
    latest = status.find_latest(images)
    lacks = ((vm, target.find_lack(latest[vm.id], records[vm.id], datastores)) for vm in vms if vm.id in latest)
    return {
        **summary,
        "copies": copies.read_times(attributes, config.copies, now),
        "missing_tools": target.find_missing_tools(
            [path for path in target.TOOLS if latest and not os.path.exists(path)]
        ),
        "unrestorable": [{"id": vm.id, "name": vm.name, "reason": lack} for vm, lack in lacks if lack],
    }
