# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Open an OVA, an OVF descriptor, a Proxmox VE configuration or a disk file. The source is never changed."""

from __future__ import annotations

import hashlib
import io
import os
import posixpath
import shlex
import stat
from collections.abc import Callable, Mapping
from contextlib import ExitStack
from dataclasses import dataclass, field, replace
from functools import partial
from pathlib import Path, PurePosixPath

from ..lib import disk_formats
from ..lib.cloud import diff_stream
from ..lib.cloud.config import DATASTORES
from . import formats, ovf, proxmox, unpack
from .files import Archive, Directory, File
from .model import FORMATS, IDE, VIRTIO, DescriptionError, Disk, Guest, InputError, Nic, Request, decode_text
from .volume import Volume, open_image, open_volume

# The size of the variable store of OVMF's 4 MB build, which the nodes have.
STORE_SIZE = 540672


@dataclass(frozen=True)
class Source:
    """A guest with the contents of its disks. `checksums` has the manifest's algorithm and checksum by file."""

    guest: Guest
    volumes: tuple[Volume, ...]
    files: tuple[File, ...]
    variables: bytes = b""
    checksums: Mapping[File, tuple[str, str]] = field(default_factory=dict)

    def fingerprint(self) -> str:
        """Identify the state of the files without reading them."""
        states = [(file, os.stat(file.path).st_size, os.stat(file.path).st_mtime_ns) for file in self.files]
        return hashlib.sha256(repr([(file.path, file.offset, *rest) for file, *rest in states]).encode()).hexdigest()

    def verify(self, report: Callable[[File, int], None]) -> None:
        """Compare the files with the manifest, and check the images' structure."""
        for file, (algorithm, checksum) in self.checksums.items():
            if file.hash(algorithm, partial(report, file)) != checksum:
                edited = ". If you have edited it, delete its line from the manifest" if file == self.files[0] else ""
                raise InputError(
                    f"{file.name} does not match its checksum in the manifest. Copy or export it again{edited}"
                )
        for part in (part for volume in self.volumes for part in volume.parts if part.format != "raw"):
            part.check()

    def unpack(self, request: Request, cleanup: ExitStack, report: Callable[[File, int], None]) -> Source:
        """Return the source with all disks readable. `cleanup` deletes the temporary files."""
        volumes = list(self.volumes)
        for index, (disk, volume) in enumerate(zip(self.guest.disks, self.volumes, strict=False)):
            if volume.packed:
                file = cleanup.enter_context(unpack.unpack(volume.files, request.scratch_dir, report))
                volumes[index] = open_image(file, disk, request.format)
                volumes[index].parts[0].check()
        return replace(self, volumes=tuple(volumes))


def open_source(request: Request) -> Source:
    """Read the description of a guest, and find its disks."""
    path = Path(request.source)
    directory, kind = Directory(path.parent), path.suffix.lower()
    file = directory.find([path.name], "The source")
    if ".ova" in map(str.lower, path.suffixes[-2:]) and (content := disk_formats.recognize(file.read(16))) in (
        "gzip",
        "xz",
        "zstd",
        "bzip2",
    ):
        raise InputError(
            f"{path.name} is compressed with {content}. {_advise_unpacking(path)}, and import the .ovf file"
        )
    if kind == ".ova":
        archive = Archive(file)
        # macOS adds a file ._NAME for each file's attributes.
        found = [one for name, one in archive.members.items() if PurePosixPath(name.lower()).match("[!.]*.ovf")]
        if len(found) != 1:
            raise InputError(
                f"{path.name} has {len(found)} OVF descriptors, but an OVA has one. "
                f"{_advise_unpacking(path)}, and import an .ovf or disk file"
            )
        return _open_ovf(archive, found[0], request)
    if kind == ".ovf":
        return _open_ovf(directory, file, request)
    if kind == ".conf":
        return _open_disks(directory, file, proxmox.parse(decode_text(file.read_text()), path.stem), request)
    name = PurePosixPath(path.stem if kind == ".gz" else path.name)
    if not request.format and name.suffix.lower() not in (*FORMATS, ".img"):
        content = disk_formats.recognize(file.read(disk_formats.HEADER_SIZE))
        remedy = f"Give an .ova, .ovf or .conf file, or set import_vm_format to one of {', '.join(FORMATS.values())}"
        if content not in (*FORMATS.values(), "gzip"):
            raise InputError(f"{path.name} is compressed with {content}. Decompress it")
        raise InputError(f"The name of {path.name} does not tell its format. {remedy}")
    named = formats.from_name(path.name)
    if (
        request.format == "raw"
        and named != "raw"
        and named == disk_formats.recognize(file.read(disk_formats.HEADER_SIZE))
    ):
        raise InputError(
            f"import_vm_format is raw, but {path.name} is {named} by its name and contents. "
            f"Use `-e import_vm_format={named}`"
        )
    nics = tuple(Nic(f"NIC {index}", network) for index, network in enumerate(request.networks))
    disk = Disk(path.name, request.disk_bus or VIRTIO, (path.name,), request.format)
    return _open_disks(directory, file, Guest(name.stem, (disk,), nics, q35=disk.bus != IDE), request)


