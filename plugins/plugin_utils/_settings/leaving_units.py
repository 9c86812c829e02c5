# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the systemd units to stop on a host that is removed from the cloud.

Each role lists its units in meta/leaving.yml, and site.yml maps groups to roles.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator
from pathlib import Path
from typing import Any

from ansible.module_utils.common.yaml import yaml_load
from ansible_collections.nebula.ha.plugins.module_utils._network.ports import GROUPS
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.series import SERIES

COLLECTION = Path(__file__).parents[3]


def read_plays(playbook: str | Path) -> Iterator[dict[str, Any]]:
    """Yield the entries of a file below playbooks/, with its steps in place of their imports."""
    path = COLLECTION / "playbooks" / playbook
    for entry in yaml_load(path.read_text(encoding="utf-8")):
        imported = entry.get("import_playbook", "")
        yield from read_plays(path.parent / imported) if imported.endswith(".yml") else [entry]


def roles_of(groups: Collection[str]) -> Iterator[str]:
    """Yield the roles of a host in the given groups, in the order in which site.yml applies them."""
    names = set(groups) & set(GROUPS)
    if names:
        names.add("cloud")
    for play in read_plays("site.yml"):
        if set(re.findall(r"\w+", str(play.get("hosts", "")))) & names:
            for task in play["tasks"]:
                name = task["ansible.builtin.import_role"]["name"].rsplit(".", 1)[-1]
                yield name
                if name == "web":
                    # The role includes one of these at run time. Units that are not installed are skipped.
                    yield from (series.web for series in SERIES.values())


def leaving_units(groups: Collection[str]) -> list[str]:
    """Return the units to stop on a host in the given groups, in reverse start order."""
    units: list[str] = []
    for role in reversed(list(dict.fromkeys(roles_of(groups)))):
        path = COLLECTION / "roles" / role / "meta" / "leaving.yml"
        if path.exists():
            units += yaml_load(path.read_text(encoding="utf-8"))
    return units
