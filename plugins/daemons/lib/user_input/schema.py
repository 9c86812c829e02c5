# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which attributes oned encrypts, restricts and copies into VMs, as oned.conf says."""

from __future__ import annotations

import contextlib
from collections import defaultdict
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path

from . import templates


@dataclass(frozen=True)
class Schema:
    """Paths such as CONTEXT/PASSWORD, by oned.conf's name for a kind of object."""

    encrypted: Mapping[str, frozenset[str]] = field(default_factory=lambda: {"VM": frozenset({"CONTEXT/PASSWORD"})})
    inherited: Mapping[str, frozenset[str]] = field(default_factory=dict)
    restricted: Mapping[str, frozenset[str]] = field(default_factory=dict)

    @classmethod
    def parse(cls, configuration: str) -> Schema:
        """Read oned.conf, which has the syntax of a template."""
        encrypted, inherited, restricted = defaultdict(set), defaultdict(set), defaultdict(set)
        for option in templates.read(configuration):
            words, path = option.tag.split("_"), (option.text or "").strip().upper()
            if words[1:] == ["ENCRYPTED", "ATTR"]:
                encrypted[words[0]].add(path)
            elif words[1:] == ["RESTRICTED", "ATTR"]:
                restricted[words[0]].add(path)
            elif words[::2] == ["INHERIT", "ATTR"]:
                inherited[words[1]].add(path)
        found = (encrypted, inherited, restricted)
        return cls(*({kind: frozenset(paths) for kind, paths in one.items()} for one in found))

    def is_encrypted(self, path: str) -> bool:
        """Return whether any kind of object has this attribute encrypted. A template may become another kind."""
        return any(path.upper() in paths for paths in self.encrypted.values())


class SchemaFile:
    """oned.conf, which `site` changes without restarting the gate."""

    def __init__(self, path: Path) -> None:
        self._path, self._changed_at, self._schema = path, 0, Schema()

    def read(self) -> Schema:
        """Return the file's schema, or the last one while the file is unreadable."""
        with contextlib.suppress(OSError):
            if (changed_at := self._path.stat().st_ctime_ns) != self._changed_at:
                self._schema, self._changed_at = Schema.parse(self._path.read_text("utf-8", "replace")), changed_at
        return self._schema
