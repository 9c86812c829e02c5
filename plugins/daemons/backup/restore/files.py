# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""List and fetch single files of a VM's backup. Only the blocks that this needs are read from the repository."""

from __future__ import annotations

import contextlib
import grp
import importlib.util
import json
import os
import shutil
import sys
import tarfile
import tempfile
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

from ...lib.cloud.model import number
from ...lib.cloud.system import MIB, QUICK_S, CloudError, Command, require_space, spare_mb, start
from ...lib.cloud.transfer import transfer
from ...lib.cloud.zone import Zone, wait_for
from .. import catalog, upkeep
from ..config import Config
from ..restic import Repository
from . import chain, guest_files, nested_qcow2, view, vm

USER = "nebula-guestfs"
# libguestfs builds its VM here for each request, so that one guest's disk cannot leave anything for the next.
SCRATCH = Path("/var/cache/nebula-guestfs")
SCRATCH_MB = 1024
# The number of missing files that an error names.
SHOWN = 20
ENDS_WITH_PARENT = ("setpriv", "--pdeathsig=KILL")
# Without a network. The end of the PID namespace also ends QEMU.
ISOLATED = (*ENDS_WITH_PARENT, "unshare", "--net", "--pid", "--mount-proc", "--kill-child")
READER = Path(guest_files.__file__).read_text(encoding="utf-8")


@dataclass(frozen=True)
class Request:
    """A path in a backup, as the operator has named it."""

    vm: str
    backup: str
    path: str
    filesystem: str = ""


def list_files(config: Config, request: Request) -> Iterator[str]:
    """List a directory or a file."""
    with _open_backup(config, request) as (title, disks):
        listing = read_disks(disks, guest_files.LIST, request)
    yield f"{request.path} in {title}"
    yield from map(guest_files.escape, listing.decode(errors="replace").splitlines())


def fetch(config: Config, request: Request, target: Path) -> Iterator[str]:
    """Write a file, or a directory as a tar archive, to a new file that only root can read."""
    _require_new(target)
    try:
        with tempfile.TemporaryDirectory(dir=target.parent, prefix=f"{target.name}.partial-") as directory:
            partial = Path(directory, target.name)
            partial.touch(0o600)
            with _open_backup(config, request) as (title, disks):
                _write(disks, request, partial)
            # A hard link would make this check needless, but exFAT and some network shares have none.
            _require_new(target)
            partial.rename(target)
    except OSError as error:
        raise CloudError(f"Cannot restore to {target}: {error.strerror or error}") from None
    yield f"Restored {request.path} from {title}: {target.stat().st_size} bytes."
    if lines := _read_missing(target):
        remedy = f"Its file {guest_files.MISSING} has the whole list. To get everything, restore the VM"
        raise CloudError("\n".join(["The archive was kept, but it lacks:", *lines, remedy]))


def _read_missing(target: Path) -> list[str]:
    """Return the first things that an archive lacks. Root parses no more of a guest's data than one header."""
    with target.open("rb") as file, contextlib.suppress(tarfile.HeaderError):
        first = tarfile.TarInfo.frombuf(file.read(tarfile.BLOCKSIZE), "utf-8", "replace")
        if first.name == guest_files.MISSING:
            lines = file.read(MIB)[: first.size].decode(errors="replace").splitlines()
            return [guest_files.escape(line) for line in lines[:SHOWN]]
    return []


def _require_new(target: Path) -> None:
    if os.path.lexists(target):
        raise CloudError(f"{target} exists. Give the name of a new file")


def _write(disks: Sequence[str], request: Request, target: Path) -> None:
    # A guest's file must not fill the file system of a front-end's database.
    spare = max(spare_mb("", str(target.parent)) - SCRATCH_MB, 0)
    writer = [
        "prlimit",
        f"--fsize={spare * MIB}",
        "--core=0",
        "dd",
        f"of={target}",
        "bs=1M",
        "conv=fsync",
        "status=none",
    ]
    try:
        read_disks(disks, guest_files.FETCH, request, Command(writer, title="Writing the file"))
    except CloudError:
        if target.stat().st_size < spare * MIB:
            raise
        raise CloudError(f"{request.path} exceeds the {spare} MiB that {target.parent} can spare") from None


@contextlib.contextmanager
def _open_backup(config: Config, request: Request) -> Iterator[tuple[str, list[str]]]:
    """Yield a backup's description, and its disks as raw files."""
    if importlib.util.find_spec("guestfs") is None:
        raise CloudError("Reading files needs libguestfs. Run: apt install --no-install-recommends python3-guestfs")
    zone = Zone.of_leader(config)
    backups = vm.read_backups(config, zone)
    backup = vm.select_backup(backups[vm.find_vm(zone, backups, request.vm)], request.backup)
    repository = Repository.of(config, upkeep.directory_of(backup.image))
    contents = vm.Contents(repository, backup)
    files, attached = contents.files, contents.record.findall("TEMPLATE/DISK")
    nested = {number(disk, "DISK_ID") for disk in attached if nested_qcow2.is_nested(disk)}
    with chain.mount(repository) as root:
        saved = {disk: chain.Chain.read([f"{root}/{name}" for name in files[disk]]) for disk in sorted(files)}
        sources = [nested_qcow2.unwrap(source) if disk in nested else source for disk, source in saved.items()]
        with view.open_views(sources) as disks:
            yield f"backup {backup.name} of {catalog.format_time(backup.point.time)}", disks


def read_disks(disks: Sequence[str], action: str, request: Request, *consumers: Command) -> bytes:
    """Run guest_files.py as a user who has access to nothing but these disks. One call may run at a time."""
    with contextlib.ExitStack() as stack:
        with contextlib.suppress(FileNotFoundError):
            shutil.rmtree(SCRATCH)
        require_space("", str(SCRATCH.parent), SCRATCH_MB, "libguestfs")
        SCRATCH.mkdir(0o700)
        stack.callback(shutil.rmtree, SCRATCH)
        sockets = [stack.enter_context(_export(disk, SCRATCH / f"{index}.nbd")) for index, disk in enumerate(disks)]
        for path in (*sockets, str(SCRATCH)):
            shutil.chown(path, USER)
        given = json.dumps([sockets, action, request.path, request.filesystem]).encode()
        return transfer(_build_reader(), *consumers, given=given)


@contextlib.contextmanager
def _export(disk: str, socket: Path) -> Iterator[str]:
    options = ["--read-only", "--format=raw", "--persistent", "--shared=0", f"--socket={socket}"]
    with start([Command([*ENDS_WITH_PARENT, "qemu-nbd", *options, disk], title="qemu-nbd")]) as server:
        wait_for(lambda: socket.exists() or not server.wait(0), "qemu-nbd to start", QUICK_S)
        if not server.wait(0):
            server.result()
        yield str(socket)


def _build_reader() -> Command:
    try:
        groups = f"--groups={grp.getgrnam('kvm').gr_gid}"
    except KeyError:
        groups = "--clear-groups"
    # setpriv sets the signal again, because a change of the user clears it.
    identity = [*ENDS_WITH_PARENT, f"--reuid={USER}", "--regid=nogroup", groups, "--no-new-privs"]
    return Command(
        [*ISOLATED, *identity, sys.executable, "-I", "-c", READER],
        environment=dict.fromkeys(("HOME", "TMPDIR", "XDG_RUNTIME_DIR"), str(SCRATCH)),
        title="Reading the files",
    )
