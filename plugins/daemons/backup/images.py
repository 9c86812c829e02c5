# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Save and restore the data of images, in file datastores and in Ceph."""

from __future__ import annotations

import hashlib
import json
import shlex
from collections.abc import Iterable, Mapping
from pathlib import PurePosixPath
from xml.etree.ElementTree import Element

from .model import BACKUP_ATTRIBUTE, DISABLED, READY, USED, USED_PERSISTENT, Image
from .restic import Repository, Snapshot
from .system import BULK_S, BackupError, Command, run

# The tags of an image's snapshot: which image it is, and which state of its data.
IMAGE, STAMP = "image", "stamp"
RBD_OPTIONS = {"CEPH_USER": "--id", "CEPH_CONF": "--conf", "CEPH_KEY": "--keyfile"}
# Includes the image's own snapshots and omits unallocated space.
RBD_FORMAT = "--export-format=2"


def key_of(image: Image) -> str:
    """Identify an image, also if its ID was issued twice."""
    return f"{image.id}-{image.created}"


def has_data(image: Image) -> bool:
    """Return whether an image is complete, and is not a VM's backup."""
    return not image.points and bool(image.source) and image.state in (READY, USED, DISABLED, USED_PERSISTENT)


def is_in_ceph(datastore: Element) -> bool:
    """Return whether a datastore's images are RBD images."""
    return datastore.findtext("DS_MAD") == "ceph"


def rbd(datastore: Element, *arguments: str) -> Command:
    """Return an rbd command with a datastore's credentials."""
    values = {option: datastore.findtext(f"TEMPLATE/{name}") for name, option in RBD_OPTIONS.items()}
    options = [f"{option}={value}" for option, value in values.items() if value]
    return Command(["rbd", *options, *arguments], as_oneadmin=True, title=f"rbd {arguments[0]}")


def list_rbd(datastore: Element) -> set[str]:
    """Return the RBD images in a datastore's pool, as POOL/NAME."""
    pool = datastore.findtext("TEMPLATE/POOL_NAME") or "one"
    return {f"{pool}/{name}" for name in run(rbd(datastore, "ls", pool)).decode().split()}


def _shell(script: str) -> Command:
    return Command(["sh", "-ec", script], as_oneadmin=True, title="Access to the shared storage")


def _list_files(image: Image) -> list[str]:
    """Return those of an image's file and snapshot directory that exist."""
    source = shlex.quote(image.source)
    return (
        run(_shell(f'for one in {source} {source}.snap; do [ ! -e "$one" ] || echo "$one"; done')).decode().splitlines()
    )


def save_images(
    repository: Repository,
    images: Iterable[Image],
    datastores: Mapping[int, Element],
    earlier: Iterable[Snapshot],
    tags: Iterable[str],
) -> tuple[list[str], list[str]]:
    """Save the images that `earlier` lacks or that have changed. Return the snapshots of all images, and the errors."""
    known = {snapshot.value(IMAGE): snapshot for snapshot in earlier}
    snapshots, errors = [], []
    for image in images:
        previous = known.get(key_of(image))
        saved = previous.id if previous and image.wanted else ""
        # A VM writes to a persistent image that is in use, whose data is therefore in the VM's backup.
        if image.wanted and has_data(image) and image.state != USED_PERSISTENT:
            try:
                stamp = _read_stamp(image, datastores[image.datastore])
                if previous is None or image.persistent or previous.value(STAMP) != stamp:
                    own = [*tags, f"{IMAGE}={key_of(image)}", f"{STAMP}={stamp}"]
                    saved = _save(repository, image, datastores[image.datastore], own)
            except BackupError as error:
                errors.append(f"The image {image} was not saved: {error}")
        snapshots += [saved] if saved else []
    return snapshots, errors


def _read_stamp(image: Image, datastore: Element) -> str:
    """Digest an image's size and time of modification. It may have been persistent since the last backup."""
    if is_in_ceph(datastore):
        info = json.loads(run(rbd(datastore, "info", "--format=json", image.source)))
        facts = json.dumps([info.get(name) for name in ("id", "size", "modify_timestamp")]).encode()
    elif datastore.findtext("DS_MAD") != "fs":
        raise BackupError(f"only files and Ceph are supported; give it the attribute {BACKUP_ATTRIBUTE}=NO")
    elif files := _list_files(image):
        facts = run(_shell(f"find {shlex.join(files)} ! -type d -printf '%p %s %T@\\n' | sort"))
    else:
        raise BackupError(f"{image.source} does not exist on this front-end")
    return hashlib.sha256(facts).hexdigest()[:12]


def _save(repository: Repository, image: Image, datastore: Element, tags: list[str]) -> str:
    if is_in_ceph(datastore):
        return repository.save_stream(rbd(datastore, "export", "--no-progress", RBD_FORMAT, image.source, "-"), tags)
    return repository.save_files(_list_files(image), tags)


def find_missing(images: Iterable[Image], datastores: Mapping[int, Element]) -> list[Image]:
    """Return the images whose data is not in their datastore."""
    in_ceph = {name for datastore in datastores.values() if is_in_ceph(datastore) for name in list_rbd(datastore)}

    def is_missing(image: Image) -> bool:
        datastore = datastores[image.datastore]
        if is_in_ceph(datastore):
            return image.source not in in_ceph
        return datastore.findtext("DS_MAD") == "fs" and image.source not in _list_files(image)

    return [image for image in images if has_data(image) and is_missing(image)]


def restore_image(repository: Repository, image: Image, datastore: Element, snapshot: str) -> None:
    """Put a missing image back. It gets its name only when it is complete."""
    temporary = f"{image.source}.restoring"
    if is_in_ceph(datastore):
        if temporary in list_rbd(datastore):
            _remove_rbd(datastore, temporary)
        data_pool = [f"--data-pool={pool}" for pool in [datastore.findtext("TEMPLATE/EC_POOL_NAME")] if pool]
        load = rbd(datastore, "import", "--no-progress", RBD_FORMAT, *data_pool, "-", temporary)
        run(repository.stream(snapshot), load, timeout=BULK_S)
        run(rbd(datastore, "rename", temporary, image.source))
        return
    directory = shlex.quote(str(PurePosixPath(image.source).parent))
    staging, restored = shlex.quote(temporary), shlex.quote(temporary + image.source)
    run(_shell(f"rm -rf {staging}; mkdir -p {staging}"))
    run(repository.command("restore", "--no-lock", f"--target={temporary}", snapshot), timeout=BULK_S)
    snapshots = (
        f"[ ! -d {restored}.snap ] || {{ rm -rf {shlex.quote(image.source)}.snap; mv {restored}.snap {directory}; }}"
    )
    run(_shell(f"{snapshots}; mv {restored} {directory}; rm -rf {staging}"))


def _remove_rbd(datastore: Element, name: str) -> None:
    for line in run(rbd(datastore, "snap", "ls", name)).decode().splitlines()[1:]:
        if "yes" in line.split()[2:]:
            run(rbd(datastore, "snap", "unprotect", f"{name}@{line.split()[1]}"))
    run(rbd(datastore, "snap", "purge", "--no-progress", name))
    run(rbd(datastore, "rm", "--no-progress", name))
