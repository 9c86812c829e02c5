# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Convert an image to a stream of its allocated data, and back. This script runs on its own, as oneadmin.

    image_stream.py pack-files PATH...
    image_stream.py pack-rbd IMAGE [RBD_OPTION...]
    image_stream.py unpack-files DIRECTORY POSITION
    image_stream.py unpack-rbd IMAGE POSITION [RBD_OPTION...]

The stream has a section for each file, or for each snapshot of an RBD image and then the image itself. A section is a
line of JSON and the data records of an "rbd diff v1". The line `null` ends the stream.

Unpacking stores its position beside the data, and continues from POSITION, which is `{}` at first.
"""

from __future__ import annotations

import errno
import json
import os
import shutil
import stat
import struct
import subprocess
import sys
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import IO, Any

BANNER = b"rbd diff v1\n"
WRITE, ZERO, END = b"w", b"z", b"e"
EXTENT = struct.Struct("<QQ")
BLOCK = 2**18
# The bytes of the stream between two stored positions, and between two lines of progress.
CHECKPOINT, PROGRESS = 2**30, 2**24
# The file, or the key of an RBD image's metadata, that holds the position.
POSITION = "nebula-ha.position"

Section = dict[str, Any]


def _read(stream: IO[bytes], size: int) -> bytes:
    data = stream.read(size)
    if len(data) != size:
        raise ValueError("The image's data ends early")
    return data


def _write_line(output: IO[bytes], section: Section | None) -> None:
    output.write(json.dumps(section).encode() + b"\n")


def pack_files(paths: Sequence[str], output: IO[bytes]) -> None:
    """Write files and directories, without holes and without blocks of zeros."""
    pending = [Path(path) for path in reversed(paths)]
    while pending:
        path = pending.pop()
        status = path.lstat()
        section = {"path": str(path), "mode": status.st_mode, "size": status.st_size, "mtime": status.st_mtime_ns}
        _write_line(output, {**section, "link": str(path.readlink()) if path.is_symlink() else ""})
        if stat.S_ISDIR(status.st_mode):
            pending += sorted(path.iterdir(), reverse=True)
        elif stat.S_ISREG(status.st_mode):
            for offset, data in _read_data(path):
                output.writelines([WRITE, EXTENT.pack(offset, len(data)), data])
        output.write(END)
    _write_line(output, None)


def _read_data(path: Path) -> Iterator[tuple[int, bytes]]:
    with path.open("rb", buffering=0) as file:
        end = 0
        while True:
            try:
                offset = file.seek(end, os.SEEK_DATA)
            except OSError as error:
                if error.errno == errno.ENXIO:
                    return
                raise
            end = file.seek(offset, os.SEEK_HOLE)
            while offset < end:
                if not (data := os.pread(file.fileno(), min(BLOCK, end - offset), offset)):
                    raise ValueError(f"{path} shrank while it was read")
                if data != bytes(len(data)):
                    yield offset, data
                offset += len(data)


def pack_rbd(rbd: Sequence[str], image: str, output: IO[bytes]) -> None:
    """Write an RBD image with its snapshots. Only with --whole-object does rbd skip unallocated objects."""
    since: list[str] = []
    for snapshot in [*_list_snapshots(rbd, image), {}]:
        name = snapshot.get("name", "")
        export = [*rbd, "export-diff", "--no-progress", "--whole-object", *since, f"{image}@{name}" if name else image]
        with subprocess.Popen([*export, "-"], stdout=subprocess.PIPE) as process:
            size = _read_diff_header(_pipe(process.stdout))
            _write_line(output, {"snapshot": name, "protected": snapshot.get("protected") == "true", "size": size})
            shutil.copyfileobj(_pipe(process.stdout), output, BLOCK)
        _require_success(process)
        since = [f"--from-snap={name}"]
    _write_line(output, None)


def _list_snapshots(rbd: Sequence[str], image: str) -> list[Section]:
    listed = json.loads(subprocess.check_output([*rbd, "snap", "ls", "--format=json", image]))
    return sorted(listed, key=lambda snapshot: int(snapshot["id"]))


def _read_diff_header(diff: IO[bytes]) -> int:
    """Skip the names of the snapshots, and return the image's size, which rbd writes last."""
    banner = _read(diff, len(BANNER))
    while (tag := _read(diff, 1)) in (b"f", b"t"):
        _read(diff, int.from_bytes(_read(diff, 4), "little"))
    if (banner, tag) != (BANNER, b"s"):
        raise ValueError("rbd export-diff has written an unknown format")
    return int.from_bytes(_read(diff, 8), "little")


def _pipe(stream: IO[bytes] | None) -> IO[bytes]:
    if stream is None:
        raise ValueError("rbd has no pipe")
    return stream


def _require_success(process: subprocess.Popen[bytes]) -> None:
    if process.returncode:
        raise subprocess.CalledProcessError(process.returncode, "rbd")


Records = Iterator[tuple[bytes, int, int, bytes]]


