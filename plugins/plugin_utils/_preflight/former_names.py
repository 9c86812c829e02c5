# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check an inventory's use of former names, and put these names into the messages about it."""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from ansible_collections.nebula.ha.plugins.module_utils._inventory.former_names import (
    GROUPS,
    VARIABLES,
    read_former,
)
from ansible_collections.nebula.ha.plugins.module_utils._inventory.variables import nested

from .findings import Finding, format_value


@dataclass(frozen=True)
class TypedNames:
    """The names that an inventory uses: its groups, and each host's variables."""

    groups: Mapping[str, Sequence[str]]
    hosts: Mapping[str, Mapping[str, Any]] = field(default_factory=dict)

    def restore(self, text: str, host: str | None = None) -> str:
        """Replace each current name in a message with the former one, if the user wrote only that."""
        typed = {new: old for old, new in GROUPS.items() if self.groups.get(old) and not self.groups.get(new)}
        typed |= {new: old for old, new in VARIABLES.items() if new in text and self._has_only(old, host)}
        return re.sub(r"\w+", lambda word: typed.get(word[0], word[0]), text)

    def restore_in(self, finding: Finding) -> Finding:
        """Return a finding with the names that the user wrote."""
        variable, problem, fix = (
            self.restore(text, finding.host) for text in (finding.variable, finding.problem, finding.fix)
        )
        return replace(finding, variable=variable, problem=problem, fix=fix)

    def list_notices(self) -> list[str]:
        """Return one notice that lists all former names in use, or none."""
        used = [f"the group {old} is now {new}" for old, new in GROUPS.items() if self.groups.get(old)]
        used += [f"{old} is now {new}" for old, new in VARIABLES.items() if _is_set(old, self.hosts.values())]
        return [f"Former names keep working: {', '.join(used)}."] if used else []

    def check_conflicts(self, normalize: Callable[[str, Any], Any], render_error: type[Exception]) -> list[Finding]:
        """Report what has different values under its two names.

        `normalize` parses the value of a current variable. An unrenderable value raises `render_error`.
        """
        findings = []
        for old, new in GROUPS.items():
            former, current = self.groups.get(old), self.groups.get(new)
            if former and current and set(former) != set(current):
                problem = f"it is the former name of the group {new}, which has other hosts ({', '.join(current)})"
                fix = f"keep only {new}, or give {new} another name if it is unrelated"
                findings.append(Finding(f"group {old}", ", ".join(former), None, problem, fix))
        for old in VARIABLES:
            by_host = {name: _check_variable(old, own, normalize, render_error) for name, own in self.hosts.items()}
            found = [replace(finding, host=name) for name, finding in by_host.items() if finding]
            findings += [replace(found[0], host=None)] if len(found) == len(by_host) > 1 else found
        return findings

    def _has_only(self, old: str, host: str | None) -> bool:
        """Return whether a variable is set only under its former name: on the host if it has either, or else on any."""
        own, new = self.hosts.get(host or "", {}), VARIABLES[old]
        hosts = [own] if old in own or new in own else self.hosts.values()
        return _is_set(old, hosts) and not _is_set(new, hosts)


def _is_set(variable: str, hosts: Collection[Mapping[str, Any]]) -> bool:
    return any(variable in own for own in hosts)


def _check_variable(
    old: str, own: Mapping[str, Any], normalize: Callable[[str, Any], Any], render_error: type[Exception]
) -> Finding | None:
    new = VARIABLES[old]
    if old not in own or new not in own:
        return None
    fix = f"remove {old}, and keep the intended value in {new}"
    try:
        former, current = nested(read_former(own, old)), nested(own[new])
    except render_error:
        # Ansible's error may quote a secret.
        return Finding(old, "", None, f"it is the former name of {new}, and one of the two cannot be rendered", fix)
    if normalize(new, former) == normalize(new, current):
        return None
    problem = f"it is the former name of {new}, which is {format_value(new, current) or 'set to another value'}"
    return Finding(old, format_value(old, own[old]), None, problem, fix)
