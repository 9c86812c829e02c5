# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The two ends of the pipeline that copies a disk's data, as a program that also runs on nodes, from its source.

The stream has the format of `rbd export-diff`, version 1, with only records of written data.
"""

from __future__ import annotations

import contextlib
import fcntl
import functools
import json
import os
import re
import signal
import socket
import struct
import subprocess
import sys
import tempfile
import weakref
from collections import deque
from collections.abc import Callable, Iterable, Iterator, Sequence
from concurrent.futures import Future, ThreadPoolExecutor
from typing import IO

HEADER, WRITE, END = b"rbd diff v1\n", b"w", b"e"
RANGE = struct.Struct("<QQ")
# Parallel reads hide the repository's latency. Together they must fit into restic's cache of 64 MiB.
READERS, PIECE = 4, 4 * 2**20
CLUSTER = 2**16
# Linux's default limit for the size of a pipe.
PIPE = 2**20
# From `-`, rbd makes one write at a time, and from a path ten. It also divides each write at every block
# of zeroes, by default of 4 KiB, which turns a file system's data into hundreds of requests for each object.
IMPORT_DIFF = ("import-diff", "--no-progress", f"--sparse-size={CLUSTER}", "/dev/stdin")
# Part of the format of backups (block_backup/layout.py). A segment is as large as an RBD object by default.
SEGMENT, SEGMENTS_PER_DIRECTORY = 4 * 2**20, 256
# A writer whose sender has lost power would otherwise keep the image locked.
IDLE_S = 300
NBD_REQUEST, NBD_REPLY = struct.Struct(">IHHQQI"), struct.Struct(">IIQ")
NBD_MAGIC, NBD_READ, NBD_WRITE, NBD_DISCONNECT, NBD_FLUSH = 0x25609513, 0, 1, 2, 3
# The client's flags (fixed newstyle, no padding), and the option that selects the default export.
NBD_GREETING = struct.pack(">I8sII", 3, b"IHAVEOPT", 1, 0)


def plan_reads(extents: Iterable[Sequence[int]]) -> list[list[tuple[int, int, int, int]]]:
    """Group extents by the piece of a file that holds them, in the order of the files.

    restic downloads about 2 MiB for the smallest read. In the disk's order, a long chain would displace that from its
    cache before the next read, and restic 0.14 repeats the download for each reader that is waiting for it.
    """
    pieces: dict[tuple[int, int], list[tuple[int, int, int, int]]] = {}
    for start, length, layer, offset in extents:
        for piece in range(offset // PIECE, (offset + length - 1) // PIECE + 1):
            first, end = max(offset, piece * PIECE), min(offset + length, (piece + 1) * PIECE)
            pieces.setdefault((layer, piece), []).append((start + first - offset, end - first, layer, first))
    return [pieces[key] for key in sorted(pieces)]


def read_layer(path: str, offset: int, length: int) -> bytes:
    """Read from a qcow2 file, which may end within its last cluster, or from a directory of segments."""
    if not os.path.isdir(path):
        return _read_file(path, offset, length, CLUSTER - 1)
    parts = []
    for segment in range(offset // SEGMENT, -(-(offset + length) // SEGMENT)):
        first, end = max(offset, segment * SEGMENT), min(offset + length, (segment + 1) * SEGMENT)
        parts.append(_read_file(f"{path}/{segment // SEGMENTS_PER_DIRECTORY}/{segment}", first % SEGMENT, end - first))
    return b"".join(parts)


def _read_file(path: str, offset: int, length: int, may_lack: int = 0) -> bytes:
    file, data = _open(path), b""
    # A read is also short before an error, which only the next one reports.
    while len(data) < length and (more := os.pread(file.descriptor, length - len(data), offset + len(data))):
        data += more
    if length - len(data) > may_lack:
        raise OSError(f"{path} ends early")
    return data


class _OpenFile:
    """A descriptor that is closed when neither the cache nor a reader has it."""

    def __init__(self, path: str) -> None:
        self.descriptor = os.open(path, os.O_RDONLY)
        weakref.finalize(self, os.close, self.descriptor)


# restic looks up all chunks of a file whenever it is opened.
_open = functools.lru_cache(maxsize=128)(_OpenFile)


def close_layers() -> None:
    """Close the files that read_layer has opened."""
    _open.cache_clear()


def _skip_zeroes(start: int, data: bytes) -> Iterator[tuple[int, bytes]]:
    zeroes = bytes(CLUSTER)
    used = bytes(not zeroes.startswith(data[at : at + CLUSTER]) for at in range(0, len(data), CLUSTER))
    for run in re.finditer(b"\x01+", used):
        yield start + run.start() * CLUSTER, data[run.start() * CLUSTER : run.end() * CLUSTER]


def read_extents(files: Sequence[str], extents: Iterable[Sequence[int]]) -> Iterator[tuple[int, bytes]]:
    """Yield the data of extents with its position on the disk. Zeroes are left out, as the target is empty."""

    def read(start: int, length: int, layer: int, offset: int) -> tuple[int, bytes]:
        return start, read_layer(files[layer], offset, length)

    def read_ahead(pool: ThreadPoolExecutor) -> Iterator[Future[list[tuple[int, bytes]]]]:
        pending: deque[Future[list[tuple[int, bytes]]]] = deque()
        for piece in plan_reads(extents):
            pending.append(pool.submit(lambda parts: [read(*part) for part in parts], piece))
            if len(pending) > READERS:
                yield pending.popleft()
        yield from pending

    try:
        with ThreadPoolExecutor(READERS) as pool:
            for piece in read_ahead(pool):
                for start, data in piece.result():
                    yield from _skip_zeroes(start, data)
    finally:
        close_layers()


def encode(records: Iterable[tuple[int, bytes]], stream: IO[bytes]) -> None:
    """Write a stream."""
    # With the default of 64 KiB, the two ends of a pipe wait for each other ten times as often.
    with contextlib.suppress(OSError):
        fcntl.fcntl(stream.fileno(), fcntl.F_SETPIPE_SZ, PIPE)
    stream.write(HEADER)
    for start, data in records:
        stream.writelines((WRITE, RANGE.pack(start, len(data)), data))
    stream.write(END)
    stream.flush()


def decode(stream: IO[bytes]) -> Iterator[tuple[int, bytes]]:
    """Yield the records of a stream. Raise OSError if it is incomplete."""

    def read(length: int) -> bytes:
        signal.alarm(IDLE_S)
        try:
            return _read_exactly(stream, length)
        finally:
            signal.alarm(0)

    tag = read(len(HEADER))
    while tag in (HEADER, WRITE) and (tag := read(1)) == WRITE:
        start, length = RANGE.unpack(read(RANGE.size))
        yield start, read(length)
    if tag != END:
        raise OSError("the data is malformed")


def _read_exactly(stream: IO[bytes], length: int) -> bytes:
    if len(data := stream.read(length)) < length:
        raise OSError("the data ends early")
    return data


def write_rbd(records: Iterable[tuple[int, bytes]], command: Sequence[str], lock: int) -> int:
    """Pass the records to `rbd import-diff`, and return its exit status."""
    with subprocess.Popen(command, stdin=subprocess.PIPE, pass_fds=[lock]) as rbd:
        if rbd.stdin:
            encode(records, rbd.stdin)
    return rbd.returncode


@contextlib.contextmanager
def _serve(*arguments: str) -> Iterator[tuple[subprocess.Popen[bytes], Callable[..., bytes]]]:
    """Start qemu-nbd, and yield it with a function that makes a request and returns the data of a read."""
    # With socket activation, the client can connect before the server has started.
    script = 'LISTEN_FDS=1 LISTEN_PID=$$ exec qemu-nbd "$@" 3<&0'
    client = socket.socket(socket.AF_UNIX)
    with tempfile.TemporaryDirectory() as directory, socket.socket(socket.AF_UNIX) as listener:
        listener.bind(f"{directory}/nbd")
        listener.listen()
        client.connect(f"{directory}/nbd")
        server = subprocess.Popen(["/bin/sh", "-c", script, "sh", *arguments], stdin=listener.fileno())
    with server, client, client.makefile("rb") as replies:

        def request(command: int, start: int = 0, data: bytes = b"", length: int = 0) -> bytes:
            client.sendall(NBD_REQUEST.pack(NBD_MAGIC, 0, command, 0, start, length or len(data)) + data)
            if command != NBD_DISCONNECT and (error := NBD_REPLY.unpack(_read_exactly(replies, NBD_REPLY.size))[1]):
                raise OSError(error, os.strerror(error), arguments[-1])
            return _read_exactly(replies, length)

        try:
            _read_exactly(replies, 18)
            client.sendall(NBD_GREETING)
            _read_exactly(replies, 10)
            yield server, request
            request(NBD_DISCONNECT)
        except GeneratorExit:  # the reader of read_image() has stopped early
            server.terminate()
            raise
        except OSError:
            server.terminate()
            raise


def write_file(records: Iterable[tuple[int, bytes]], image_format: str, path: str) -> int:
    """Write the records durably to an image file through qemu-nbd, and return its exit status."""
    with _serve(f"--format={image_format}", path) as (server, request):
        for start, data in records:
            request(NBD_WRITE, start, data)
        request(NBD_FLUSH)
    return server.returncode


def read_image(address: str, shift: int, ranges: Iterable[Sequence[int]]) -> Iterator[tuple[int, bytes]]:
    """Yield the ranges of an image that qemu-nbd can open, moved by `shift`, without the clusters of zeroes."""
    with _serve("--read-only", address) as (_server, request):
        for first, length in ranges:
            for start in range(first, first + length, PIECE):
                data = request(NBD_READ, start, length=min(PIECE, first + length - start))
                yield from _skip_zeroes(shift + start, data)


def main(mode: str, *arguments: str) -> int:
    """Run `rbd LOCK COMMAND...` or `file LOCK FORMAT PATH` to write.

    To read, run `read FILE...` or `read-image ADDRESS SHIFT`, with the extents or ranges as JSON on stdin.
    """
    if mode == "read-image":
        encode(read_image(arguments[0], int(arguments[1]), json.load(sys.stdin)), sys.stdout.buffer)
        return 0
    if mode == "read":
        encode(read_extents(arguments, json.load(sys.stdin)), sys.stdout.buffer)
        return 0
    # The writer of an earlier run must have ended before this one can complete the image.
    lock = os.open(arguments[0], os.O_RDONLY | os.O_CREAT, 0o600)
    fcntl.flock(lock, fcntl.LOCK_EX)
    records = decode(sys.stdin.buffer)
    return write_rbd(records, arguments[1:], lock) if mode == "rbd" else write_file(records, *arguments[1:3])


if __name__ == "__main__":
    try:
        sys.exit(main(*sys.argv[1:]))
    except OSError as failure:
        sys.exit(str(failure))
