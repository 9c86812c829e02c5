# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The table of patches that the last run has stored on a host."""

from __future__ import annotations

import json
from collections.abc import Sequence
from dataclasses import asdict, dataclass

from .._system.text_file import read_or_empty
from .patches import Patch

TABLE = "/usr/local/lib/nebula-ha/patches/table.json"
# An earlier release's programs read the table until `site` replaces them, and fail on a field that they do not know.
# So each release stores its new fields in a new section beside the rows.
_SECTIONS = {"details": ("needs", "switch"), "ends": ("until",)}


@dataclass(frozen=True)
class Table:
    """A host's patches, and whether it has a node's copy of the drivers."""

    patches: Sequence[Patch]
    node: bool

    def to_json(self) -> str:
        """Return the text that read_table() reads."""
        stored = asdict(self)
        for section, keys in _SECTIONS.items():
            stored[section] = {row["name"]: {key: row.pop(key) for key in keys} for row in stored["patches"]}
        return json.dumps(stored, sort_keys=True) + "\n"


def read_table(root: str = "") -> Table:
    """Return the stored table. `root` is empty on a real host."""
    stored = json.loads(read_or_empty(root + TABLE) or "{}")
    rows = stored.get("patches", ())
    for row in rows:
        for section in _SECTIONS:
            row.update(stored.get(section, {}).get(row["name"], {}))
    return Table([Patch.from_dict(row) for row in rows], stored.get("node", False))


def is_switched_off(name: str) -> bool:
    """Return whether this host's table disables a patch, for the features that depend on it."""
    return any(patch.name == name and not patch.enabled for patch in read_table().patches)
