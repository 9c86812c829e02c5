# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""List or print a path of a guest's disks with libguestfs, whose own VM mounts them and replays their journals.

files.py runs this as an unprivileged script, so it imports nothing from the collection.
"""

from __future__ import annotations

import json
import re
import stat
import sys
import tarfile
import tempfile
import time
from collections import defaultdict
from collections.abc import Callable, Iterator, Mapping
from pathlib import PurePosixPath
from typing import Any

LIST, FETCH = "list", "fetch"
STDOUT = "/dev/stdout"
FSTAB_BYTES = 2**20
# Those whose source need not look like SERVER:PATH or //SERVER/SHARE.
REMOTE_TYPES = ("9p", "virtiofs", "ceph", "fuse.ceph", "fuse.s3fs")
CHOOSE = "with --filesystem or restore_filesystem"
# The first file of an incomplete archive, with a line for each thing that it lacks.
MISSING = "nebula-missing.txt"
# ntfs-3g 2022.10.3 shows a file that only a filter driver of Windows can read as a link with such a target.
UNREADABLE = "unsupported reparse "
FILTERED = "compressed, deduplicated or stored elsewhere by Windows"


def split_path(text: str) -> tuple[str, str]:
    """Return the drive letter of a Windows path, or an empty string, and the absolute path with slashes."""
    drive = ""
    if windows := re.fullmatch(r"([A-Za-z]):([\\/].*)?|(\\.*)", text, re.DOTALL):
        drive, text = (windows[1] or "").upper(), (windows[2] or windows[3] or "").replace("\\", "/")
    return drive, "/" + text.strip("/")


def escape(text: str) -> str:
    """Keep a guest's text from controlling the terminal, or forging a line."""
    return "".join(one if one.isprintable() else ascii(one)[1:-1] for one in text)


def _describe(filesystems: Mapping[str, str]) -> str:
    return ", ".join(f"{device} ({kind})" for device, kind in filesystems.items()) or "none"


def choose_mounts(guest: Any, filesystems: Mapping[str, str], wanted: str, drive: str) -> dict[str, str]:
    """Return the devices by mount point: the wanted or only file system, or else those that the guest mounts."""
    if wanted:
        if wanted not in filesystems:
            raise RuntimeError(f"There is no file system {wanted}. The backup has: {_describe(filesystems)}")
        return {"/": wanted}
    if not filesystems:
        raise RuntimeError("The backup has no readable file system. If its disks are encrypted, restore the VM")
    if len(filesystems) == 1 and drive in ("", "C"):
        return {"/": next(iter(filesystems))}
    roots = guest.inspect_os()
    if len(roots) == 1:
        if not drive:
            return {**guest.inspect_get_mountpoints(roots[0]), "/": roots[0]}
        if device := guest.inspect_get_drive_mappings(roots[0]).get(drive):
            return {"/": device}
    raise RuntimeError(f"Choose a file system {CHOOSE}: {_describe(filesystems)}")


def _mount(guest: Any, mounts: Mapping[str, str]) -> dict[PurePosixPath, str]:
    """Mount what can be mounted, and return the errors of the rest by mount point."""
    errors = {}
    for point in sorted(mounts, key=len):
        try:
            guest.mount_ro(mounts[point], point)
        except RuntimeError as error:
            if point == "/":
                raise
            errors[PurePosixPath(point)] = f"Cannot mount {point} ({error}). Choose one file system {CHOOSE}"
    return errors


def parse_fstab(text: str) -> dict[PurePosixPath, bool]:
    """Return the points at which a guest mounts data by itself, and whether that is on another server."""
    points = {}
    for line in text.splitlines():
        source, point, kind, options, *_rest = *line.split(), "", "", "", ""
        local = re.match(r"/(?!/)|[A-Z]+=", source)
        remote = not local and bool(re.search("^//|:", source) or kind in REMOTE_TYPES)
        automatic = "noauto" not in options.split(",") or "x-systemd.automount" in options.split(",")
        if (local or remote) and automatic and point.startswith("/") and not source.startswith("#"):
            points[PurePosixPath(point.replace(r"\040", " "))] = remote
    return points


def _find_omitted(guest: Any, mounts: Mapping[str, str]) -> dict[PurePosixPath, str]:
    """Return errors for what libguestfs silently skips, such as bind mounts, /media/* and UUIDs that it cannot find."""
    if not guest.is_file("/etc/fstab", followsymlinks=True):
        return {}
    errors = {}
    for point, remote in parse_fstab(guest.pread("/etc/fstab", FSTAB_BYTES, 0).decode(errors="replace")).items():
        if remote:
            errors[point] = (
                f"{point} is on another server, and not in the backup. For the rest, choose a file system {CHOOSE}"
            )
        elif str(point) not in mounts:
            errors[point] = f"Cannot find what the guest mounts at {point}. Choose one file system {CHOOSE}"
    return errors


