# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks of the shared storage on each host that mounts it."""

from __future__ import annotations

import os
import tempfile
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

from ..._ceph.layout import CEPHFS_SOURCE
from ..._system.mounts import read_mounts
from ..._system.shared_storage import WRITE_BEHIND_FIX, WRITE_BEHIND_RISK, acting_as, find_write_behind, read_sentinel
from .. import probes
from ..cloud_view import Checks, Problem, View
from ..model import Host
from ..problems import ADVICE, RUN, WARNING, YOU, row
from . import ceph_cluster

# The storage counts as full when less than this fraction is free, because images are large.
FULL = 0.05

KINDS = {
    "share_silent": row(
        WARNING,
        YOU,
        "shared storage unresponsive",
        "Check the storage servers. Blocked I/O resumes when they respond again.",
    ),
    "share_missing": row(
        WARNING,
        RUN,
        "shared storage not mounted",
        "Check that the storage server is up; a host that booted without it mounts it automatically. "
        "Run nebula.ha.site if it stays unmounted, or on {name}: mount {path}",
    ),
    "share_strange": row(
        WARNING,
        YOU,
        "wrong shared storage mounted",
        "Check that one_datastore_source is correct on all hosts, then run nebula.ha.site.",
    ),
    "share_unwritable": row(
        WARNING,
        YOU,
        "shared storage not writable",
        # With a full pool, ceph-fuse 18.2 also denies permission.
        "Check that the storage is neither full nor read-only, and that UID and GID 9869 own its root directory.",
    ),
    "share_full": row(WARNING, YOU, "shared storage full", "Delete unused images, or enlarge the shared storage."),
    "share_nfs3": row(
        ADVICE,
        YOU,
        "shared storage uses NFS 3",
        "Enable NFS 4 on the server. Then unmount {path} on {name} while it is not in use, and run nebula.ha.site.",
    ),
    "share_write_behind": row(ADVICE, YOU, "GlusterFS write-behind is on", WRITE_BEHIND_FIX),
    "share_no_recovery": row(
        ADVICE,
        YOU,
        "CephFS mount cannot recover",
        "Run nebula.ha.site, which adds the option to /etc/fstab, then reboot the host: "
        "nebula.ha.maintain -e maintain_host={name} -e maintain_reboot=true",
    ),
    "images_unshared": row(
        ADVICE,
        YOU,
        "no shared storage",
        "Set one_datastore_source to storage that all front-ends and nodes can reach, and run nebula.ha.site. "
        "With existing images or VMs, follow 'Protect local images and VMs' in docs/adopt.md.",
    ),
}


# Probes


def probe_storage(options: probes.Options) -> probes.ProbeValues:
    """Probe the shared storage as its owner, since the server may deny root all access (root_squash).

    A small file is written and removed, because permissions alone do not reveal storage that has lost its quorum.
    """
    path, sentinel, owner = options["path"], options["sentinel"], options["owner"]
    mount = read_mounts().get(path)
    values: probes.ProbeValues = {
        "path": path,
        "mounted": mount is not None,
        "sentinel_name": sentinel,
        "wanted": options["belongs_to"],
    }
    if mount is None:
        return values
    values.update(fstype=mount.fstype, source=mount.source, sentinel=None, size=0, free=0, writable=True, reason=None)
    if mount.fstype == "ceph":
        values["recovers"] = "recover_session=clean" in mount.options
    with acting_as(owner):
        try:
            space = os.statvfs(path)
            values.update(size=space.f_blocks * space.f_frsize, free=space.f_bavail * space.f_frsize)
            values["sentinel"] = read_sentinel(Path(path, sentinel))
        except PermissionError as error:
            return {**values, "readable": False, "writable": False, "reason": probes.reason(error)}
        if mount.fstype == "fuse.glusterfs":
            values["write_behind"] = find_write_behind(Path(path))
        try:
            with tempfile.NamedTemporaryFile(dir=path, prefix=".nebula-health-") as file:
                file.write(b"ok")
                file.flush()
                os.fsync(file.fileno())
        except OSError as error:
            values.update(writable=False, reason=probes.reason(error))
    return values


# Checks


def check_mounts(view: View) -> Iterator[Problem]:
    """Check that each host has the correct shared storage mounted and can use it."""
    for host in view.machines:
        result = host.get_result("share")
        if result is None:
            continue
        if result.failure is not None:
            message = f"The shared storage on {host.name} does not respond: {result.failure}."
            yield view.problem("share_silent", host, None, message)
            continue
        path = result.values["path"]
        where = f"{path} on {host.name}"
        if not result.values["mounted"]:
            message = f"{where} is not mounted: {host.name} cannot access images or VM disks."
            yield view.problem("share_missing", host, None, message, path=path)
        elif result.values.get("readable", True) and result.values["sentinel"] != result.values["wanted"]:
            found = result.values["sentinel"]
            what = (
                f"contains '{found}' instead of '{result.values['wanted']}'"
                if found
                else "is missing: the storage is empty or is not this cloud's"
            )
            message = (
                f"{where} is mounted from {result.values['source']}, but its {result.values['sentinel_name']} {what}."
            )
            yield view.problem("share_strange", host, None, message)
        # The problem of a full Ceph explains why its CephFS refuses writes.
        elif view.cloud.share != CEPHFS_SOURCE or not ceph_cluster.is_full(view):
            yield from _use(view, host, result.values, where)


def _use(view: View, host: Host, values: Mapping[str, Any], where: str) -> Iterator[Problem]:
    size, free = int(values["size"]), int(values["free"])
    if not values["writable"]:
        message = f"oneadmin cannot write to {where}: {values['reason']}."
        yield view.problem("share_unwritable", host, None, message)
    # The kernel reports NFS 4 as "nfs4", so "nfs" is an older version.
    if values.get("fstype") == "nfs":
        message = f"{where} is mounted with NFS 3: a failed node's locks do not expire, so its VMs may not restart."
        yield view.problem("share_nfs3", host, None, message, path=values["path"])
    if values.get("write_behind"):
        message = f"{where} uses GlusterFS write-behind: {WRITE_BEHIND_RISK}."
        yield view.problem("share_write_behind", host, None, message, volume=values["write_behind"])
    if not values.get("recovers", True):
        message = f"{where} is mounted without recover_session=clean: it stays unusable after Ceph blocklists the host."
        yield view.problem("share_no_recovery", host, None, message)
    if size and free < size * FULL:
        yield view.problem("share_full", host, None, f"{where} is full: {_bytes(free)} of {_bytes(size)} free.")


def images(view: View) -> Iterator[Problem]:
    """Report a cloud that has nodes but no shared storage."""
    if view.of("nodes") and not view.cloud.share:
        yield view.problem(
            "images_unshared",
            None,
            None,
            "There is no shared storage: each image is stored only on the front-end that was the leader when it was "
            "created, and is lost with that host.",
        )


def _bytes(number: int) -> str:
    value = float(number)
    for unit in ("B", "KiB", "MiB", "GiB"):
        if value < 1024:
            return f"{value:.3g} {unit}"
        value /= 1024
    return f"{value:.3g} TiB"


CHECKS = Checks(KINDS, problems=(check_mounts, images), probes=(probes.Probe("share", probe_storage, of="share"),))
