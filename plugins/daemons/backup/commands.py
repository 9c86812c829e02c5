# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The operator's commands. Each yields lines of output, and raises CloudError if it fails."""

from __future__ import annotations

import sys
import time
from collections.abc import Iterator

from ...module_utils._backup.advice import advise_connection
from ...module_utils._backup.location import SFTP
from ..lib.attributes import PAUSE_ATTRIBUTE
from ..lib.cloud.model import DONE
from ..lib.cloud.system import CloudError, UnresponsiveError
from ..lib.cloud.transfer import Progress
from ..lib.cloud.zone import Zone
from ..lib.journal import log_restore
from . import catalog, datastore
from .access import advise_key, explained_errors
from .backup_run import open_repository
from .config import Config
from .images import IMAGE
from .restic import Repository
from .restore import vm as vm_restore
from .state import RESTORED_ATTRIBUTE, STATE_ATTRIBUTE, State

# The first word of the output of a command that has changed nothing, which the playbooks look for.
UNCHANGED = "Nothing"
PROGRESS_S = 30


def check(config: Config) -> Iterator[str]:
    """Check that backups can be written, and create the repository and its datastore on first use."""
    state = State.parse(Zone(config).attributes().get(STATE_ATTRIBUTE, ""))
    try:
        repository_id = open_repository(config, create=False)[1]
    except CloudError as error:
        is_new, advice = state.location != config.location_digest, advise_key(config)
        if is_new and str(error).endswith(advice):
            # The role looks for the first words.
            raise UnresponsiveError(f"One step remains for backups to {config.location.host}: {advice}") from None
        if is_new and config.location.kind == SFTP and advise_connection(config.location, str(error)):
            # Operators often prepare the server afterwards, and need the key for that.
            raise UnresponsiveError(
                f"{str(error).rstrip('.')}. Once the server responds, a new one needs one more step: {advice}"
            ) from None
        if isinstance(error, UnresponsiveError) or not is_new:
            raise
        repository_id = open_repository(config, create=True)[1]
        yield f"{config.repository} was created."
    if config.vms and config.nodes:
        zone = Zone.of_leader(config)
        if datastore.find(zone, repository_id) != datastore.prepare(config, zone, repository_id):
            yield f"The datastore {datastore.name_of(repository_id)} was created."
    yield f"{config.repository} is ready."


def list_backups(config: Config) -> Iterator[str]:
    """List the control plane's backups, which needs no zone, and then the VMs'."""
    with explained_errors(config):
        snapshots = Repository.of(config).snapshots()
    backups = catalog.list_backups(snapshots)
    yield "Control plane:" if backups else "The control plane has no backup."
    for backup in backups:
        count = sum(bool(part.value(IMAGE)) for part in catalog.list_parts(backup, snapshots))
        yield f"  {backup.id}  {catalog.format_time(backup.time)}  images: {count}"
    try:
        zone = Zone.of_leader(config, timeout=0)
    except CloudError:
        yield "The VMs' backups are not listed, because the zone has no leader."
        return
    for number, own in sorted(vm_restore.read_backups(config, zone).items()):
        vm = zone.vm(number)
        yield f"VM {vm}{', deleted' if vm.state == DONE else ''}:"
        yield from (f"  {backup.name:<8}  {catalog.format_time(backup.point.time)}" for backup in own)


def restore_vm(config: Config, name: str, wanted: str, dry_run: bool) -> Iterator[str]:
    """Restore one VM."""
    zone = Zone.of_leader(config)
    backups = vm_restore.read_backups(config, zone)
    backup = vm_restore.select_backup(backups[vm_restore.find_vm(zone, backups, name)], wanted)
    restore = vm_restore.VmRestore(config, zone, backup)
    if restore.is_complete():
        yield f"{UNCHANGED} to do: backup {backup.name} is already restored as VM {zone.vm(restore.result)}."
    elif dry_run:
        yield restore.describe()
    else:
        shown = time.monotonic()

        def show(progress: Progress) -> None:
            nonlocal shown
            if time.monotonic() - shown >= PROGRESS_S:
                shown = time.monotonic()
                print(f"Restored {progress}", file=sys.stderr, flush=True)

        message = restore.execute(report=show)
        log_restore(f"backup {backup.name} of VM {name} as VM {restore.result}")
        yield message


def confirm(config: Config, dry_run: bool) -> Iterator[str]:
    """Accept a restored control plane."""
    zone = Zone.of_leader(config)
    if not zone.attributes().get(RESTORED_ATTRIBUTE):
        yield f"{UNCHANGED} to confirm: no restore is pending."
    elif dry_run:
        yield "HA, fencing and the pruning of backups would be resumed."
    else:
        zone.set_attributes({RESTORED_ATTRIBUTE: "", PAUSE_ATTRIBUTE: ""})
        yield "HA, fencing and the pruning of backups are active again."
