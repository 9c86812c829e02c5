# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Load the roles' argument specs, which declare every variable.

Ansible validates the entry point `main` when a public role starts. The entry point `variables` has no task file, so
Ansible only documents it: it holds the options of internal roles, and those that cannot be validated that early.

A default that is an expression is tagged `!unsafe`. Ansible would otherwise evaluate it even if the variable is set,
and print the result, which may be a secret, when the validation fails.
"""

from __future__ import annotations

from pathlib import Path
from typing import Any

import yaml
from ansible.module_utils.common.yaml import SafeLoader

ROLES = Path(__file__).parents[3] / "roles"
DECLARING = ("main", "variables")


class _Loader(SafeLoader):  # type: ignore[misc]
    """A safe YAML loader that accepts the tag `!unsafe` on strings and mappings."""


def _construct_untagged(loader: Any, node: yaml.Node) -> Any:
    return loader.construct_mapping(node) if isinstance(node, yaml.MappingNode) else loader.construct_scalar(node)


_Loader.add_constructor("!unsafe", _construct_untagged)


def load_entry_points(role: Path) -> dict[str, dict[str, Any]]:
    """Return a role's argument specs by entry point."""
    text = (role / "meta" / "argument_specs.yml").read_text(encoding="utf-8")
    return dict(_Loader(text).get_single_data()["argument_specs"])


def load_options(role: Path) -> dict[str, dict[str, Any]]:
    """Return the spec of each variable of a role."""
    specs = load_entry_points(role)
    return {name: option for entry in DECLARING for name, option in specs.get(entry, {}).get("options", {}).items()}
