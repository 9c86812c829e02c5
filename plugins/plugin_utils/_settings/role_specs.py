# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Load the roles' argument specs, which declare every variable.

Ansible validates the entry point `main` when a public role starts. The entry point `variables` has no task file, so
Ansible only documents it: it holds the options of internal roles, and those that cannot be validated that early.

The specs hold only constant defaults. Those that are expressions are in the roles' defaults/main.yml.
"""

from __future__ import annotations

from pathlib import Path
from typing import Any

from ansible.module_utils.common.yaml import yaml_load

ROLES = Path(__file__).parents[3] / "roles"
DECLARING = ("main", "variables")


def load_entry_points(role: Path) -> dict[str, dict[str, Any]]:
    """Return a role's argument specs by entry point."""
    text = (role / "meta" / "argument_specs.yml").read_text(encoding="utf-8")
    return dict(yaml_load(text)["argument_specs"])


def load_options(role: Path) -> dict[str, dict[str, Any]]:
    """Return the spec of each variable of a role."""
    specs = load_entry_points(role)
    return dict(item for entry in DECLARING for item in specs.get(entry, {}).get("options", {}).items())