def _advise_unpacking(archive: Path) -> str:
    return f"Unpack it in an empty directory with `tar -xf {shlex.quote(str(archive))}`"


def _is_shared(directory: Path) -> bool:
    """Return whether a directory holds the datastores, or is a temporary one, where users' uploads pass through."""
    holds_datastores = any(path.is_relative_to(directory) for path in (Path(DATASTORES), Path(DATASTORES).resolve()))
    return holds_datastores or bool(directory.stat().st_mode & stat.S_ISVTX)


def _open_disks(directory: Directory, description: File, guest: Guest, request: Request) -> Source:
    if not guest.disks:
        raise InputError(
            f"{description.name} describes no disk. If the VM has a disk file, give that as import_vm_source"
        )
    volumes = tuple(open_volume(directory, disk, request.format) for disk in guest.disks)
    store = open_volume(directory, guest.variables, request.format) if guest.variables else Volume(0)
    files = [file for volume in (*volumes, store) for file in volume.files]
    # A description could name oneadmin's keys or another user's disk, which the guest would then read.
    named = [file for file in files if file.path != description.path]
    if named and _is_shared(directory.path):
        raise InputError(
            f"{description.name} names {named[0].name}, but {directory.path} also holds others' files. "
            "Move the source into a directory of its own"
        )
    places = [(file.path, file.offset) for file in files]
    if shared := [file for file, place in zip(files, places, strict=False) if places.count(place) > 1]:
        raise InputError(
            f"Two disks would be read from {shared[0].name}. If Proxmox VE has that name on two storages, put each "
            "volume into a directory that is named after its storage"
        )
    return Source(guest, volumes, tuple(dict.fromkeys([description, *files])), _read_variables(store))


def _read_variables(store: Volume) -> bytes:
    """Return the UEFI variables, or nothing if the nodes' firmware could not use them."""
    if not store.parts or store.parts[0].size < STORE_SIZE:
        return b""
    content = io.BytesIO(bytes(STORE_SIZE))
    for start, data in diff_stream.read_image(store.parts[0].address, 0, [(0, STORE_SIZE)]):
        content.seek(start)
        content.write(data)
    # The header of a firmware volume has its length and its signature.
    variables = content.getvalue()
    return variables if variables[32:44] == STORE_SIZE.to_bytes(8, "little") + b"_FVH" else b""


def _open_ovf(directory: Directory, descriptor: File, request: Request) -> Source:
    base, name = posixpath.split(descriptor.name)
    manifests = [f"{descriptor.name[:-4]}.mf"]
    if isinstance(directory, Archive):
        manifests += [one for one in directory.members if PurePosixPath(one.lower()).match("[!.]*.mf")]
    manifest = next(filter(None, map(directory.get, manifests)), None)
    try:
        guest = ovf.parse(descriptor.read_text(), PurePosixPath(name).stem, request.select)
        disks = [replace(disk, files=tuple(posixpath.join(base, one) for one in disk.files)) for disk in guest.disks]
        source = _open_disks(directory, descriptor, replace(guest, disks=tuple(disks)), request)
    except DescriptionError as error:
        steps = [str(error)]
        if isinstance(directory, Archive):
            steps.append(f"The source is an archive. {_advise_unpacking(directory.path)}, then edit and import {name}")
        if manifest:
            steps.append(f"After an edit, delete the line of {name} from {manifest.name}")
        raise InputError(". ".join(steps)) from None
    if not manifest:
        return source
    entries = ovf.parse_manifest(decode_text(manifest.read_text()))
    listed = {posixpath.normpath(posixpath.join(base, one)): checksum for one, checksum in entries.items()}
    checksums = {file: listed[key] for file in source.files if (key := posixpath.normpath(file.name)) in listed}
    notes = [f"The manifest has no checksum for {file.name}." for file in source.files if file not in checksums]
    return replace(source, checksums=checksums, guest=replace(source.guest, notes=(*guest.notes, *notes)))