def _read_names(lister: Callable[[str, str], object], path: str) -> list[str]:
    """Call `ls0` or `find0`. The binding's `ls` and `find` fail if any name is not UTF-8."""
    with tempfile.NamedTemporaryFile() as listing:
        lister(path, listing.name)
        return sorted(listing.read().decode(errors="backslashreplace").split("\0")[:-1])


def _find_missing(guest: Any, path: PurePosixPath) -> Iterator[str]:
    """Name what tar cannot read in a directory on NTFS."""
    yield f"{path}: the Windows owners and ACLs of all files"
    directories = defaultdict(list)
    for name in _read_names(guest.find0, str(path)):
        directory, _slash, base = name.lstrip("/").rpartition("/")
        directories[directory].append(base)
    for directory, names in directories.items():
        try:
            targets = guest.readlinklist(str(path / directory), names)
        except (RuntimeError, UnicodeError) as error:
            yield f"{path / directory}: possibly some data, which could not be checked ({error})"
            continue
        for name, target in zip(names, targets, strict=False):
            if target.startswith(UNREADABLE):
                yield f"{path / directory / name}: its data, which is {FILTERED}"


def _print_archive(guest: Any, path: PurePosixPath, is_ntfs: Mapping[PurePosixPath, bool]) -> None:
    """`is_ntfs` has all mount points."""
    roots = {**is_ntfs, path: next(is_ntfs[one] for one in (path, *path.parents) if one in is_ntfs)}
    lines = (line for root in roots if roots[root] and root.is_relative_to(path) for line in _find_missing(guest, root))
    if text := "".join(f"{escape(line)}\n" for line in lines).encode():
        member = tarfile.TarInfo(MISSING)
        member.size, member.mtime = len(text), int(time.time())
        sys.stdout.buffer.write(member.tobuf() + text + bytes(-len(text) % tarfile.BLOCKSIZE))
        sys.stdout.flush()
    guest.tar_out(str(path), STDOUT, numericowner=True, xattrs=True, selinux=True, acls=True)


def _list(guest: Any, path: str) -> Iterator[str]:
    if guest.is_dir(path):
        names = _read_names(guest.ls0, path)
    else:
        path, names = str(PurePosixPath(path).parent), [PurePosixPath(path).name]
    for name, status in zip(names, guest.lstatnslist(path, names), strict=False):
        if status["st_ino"] == -1:
            yield f"{'?':<58} {name}"
            continue
        changed = time.strftime("%Y-%m-%d %H:%M:%S", time.localtime(status["st_mtime_sec"]))
        owner = f"{status['st_uid']}:{status['st_gid']}"
        yield f"{stat.filemode(status['st_mode'])} {owner:>13} {status['st_size']:>13} {changed} {name}"


def read(guest: Any, action: str, text: str, filesystem: str) -> None:
    """Print a listing, a file, or a directory as a tar archive."""
    drive, path = split_path(text)
    found = {device: kind for device, kind in guest.list_filesystems().items() if kind not in ("swap", "unknown")}
    mounts = choose_mounts(guest, found, filesystem, drive)
    errors = _mount(guest, mounts)
    if not filesystem:
        errors.update(_find_omitted(guest, mounts))
    is_ntfs = {PurePosixPath(point): found.get(device) == "ntfs" for point, device in mounts.items()}
    try:
        path = guest.realpath(guest.case_sensitive_path(path) if found.get(mounts["/"]) == "ntfs" else path)
    except RuntimeError as error:
        hints = [*errors.values(), *[f"If it is {FILTERED}, restore the VM"] * any(is_ntfs.values())]
        raise RuntimeError(". ".join([f"Cannot find {text} in the backup: {error}", *hints])) from None
    for point, message in errors.items():
        # An empty mount point must not pass for the directory's contents.
        if PurePosixPath(path).is_relative_to(point) or (action == FETCH and point.is_relative_to(path)):
            raise RuntimeError(message)
    if action == LIST:
        print(f"File systems: {_describe(found)}", *map(escape, _list(guest, path)), sep="\n")
    elif guest.is_dir(path):
        _print_archive(guest, PurePosixPath(path), is_ntfs)
    elif guest.is_file(path):
        guest.download(path, STDOUT)
    else:
        raise RuntimeError(f"{text} is neither a regular file nor a directory")


def main() -> None:
    """Serve the request on standard input, which names an NBD socket for each disk."""
    import guestfs  # noqa: PLC0415 - installed on first use

    sockets, action, path, filesystem = json.load(sys.stdin)
    guest = guestfs.GuestFS(python_return_dict=True)
    try:
        guest.set_backend("direct")
        for socket in sockets:
            guest.add_drive_opts("", readonly=True, format="raw", protocol="nbd", server=[f"unix:{socket}"])
        guest.launch()
        read(guest, action, path, filesystem)
    except RuntimeError as error:
        sys.exit(escape(" ".join(str(error).split())))
    finally:
        guest.close()


if __name__ == "__main__":
    main()
