# SPDX-License-Identifier: Apache-2.0
"""A pool in memory, behind the command line of rbd 18.2."""

from __future__ import annotations

import json
from dataclasses import dataclass, field
from errno import ENOENT

import pytest
from ansible_collections.nebula.ha.plugins.daemons.lib.disks import rbd


@dataclass
class Image:
    data: str
    size: int = 4
    snapshots: dict = field(default_factory=dict)
    features: tuple = ("object-map",)
    # Whether the object map lacks the data, which a rollback then skips.
    unmapped: bool = False


class Pool(dict):
    """Images by name. `before` is called with the words of each command."""

    def __init__(self):
        super().__init__()
        self.before = lambda words: None

    def add(self, name, data, *snapshots):
        self[name] = Image(data, snapshots=dict.fromkeys(snapshots, ("saved", 2)))

    def read(self):
        return {name: image.data for name, image in self.items()}

    def run(self, *command, allowed=0, **_options):
        words = [word for word in command[1:] if not word.startswith("--") and word != "object-map"]
        self.before(words)
        if words[0] == "ls":
            return "".join(f"{name.partition('/')[2]}\n" for name in self)
        try:
            return self._snap(*words[1:]) if words[0] == "snap" else self._image(command, *words)
        except KeyError:
            if allowed == ENOENT:
                return ""
            raise rbd.DiskError("No such file or directory") from None

    def _image(self, command, verb, name, target=""):
        image = self[name]
        if verb == "resize":
            image.size = int(command[-2].removeprefix("--size=").removesuffix("B"))
        elif verb == "rename":
            assert target not in self
            self[target] = self.pop(name)
        elif verb == "rm":
            assert not self.pop(name).snapshots
        elif verb == "rebuild":
            assert "object-map" in image.features
            image.unmapped = False
        return json.dumps({"size": image.size, "features": image.features})

    def _snap(self, verb, spec):
        name, _at, snapshot = spec.partition("@")
        image = self[name]
        if verb == "create":
            assert snapshot not in image.snapshots
            image.snapshots[snapshot] = image.data, image.size
        elif verb == "rollback" and not image.unmapped:
            image.unmapped = "object-map" in image.features
            self.before(["objects"])
            image.data, image.size = image.snapshots[snapshot]
            image.unmapped = False
        elif verb == "rm":
            del image.snapshots[snapshot]
        return json.dumps([{"name": one, "protected": "false"} for one in image.snapshots])


@pytest.fixture
def pool(monkeypatch):
    pool = Pool()
    monkeypatch.setattr(rbd, "run", pool.run)
    monkeypatch.setattr("os.fsync", lambda descriptor: pool.before(["fsync"]))
    return pool
