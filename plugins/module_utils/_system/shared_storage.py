# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read and initialize the mounted shared storage.

Access is as oneadmin, because NFS servers map root to an unprivileged user by default (root_squash).
"""

from __future__ import annotations

import contextlib
import os
import re
import stat
from collections.abc import Iterator, Sequence
from pathlib import Path

from .atomic_file import Sync, write_atomically

SENTINEL = ".nebula-share"
# Datastores, and what file systems and NAS appliances create by themselves, such as @eaDir and #recycle.
EXPECTED = re.compile(r"[0-9]+|lost\+found|[.@#].*")
PRIVATE = 0o750
# libvirtd and dpkg look up paths in the datastores as root, which is "other" under root_squash.
SEARCHABLE = 0o751
WRITE_BEHIND_RISK = "a VM can lose synced writes when its host is disconnected for a few seconds"
WRITE_BEHIND_FIX = "On a GlusterFS server, run: gluster volume set {volume} performance.write-behind off"


class StorageError(ValueError):
    """The storage cannot be used. The message includes the fix."""


@contextlib.contextmanager
def acting_as(owner: int) -> Iterator[None]:
    """Switch from root to this user and group ID for the duration of the block."""
    if os.geteuid() != 0:
        yield
        return
    users, groups, supplementary = os.getresuid(), os.getresgid(), os.getgroups()
    try:
        os.setgroups([])
        os.setresgid(owner, owner, 0)
        os.setresuid(owner, owner, 0)
        yield
    finally:
        os.setresuid(*users)
        os.setresgid(*groups)
        os.setgroups(supplementary)


def read_sentinel(path: Path) -> str | None:
    """Return the name of the cloud in the sentinel file, if there is one."""
    # Listing the directory makes an NFS client revalidate it. A failed lookup would be cached for up to a minute.
    if path.name not in os.listdir(path.parent):
        return None
    return path.read_text(encoding="utf-8", errors="replace").strip()


def find_write_behind(top: Path) -> str | None:
    """Return the name of the GlusterFS volume if its client uses write-behind.

    The FUSE client lists its active translators in the virtual directory .meta (seen with GlusterFS 10.3).
    """
    try:
        names = os.listdir(top / ".meta/graphs/active")
    except FileNotFoundError:
        return None
    return next((name.removesuffix("-write-behind") for name in names if name.endswith("-write-behind")), None)


def initialize(top: Path, cloud: str, datastores: Sequence[int], owner: int, check_mode: bool) -> bool:
    """Claim unused storage for the cloud and create its datastore directories. Return whether anything changes."""
    try:
        with acting_as(owner):
            new = _check_claim(top, cloud)
    except PermissionError:
        # A new export may be accessible to root alone.
        new = _check_claim(top, cloud)
    if check_mode and new:
        return True
    changed = new
    for directory in (top, *(top / str(number) for number in datastores)):
        changed |= _prepare_directory(directory, owner, new, check_mode)
        if check_mode and changed:
            return True
    if new:
        with acting_as(owner):
            _write_sentinel(top / SENTINEL, cloud)
    return changed


def verify(top: Path, cloud: str, owner: int) -> str | None:
    """Require that the storage is this cloud's and is writable. Return a warning, if there is one."""
    with acting_as(owner):
        unclaimed = _check_claim(top, cloud)
        if not os.access(top, os.W_OK):
            raise PermissionError(f"{top} is not writable")
        if unclaimed:
            raise StorageError(
                f"{SENTINEL} is missing. Unless another host reports why it could not create that file, "
                "check that one_datastore_source resolves to the same server on all hosts"
            )
        return _describe_write_behind(top)


def _check_claim(top: Path, cloud: str) -> bool:
    """Reject storage that the cloud must not use. Return whether it is still unclaimed."""
    found = read_sentinel(top / SENTINEL)
    if found:
        _require_cloud(found, cloud)
        return False
    foreign = sorted(name for name in os.listdir(top) if not EXPECTED.fullmatch(name))
    if foreign:
        raise StorageError(
            f"it contains {foreign[0]!r}, which is not a datastore. "
            "Set one_datastore_source to an export or directory that only this cloud uses"
        )
    problem = _describe_write_behind(top)
    if problem:
        raise StorageError(problem)
    return True


def _require_cloud(found: str, cloud: str) -> None:
    if found != cloud:
        raise StorageError(
            f'{SENTINEL} says "{found}" and this cloud is "{cloud}". If the cloud was renamed or moved, write the new '
            "name into that file; otherwise give the cloud its own storage"
        )


def _describe_write_behind(top: Path) -> str | None:
    volume = find_write_behind(top)
    return volume and f"GlusterFS write-behind is on, so {WRITE_BEHIND_RISK}. {WRITE_BEHIND_FIX.format(volume=volume)}"


def _prepare_directory(path: Path, owner: int, new: bool, check_mode: bool) -> bool:
    """Create a directory, and set its owner and mode as far as the server permits."""
    with acting_as(owner):
        missing = not path.is_dir()
        if missing and check_mode:
            return True
        if missing:
            path.mkdir(PRIVATE)
        before = _read_permissions(path)
        writable = os.access(path, os.W_OK)
    wrong_mode = before[1] not in (PRIVATE, SEARCHABLE) or not os.access(path, os.X_OK)
    if not (new or not writable or (before[0] == owner and wrong_mode)):
        return missing
    if check_mode:
        return True
    # A server that squashes root or uses ACLs rejects these calls. Only the resulting write access matters.
    with contextlib.suppress(OSError):
        os.chown(path, owner, owner)
    with contextlib.suppress(OSError), acting_as(owner):
        path.chmod(SEARCHABLE)
    if os.access(path, os.W_OK):
        with contextlib.suppress(OSError):
            path.chmod(PRIVATE)
    with acting_as(owner):
        if not os.access(path, os.W_OK):
            raise PermissionError(f"{path} is not writable")
        return missing or _read_permissions(path) != before


def _read_permissions(path: Path) -> tuple[int, int]:
    status = path.stat()
    return status.st_uid, stat.S_IMODE(status.st_mode)


def _write_sentinel(path: Path, cloud: str) -> None:
    write_atomically(path, f"{cloud}\n".encode(), sync=Sync.CONTENT)
