"""Write and read the data of an RBD image. This file runs on a Ceph host: rbd_data.py COMMAND POOL/IMAGE [BYTES].

An emulated guest would need hours for a GiB. librbd passes the exclusive lock between this program and QEMU, so the
image and its object map become what the guest's own writes would make them.
"""

from __future__ import annotations

import collections
import hashlib
import json
import os
import random
import sys
from collections.abc import Iterable

import rados
import rbd

KIB, MIB = 2**10, 2**20
# The guest keeps its records in the first 4 MiB.
RESERVED, SECTOR, CHUNK = 4 * MIB, 4 * KIB, 4 * MIB
EXTENTS, SCATTERED_WRITE, PARALLEL_WRITES = 64, 64 * KIB, 8

Extent = tuple[int, int]


def align(size: int) -> int:
    return size // SECTOR * SECTOR


def list_data(disk: int, data: int) -> list[Extent]:
    """Spread the data evenly up to the disk's end, without regard to the boundaries of objects and clusters."""
    length = align(data // EXTENTS)
    return [(align(RESERVED + (disk - RESERVED - length) * one // (EXTENTS - 1)), length) for one in range(EXTENTS)]


def list_contiguous_changes(disk: int, data: int) -> list[Extent]:
    return [(list_data(disk, data)[-1][0], align(data // 100))]


def list_scattered_changes(disk: int, data: int, extent: int = SCATTERED_WRITE) -> list[Extent]:
    """Return 1 % of the data as extents at random places."""
    places = [
        (offset, extent)
        for start, length in list_data(disk, data)
        for offset in range(start, start + length - extent + 1, extent)
    ]
    return random.Random(0).sample(places, data // 100 // extent)


PATTERNS = {
    "fill": list_data,
    "contiguous": list_contiguous_changes,
    "scattered": list_scattered_changes,
    "extents": lambda disk, data: list_scattered_changes(disk, data, MIB),
}


def write(image: rbd.Image, extents: Iterable[Extent]) -> int:
    """Write random bytes, and return their number."""
    pending: collections.deque[rbd.Completion] = collections.deque()

    def wait(remaining: int) -> None:
        while len(pending) > remaining:
            completion = pending.popleft()
            completion.wait_for_complete_and_cb()
            assert completion.get_return_value() >= 0, os.strerror(-completion.get_return_value())

    written = 0
    for start, length in extents:
        for offset in range(start, start + length, CHUNK):
            pending.append(image.aio_write(os.urandom(min(CHUNK, start + length - offset)), offset, lambda _done: None))
            wait(PARALLEL_WRITES)
        written += length
    wait(0)
    image.flush()
    return written


def find_chunks(pool: rados.Ioctx, image: rbd.Image) -> set[int]:
    """Return the offsets that may have data, from the pool's objects: the backups rely on the object map instead."""
    prefix, size = f"{image.block_name_prefix()}.", image.stat()["obj_size"]
    numbers = (int(one.key.removeprefix(prefix), 16) for one in pool.list_objects() if one.key.startswith(prefix))
    own = {offset // CHUNK * CHUNK for number in numbers for offset in range(number * size, (number + 1) * size, CHUNK)}
    try:
        _pool, parent_name, _snapshot = image.parent_info()
    except rbd.ImageNotFound:
        return own
    with rbd.Image(pool, parent_name, read_only=True) as parent:
        return own | find_chunks(pool, parent)


def summarize(pool: rados.Ioctx, image: rbd.Image) -> dict[str, object]:
    """Return the image's size, and the amount and checksum of its data. Zeros count as unallocated."""
    checksum, size, data = hashlib.sha256(), image.size(), 0
    for offset in sorted(one for one in find_chunks(pool, image) if one < size):
        chunk = image.read(offset, min(CHUNK, size - offset))
        if chunk != bytes(len(chunk)):
            checksum.update(b"%d:" % offset + chunk)
            data += len(chunk)
    return {"size": size, "data": data, "checksum": checksum.hexdigest()}


def main(command: str, name: str, data: str = "") -> object:
    pool_name, image_name = name.split("/")
    with rados.Rados(conffile="") as cluster, cluster.open_ioctx(pool_name) as pool:  # noqa: SIM117
        with rbd.Image(pool, image_name, read_only=command not in PATTERNS) as image:
            if command in PATTERNS:
                return write(image, PATTERNS[command](image.size(), int(data)))
            return image.read(0, CHUNK).hex() if command == "head" else summarize(pool, image)


if __name__ == "__main__":
    print(json.dumps(main(*sys.argv[1:])))