class FileTarget:
    """Writes files below a directory. Every step may be repeated."""

    def __init__(self, directory: str) -> None:
        self._directory = Path(directory)

    def write(self, section: Section, records: Records) -> None:
        """Write some of a section's records durably."""
        path = self._directory / section["path"].lstrip("/")
        path.parent.mkdir(parents=True, exist_ok=True)
        if stat.S_ISDIR(section["mode"]):
            path.mkdir(exist_ok=True)
        elif section["link"] and not path.is_symlink():
            path.symlink_to(section["link"])
        elif stat.S_ISREG(section["mode"]):
            path.touch()
            path.chmod(0o600)
            with path.open("r+b") as file:
                file.truncate(section["size"])
                for _tag, offset, _length, data in records:
                    file.seek(offset)
                    file.write(data)
                file.flush()
                os.fsync(file.fileno())

    def finish(self, section: Section) -> None:
        """Set a file's mode and its time, by which the next backup finds it unchanged."""
        path = self._directory / section["path"].lstrip("/")
        if not section["link"]:
            path.chmod(stat.S_IMODE(section["mode"]))
        os.utime(path, ns=(section["mtime"], section["mtime"]), follow_symlinks=False)

    def store(self, position: str) -> None:
        """Store the position."""
        new = self._directory / f"{POSITION}.new"
        new.write_text(position, encoding="utf-8")
        new.replace(self._directory / POSITION)


class RbdTarget:
    """Writes into an existing RBD image. Every step may be repeated."""

    def __init__(self, rbd: Sequence[str], image: str) -> None:
        self._rbd = rbd
        self._image = image

    def write(self, section: Section, records: Records) -> None:
        """Write some of a section's records durably."""
        # As diff_stream.IMPORT_DIFF, for few and parallel writes.
        load = [*self._rbd, "import-diff", "--no-progress", "--sparse-size=64K", "/dev/stdin", self._image]
        with subprocess.Popen(load, stdin=subprocess.PIPE) as process:
            diff = _pipe(process.stdin)
            diff.write(BANNER + b"s" + section["size"].to_bytes(8, "little"))
            for tag, offset, length, data in records:
                diff.writelines([tag, EXTENT.pack(offset, length), data])
            diff.write(END)
        _require_success(process)

    def finish(self, section: Section) -> None:
        """Take the snapshot with which a section ends."""
        if not (name := section["snapshot"]):
            return
        existing = {one["name"]: one["protected"] for one in _list_snapshots(self._rbd, self._image)}
        if name not in existing:
            subprocess.check_call([*self._rbd, "snap", "create", "--no-progress", f"{self._image}@{name}"])
        if section["protected"] and existing.get(name) != "true":
            subprocess.check_call([*self._rbd, "snap", "protect", f"{self._image}@{name}"])

    def store(self, position: str) -> None:
        """Store the position."""
        subprocess.check_call([*self._rbd, "image-meta", "set", self._image, POSITION, position])


class Unpacker:
    """Reads a stream that begins at the position's offset. Its other keys are the caller's, and are stored with it."""

    def __init__(self, stream: IO[bytes], position: dict[str, Any]) -> None:
        self._stream = stream
        self._position = {"offset": 0, "section": None, **position}
        self._ended = False

    def unpack(self, target: FileTarget | RbdTarget) -> None:
        """Write the rest of the stream, and print the offset now and then."""
        while section := self._position["section"] or self._read_section():
            self._ended = False
            records = self._read_records()
            target.write(section, records)
            if next(records, None):
                raise ValueError("The image's data is damaged")
            if self._ended:
                target.finish(section)
            self._position["section"] = None if self._ended else section
            target.store(json.dumps(self._position))

    def _read_section(self) -> Section | None:
        line = self._stream.readline(BLOCK)
        if not line.endswith(b"\n"):
            raise ValueError("The image's data ends early")
        self._position["offset"] += len(line)
        section: Section | None = json.loads(line)
        return section

    def _read(self, size: int) -> bytes:
        before = self._position["offset"]
        self._position["offset"] += size
        if (before + size) // PROGRESS > before // PROGRESS:
            print(before + size, flush=True)
        return _read(self._stream, size)

    def _read_records(self) -> Records:
        """Yield records until the section ends or a checkpoint is due."""
        limit = self._position["offset"] + CHECKPOINT
        while self._position["offset"] < limit:
            if (tag := self._read(1)) == END:
                self._ended = True
                return
            if tag not in (WRITE, ZERO):
                raise ValueError("The image's data is damaged")
            offset, length = EXTENT.unpack(self._read(EXTENT.size))
            yield tag, offset, length, self._read(length) if tag == WRITE else b""


def main(action: str, subject: str, *rest: str) -> int:
    """Run an action on the standard streams."""
    try:
        if action == "pack-files":
            pack_files([subject, *rest], sys.stdout.buffer)
        elif action == "pack-rbd":
            pack_rbd(["rbd", *rest], subject, sys.stdout.buffer)
        else:
            target = RbdTarget(["rbd", *rest[1:]], subject) if action == "unpack-rbd" else FileTarget(subject)
            Unpacker(sys.stdin.buffer, json.loads(rest[0])).unpack(target)
    except (OSError, ValueError, subprocess.CalledProcessError) as error:
        print(error, file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
