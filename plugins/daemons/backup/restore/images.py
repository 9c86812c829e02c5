# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Put back the data of images, in file datastores and in Ceph. An image gets its name only when it is complete."""

from __future__ import annotations

import contextlib
import json
import shlex
from collections.abc import Iterable, Iterator, Mapping
from pathlib import PurePosixPath
from typing import Any
from xml.etree.ElementTree import Element

from ...lib.cloud.ceph import is_in_ceph, rbd
from ...lib.cloud.model import Image
from ...lib.cloud.system import MIB, Command, run
from ...lib.cloud.transfer import Report, transfer
from ..image_stream import POSITION
from ..images import BYTES, STREAM_FORMAT, has_data, list_files, list_rbd, shell, stream_command
from ..restic import STREAM, Repository, Snapshot
from .chain import mount


def find_missing(images: Iterable[Image], datastores: Mapping[int, Element]) -> list[Image]:
    """Return the images whose data is not in their datastore."""
    in_ceph = {name for datastore in datastores.values() if is_in_ceph(datastore) for name in list_rbd(datastore)}

    def is_missing(image: Image) -> bool:
        datastore = datastores[image.datastore]
        if is_in_ceph(datastore):
            return image.source not in in_ceph
        return datastore.findtext("DS_MAD") == "fs" and image.source not in list_files(image)

    return [image for image in images if has_data(image) and is_missing(image)]


class ImageRestore:
    """The restore of one image. It continues where an earlier one has ended, unless the snapshot has the old format."""

    def __init__(self, repository: Repository, image: Image, datastore: Element, snapshot: Snapshot) -> None:
        self._repository = repository
        self._source = image.source
        self._datastore = datastore
        self._snapshot = snapshot
        self._temporary = f"{image.source}.restoring"
        self.size = int(snapshot.value(BYTES) or image.size_mb * MIB)

    def execute(self, report: Report | None = None) -> None:
        """Restore the image."""
        if is_in_ceph(self._datastore):
            self._restore_rbd(report)
        else:
            self._restore_files(report)

    def _restore_rbd(self, report: Report | None) -> None:
        datastore, temporary, position = self._datastore, self._temporary, {}
        if temporary in list_rbd(datastore):
            metadata = json.loads(run(rbd(datastore, "image-meta", "list", "--format=json", temporary)) or "{}")
            if not (position := self._parse_position(metadata.get(POSITION, ""))):
                _remove_rbd(datastore, temporary)
        data_pool = [f"--data-pool={pool}" for pool in [datastore.findtext("TEMPLATE/EC_POOL_NAME")] if pool]
        if STREAM_FORMAT in self._snapshot.tags:
            if not position:
                run(rbd(datastore, "create", "--size=0", *data_pool, temporary))
            self._unpack(position, report)
        else:
            load = rbd(datastore, "import", "--no-progress", "--export-format=2", *data_pool, "-", temporary)
            transfer(self._repository.stream(self._snapshot.full_id), load, total=self.size, report=report)
        run(rbd(datastore, "rename", temporary, self._source))
        if STREAM_FORMAT in self._snapshot.tags:
            run(rbd(datastore, "image-meta", "remove", self._source, POSITION))

    def _restore_files(self, report: Report | None) -> None:
        staging, restored = shlex.quote(self._temporary), shlex.quote(self._temporary + self._source)
        position = self._parse_position(run(shell(f"[ ! -e {staging}/{POSITION} ] || cat {staging}/{POSITION}")))
        if not position:
            transfer(shell(f"rm -rf {staging}; mkdir -p {staging}"))
        if STREAM_FORMAT in self._snapshot.tags:
            self._unpack(position, report)
        else:
            # restic has this option since 0.15.
            sparse = ["--sparse"] if b"--sparse" in run(self._repository.command("restore", "--help")) else []
            options = ["--no-lock", *sparse, f"--target={self._temporary}", self._snapshot.full_id]
            transfer(self._repository.command("restore", *options), total=self.size, report=report)
        directory, source = shlex.quote(str(PurePosixPath(self._source).parent)), shlex.quote(self._source)
        snapshots = f"[ ! -d {restored}.snap ] || {{ rm -rf {source}.snap; mv {restored}.snap {directory}; }}"
        # A position must not outlive the data that it counts.
        run(shell(f"rm -f {staging}/{POSITION}; {snapshots}; mv {restored} {directory}; rm -rf {staging}"))

    def _parse_position(self, text: str | bytes) -> dict[str, Any]:
        """Return where an earlier restore of this snapshot has ended, or nothing."""
        with contextlib.suppress(ValueError):
            if (position := json.loads(text))["snapshot"] == self._snapshot.id:
                return dict(position)
        return {}

    def _unpack(self, position: Mapping[str, Any], report: Report | None) -> None:
        offset, start = position.get("offset", 0), json.dumps({**position, "snapshot": self._snapshot.id})
        with self._read_from(offset) as source:
            transfer(
                source,
                stream_command(self._datastore, "unpack", self._temporary, start),
                total=self.size - offset,
                report=report,
                measure=lambda output: max(map(int, output.split()), default=offset) - offset,
            )

    @contextlib.contextmanager
    def _read_from(self, offset: int) -> Iterator[Command]:
        """Yield the command that prints the stream from an offset on. `restic dump` cannot seek."""
        if not offset:
            yield self._repository.stream(self._snapshot.full_id)
            return
        with mount(self._repository) as root:
            yield Command(["tail", f"--bytes=+{offset + 1}", f"{root}/{self._snapshot.full_id}/{STREAM}"])


def _remove_rbd(datastore: Element, name: str) -> None:
    for snapshot in json.loads(run(rbd(datastore, "snap", "ls", "--format=json", name))):
        if snapshot["protected"] == "true":
            run(rbd(datastore, "snap", "unprotect", f"{name}@{snapshot['name']}"))
    transfer(rbd(datastore, "snap", "purge", "--no-progress", name))
    transfer(rbd(datastore, "rm", "--no-progress", name))
