# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""OpenNebula's backup datastore, through which its restic driver writes the VMs' disks to the repository."""

from __future__ import annotations

import shlex
from dataclasses import replace

from ...module_utils._api.client import MERGE, CallError
from ...module_utils._api.model import template_text
from ...module_utils._backup.location import S3
from ..lib.cloud.config import DATASTORES
from ..lib.cloud.model import number
from ..lib.cloud.system import CloudError, remote, run
from ..lib.cloud.zone import Zone, wait_for
from ..lib.journal import WARNING, log
from .access import NEEDS_SHELL
from .config import SERVER, Config
from .restic import VMS

# The driver runs these programs on an SFTP server.
PROGRAMS = ("bash", "jq", "qemu-img", "rsync")
MONITOR_TIMEOUT_S = 300
UNCHANGED = -1
# Where the drivers stage a restored disk on the leader.
STAGING = "/var/tmp/nebula-scratch"  # noqa: S108 - the datastore guard creates, limits and cleans it


def name_of(repository_id: str) -> str:
    """Name the datastore after the repository, so that a new repository gets no increment without its base."""
    return f"backup-{repository_id}"


def find(zone: Zone, repository_id: str) -> int:
    """Return the ID of a repository's datastore, or -1."""
    return next((oid for oid, one in zone.datastores().items() if one.findtext("NAME") == name_of(repository_id)), -1)


def describe(config: Config, directory: str) -> dict[str, str]:
    """Return the datastore's attributes. `directory` is the absolute path of an SFTP location."""
    location = config.location
    # OpenNebula would compare the free space with the disks' virtual size, before deduplication.
    common = {"RESTIC_PASSWORD": config.vms_password, "DATASTORE_CAPACITY_CHECK": "NO"}
    # The workaround restic_prune leaves pruning to retention.py. Where it does not apply, the driver repacks little.
    common.update(NEBULA_HA_PRUNES="YES", RESTIC_PRUNE_MAX_UNUSED="20%", RESTIC_PRUNE_MAX_REPACK="1G")
    # Also if 0, which is no limit, because an update keeps the attributes that it omits.
    common["RESTIC_BWLIMIT"] = str(config.bandwidth_kib)
    if location.kind != S3:
        server = {
            "RESTIC_SFTP_SERVER": SERVER,
            "RESTIC_SFTP_USER": location.user,
            "RESTIC_TMP_DIR": f"{directory}/staging",
        }
        return {**common, "RESTIC_BACKEND": "SFTP", **server}
    return {
        **common,
        "RESTIC_BACKEND": "S3",
        "RESTIC_S3_ENDPOINT": f"{location.scheme}://{location.authority}",
        "RESTIC_S3_BUCKET": f"{location.path}/{VMS}",
        # Also if empty, which lets restic find the region. Without the attribute, the driver assumes us-east-1.
        "RESTIC_S3_REGION": config.s3_region,
        "RESTIC_S3_ACCESS_KEY_ID": config.s3_key,
        "RESTIC_S3_SECRET_ACCESS_KEY": config.s3_secret,
        "RESTIC_TMP_DIR": STAGING,
    }


def check_server(config: Config) -> None:
    """Raise CloudError unless an SFTP server has what OpenNebula's driver needs."""
    if config.location.kind == S3:
        return
    script = f'for one in {" ".join(PROGRAMS)}; do command -v $one >/dev/null || echo "$one"; done'
    command = remote(SERVER, f"{script}; [ -w {DATASTORES} ] || echo {DATASTORES}; echo shell-$((6 * 7))")
    # A restricted shell may reject the script with any status but ssh's own, and may quote it.
    lacks = run(replace(command, statuses=range(255))).decode(errors="replace").split()
    server = f"The backup server {config.location.host}"
    if "shell-42" not in lacks:
        remedy = NEEDS_SHELL.format(user=config.location.user, host=config.location.host)
        raise CloudError(f"{server} offers no shell, which OpenNebula needs for VM backups. {remedy}")
    if lacks := [name for name in (*PROGRAMS, DATASTORES) if name in lacks]:
        raise CloudError(
            f"{server} lacks {', '.join(lacks)}, which OpenNebula needs for VM backups. Run there as root: "
            f"apt install jq qemu-utils rsync; install -d -o {config.location.user} {DATASTORES}"
        )


def prepare(config: Config, zone: Zone, repository_id: str) -> int:
    """Create or update the datastore, and return its ID."""
    check_server(config)
    directory = ""
    if config.location.kind != S3:
        directory = run(remote(SERVER, f"cd {config.location.path} && mkdir -p {VMS} && pwd -P")).decode().split()[-1]
    attributes = describe(config, directory)
    if (datastore := find(zone, repository_id)) >= 0:
        zone.call("one.datastore.update", datastore, template_text(attributes), MERGE)
    else:
        drivers = {"NAME": name_of(repository_id), "TYPE": "BACKUP_DS", "DS_MAD": "restic", "TM_MAD": "-"}
        datastore = int(zone.call("one.datastore.allocate", template_text({**drivers, **attributes}), -1))
    share(zone, datastore)
    if directory:
        _link(config, datastore, f"{directory}/{VMS}")
    return datastore


def offer(config: Config, zone: Zone, repository_id: str) -> None:
    """Prepare the datastore for the owner of a cloud's first VM. No backup is due yet, so a failure is only logged."""
    if config.vms and config.nodes:
        try:
            prepare(config, zone, repository_id)
        except (CloudError, CallError) as error:
            log(f"Owners cannot back up VMs yet: {error}", WARNING)


def set_password(config: Config, zone: Zone, repository_id: str) -> None:
    """Give the datastore the present password. A restored zone may have one that was replaced since."""
    if (datastore := find(zone, repository_id)) >= 0:
        zone.call("one.datastore.update", datastore, template_text({"RESTIC_PASSWORD": config.vms_password}), MERGE)


def share(zone: Zone, datastore: int) -> None:
    """Let all users back up their VMs to the datastore. That gives no access to the backups in it."""
    other_use = (*[UNCHANGED] * 6, 1, UNCHANGED, UNCHANGED)
    zone.call("one.datastore.chmod", datastore, *other_use)


def _link(config: Config, datastore: int, target: str) -> None:
    """Point the driver's fixed path on the server to the configured location. The driver may have made it empty."""
    link, quoted = f"{DATASTORES}/{datastore}", shlex.quote(target)
    script = f"[ -L {link} ] || {{ rmdir {link} 2>/dev/null; ln -sT {quoted} {link} 2>/dev/null; }}; readlink -f {link}"
    if run(remote(SERVER, script)).decode().split()[-1:] != [target]:
        raise CloudError(
            f"{link} on {config.location.host} is used by another cloud or an earlier location. OpenNebula cannot use "
            "another path: remove that link if it is obsolete, or use another server"
        )


def await_driver(config: Config, zone: Zone, datastore: int) -> None:
    """Wait until OpenNebula has probed an SFTP server, which installs the restic that restores run there."""
    if config.location.kind != S3:
        wait_for(
            lambda: number(zone.read("one.datastore.info", datastore), "TOTAL_MB") > 0,
            "OpenNebula to reach the backup server (see /var/log/one/oned.log)",
            MONITOR_TIMEOUT_S,
        )
