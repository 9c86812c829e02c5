#!/usr/bin/python3 -IS
# SPDX-License-Identifier: Apache-2.0
# Written by nebula.ha.kvm_node
"""A libvirt hook that keeps the UEFI variables of a VM that moves between 2 MB and 4 MB firmware.

OVMF_CODE.fd is the 2 MB build on Debian 12, and a link to the 4 MB build on later systems. Each build reads only its
own layout of the variable store, and QEMU resumes a guest only with files of the sizes that it started with.
"""

from __future__ import annotations

import os
import pwd
import struct
import sys
from pathlib import Path
from xml.etree import ElementTree

OVMF = Path("/usr/share/OVMF")
AMBIGUOUS = ("OVMF_CODE.fd", "OVMF_CODE.secboot.fd")
# A migration or a checkpoint carries the firmware itself, so an empty file of its size is enough to resume the guest.
# vm_snapshots/domain.py, which boots from a running VM's definition, undoes this prefix.
PLACEHOLDER = "/var/lib/libvirt/qemu/nvram/placeholder-"
SMALL_CODE, SMALL_STORE, LARGE_STORE = 0x1E0000, 0x20000, 0x84000
# The end of the variables in a store of each size. The rest is the journal and spare area of fault-tolerant writes.
ENDS = {SMALL_STORE: 0xE000, LARGE_STORE: 0x40000}
# The offset of the first variable, and the place of the GUID that names the variables' format.
FIRST, FORMAT = 0x64, slice(0x48, 0x58)
# Of edk2's AUTHENTICATED_VARIABLE_HEADER: StartId, State, NameSize and DataSize.
HEADER = struct.Struct("<HB33xII16x")
START_ID, UNWRITTEN = 0x55AA, 0xFFFFFFFF
# A variable counts if it was added, also while it is being replaced.
VALID_STATES = (0x3F, 0x3E)


class StoreError(Exception):
    """The VM cannot run with this node's firmware."""


def read_variables(store: bytes) -> bytes:
    """Return the records of the valid variables."""
    records, offset, end = [], FIRST, ENDS[len(store)]
    while offset + HEADER.size <= end:
        start, state, *sizes = HEADER.unpack_from(store, offset)
        if start != START_ID:
            break
        # A power loss can leave half a header.
        length = HEADER.size + (0 if state == 0xFF or UNWRITTEN in sizes else sum(sizes))
        length += -length % 4
        if state in VALID_STATES and offset + length <= end:
            records.append(store[offset : offset + length])
        offset += length
    return b"".join(records)


def convert(store: bytes, empty: bytes) -> bytes:
    """Return a store with the layout of an empty one, and the variables of another."""
    variables = read_variables(store)
    if FIRST + len(variables) > ENDS[len(empty)]:
        raise StoreError("its UEFI variables do not fit this node's 2 MB firmware")
    return empty[:FIRST] + variables + empty[FIRST + len(variables) :]


def replace_file(path: Path, content: bytes) -> None:
    draft = path.with_name(f".nebula-{os.getpid()}")
    try:
        with draft.open("wb") as file:
            file.write(content)
            file.flush()
            os.fsync(file.fileno())
        draft.replace(path)
    finally:
        draft.unlink(missing_ok=True)


def fit(operation: str, definition: str) -> str:
    """Fit the store to the firmware before a boot, or the firmware to a running guest. Return a changed definition."""
    domain = ElementTree.fromstring(definition)
    loader, path = domain.findtext("os/loader", ""), Path(domain.findtext("os/nvram", ""))
    name = loader.removeprefix(PLACEHOLDER).removeprefix(f"{OVMF}/")
    if name not in AMBIGUOUS or not path.is_file():
        return ""
    if not loader.startswith(PLACEHOLDER):
        store, empty = path.read_bytes(), (OVMF / "OVMF_VARS.fd").read_bytes()
        if {len(store), len(empty)} != set(ENDS):
            return ""
        if operation == "prepare":
            if store[FORMAT] == empty[FORMAT]:
                replace_file(path, convert(store, empty))
            return ""
        if len(store) == LARGE_STORE:
            raise StoreError("it runs with 4 MB firmware, and this node has 2 MB")
    if operation == "prepare":
        return ""
    if not Path(PLACEHOLDER + name).exists():
        replace_file(Path(PLACEHOLDER + name), bytes(SMALL_CODE))
    return definition.replace(f">{loader}</loader>", f">{PLACEHOLDER}{name}</loader>")


def main() -> None:
    domain, operation = sys.argv[1:3]
    if not domain.startswith("one-") or operation not in ("prepare", "migrate", "restore"):
        return
    # Shared storage with root_squash needs oneadmin, who also owns libvirt's directory.
    user = pwd.getpwnam("oneadmin")
    os.initgroups(user.pw_name, user.pw_gid)
    os.setgid(user.pw_gid)
    os.setuid(user.pw_uid)
    try:
        sys.stdout.buffer.write(fit(operation, sys.stdin.buffer.read().decode()).encode())
    except StoreError as error:
        sys.exit(f"{domain} cannot run here: {error}. Choose a node with a newer operating system.")


if __name__ == "__main__":
    main()
