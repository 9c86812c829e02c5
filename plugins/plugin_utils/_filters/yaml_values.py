# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Update variables in a hand-written YAML document without reformatting it."""

from __future__ import annotations

import json
from collections.abc import Mapping

import yaml
from ansible.errors import AnsibleFilterError


def yaml_values(text: str, values: Mapping[str, str | None]) -> str:
    """Set or remove top-level variables in a YAML document."""
    text = str(text)
    try:
        root = yaml.compose(text, Loader=yaml.SafeLoader)
    except yaml.YAMLError as error:
        # Do not pass on PyYAML's message: it quotes the line, which may contain a secret.
        mark = getattr(error, "problem_mark", None)
        line = "" if mark is None else f" in line {mark.line + 1}"
        raise AnsibleFilterError(f"yaml_values: invalid YAML{line}") from None
    if root is not None and (not isinstance(root, yaml.MappingNode) or root.flow_style):
        raise AnsibleFilterError("yaml_values expects a block mapping, with one 'name: value' per line")
    existing = {} if root is None else {key.value: (key, value) for key, value in root.value}
    edits: list[tuple[int, int, str]] = []
    added = ""
    for name, value in values.items():
        if name not in existing:
            added += "" if value is None else f"{name}: {json.dumps(str(value))}\n"
            continue
        key, node = existing[name]
        # A block value's span extends to the start of the next line.
        block = node.end_mark.column == 0
        if value is not None:
            edits.append((node.start_mark.index, node.end_mark.index, json.dumps(str(value)) + "\n" * block))
        elif block:
            edits.append((key.start_mark.index, node.end_mark.index, ""))
        else:
            end = text.find("\n", node.end_mark.index)
            edits.append((key.start_mark.index, len(text) if end < 0 else end + 1, ""))
    for start, end, replacement in sorted(edits, reverse=True):
        text = text[:start] + replacement + text[end:]
    return text + ("\n" if added and text and not text.endswith("\n") else "") + added
