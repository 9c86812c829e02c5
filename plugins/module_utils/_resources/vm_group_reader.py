# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read declared VM groups, and check them as oned 6.10 and 7.4 would."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from itertools import product
from typing import Any

from .._inventory.errors import InvalidValueError
from .attributes import Attributes, Value, Vector, get_vectors
from .reader import combine_errors, declared

ROLE = "ROLE"
AFFINED, ANTI_AFFINED = RULES = ("AFFINED", "ANTI_AFFINED")
HOST_RULES = ("HOST_AFFINED", "HOST_ANTI_AFFINED")
_POLICIES = (*RULES, "NONE")
_ROLE_KEYS = ("NAME", "POLICY", *HOST_RULES)
_MAX_ROLES = 32


def declared_groups(value: Any) -> dict[str, Attributes]:
    """Return each VM group's attributes by name, or raise one InvalidValueError. The result can be read again."""
    if isinstance(value, Mapping):
        value = {name: _expand(given) if isinstance(given, Mapping) else given for name, given in value.items()}
    groups = {name: _normalize(group) for name, group in declared(value).items()}
    errors = [
        error for name, group in groups.items() for error in (*_check_roles(name, group), *_check_rules(name, group))
    ]
    if errors:
        raise combine_errors(errors)
    return groups


def split_list(value: Value) -> list[str]:
    """Split a comma-separated value into its distinct items."""
    items = value.split(",") if isinstance(value, str) else ()
    return list(dict.fromkeys(filter(None, map(str.strip, items))))


def _expand(group: Mapping[Any, Any]) -> dict[Any, Any]:
    """Rewrite the forms that only VM groups have to those that all resources have."""
    expanded = dict(group)
    for key, value in group.items():
        name = str(key).strip().upper()
        if name == ROLE and isinstance(value, Mapping) and all(isinstance(item, Mapping) for item in value.values()):
            expanded[key] = [{"NAME": role, **attributes} for role, attributes in value.items()]
        elif name in RULES and isinstance(value, list):
            expanded[key] = [",".join(map(str, rule)) if isinstance(rule, list) else rule for rule in value]
    return expanded


def _normalize(group: Attributes) -> Attributes:
    result = dict(group)
    if ROLE in group:
        result[ROLE] = [_normalize_role(role) for role in group[ROLE]]
    for kind in RULES:
        rules = [split_list(rule) for rule in group.get(kind, ())]
        if rules and all(len(rule) == 1 for rule in rules):
            # A plain list of roles is one rule.
            rules = [[role for (role,) in rules]]
        if rules:
            # OneDRS splits a rule at exactly this separator.
            result[kind] = [", ".join(rule) for rule in rules]
    return result


def _normalize_role(given: Value) -> Vector:
    role = {key: text.strip() for key, text in ({"NAME": given} if isinstance(given, str) else given).items()}
    if "POLICY" in role:
        role["POLICY"] = re.sub(r"[-\s]", "_", role["POLICY"].upper())
    role.update({key: ",".join(re.findall(r"[^\s,;]+", role[key])) for key in HOST_RULES if key in role})
    return role


def _check_roles(name: str, group: Attributes) -> Iterator[InvalidValueError]:
    roles = get_vectors(group, ROLE)
    if not 0 < len(roles) <= _MAX_ROLES:
        yield InvalidValueError(
            f"{name} has {len(roles)} roles",
            f"declare 1 to {_MAX_ROLES}, such as ROLE: [{{NAME: app, POLICY: ANTI_AFFINED}}]",
        )
    for key in ("POLICY", *HOST_RULES):
        if key in group:
            yield InvalidValueError(f"{name} has {key} outside a role, where oned ignores it", "move it into a ROLE")
    names = [role.get("NAME", "") for role in roles]
    for twice in sorted({role for role in names if role and names.count(role) > 1}):
        yield InvalidValueError(f"{name} has the role {twice} twice", "rename or remove one")
    for role in roles:
        if "NAME" not in role or "," in role["NAME"]:
            yield InvalidValueError(f"a role of {name} has no valid NAME", "give each role one name, without commas")
            continue
        title = f"the role {role['NAME']} of {name}"
        for key in sorted(set(role) - set(_ROLE_KEYS)):
            yield InvalidValueError(f"{title} has the unknown attribute {key}", f"use {', '.join(_ROLE_KEYS)}")
        if role.get("POLICY", "NONE") not in _POLICIES:
            yield InvalidValueError(f"{title} has the POLICY {role['POLICY']}", f"choose one of {', '.join(_POLICIES)}")
        allowed, excluded = (set(split_list(role.get(key, ""))) for key in HOST_RULES)
        for host in sorted(allowed & excluded):
            yield InvalidValueError(f"{title} has {host} in {' and '.join(HOST_RULES)}", "remove it from one")


def _check_rules(name: str, group: Attributes) -> Iterator[InvalidValueError]:
    policies = {role.get("NAME", ""): role.get("POLICY") for role in get_vectors(group, ROLE)}
    rules = {kind: [set(split_list(rule)) for rule in group.get(kind, ())] for kind in RULES}
    for kind in RULES:
        for position, rule in enumerate(rules[kind]):
            if unknown := sorted(rule - set(policies)):
                yield InvalidValueError(
                    f"{kind} of {name} names the unknown role {', '.join(unknown)}",
                    f"declare it, or choose from {', '.join(policies)}",
                )
            elif len(rule) < 2:
                yield InvalidValueError(
                    f"a rule in {kind} of {name} has fewer than two roles",
                    f"list the roles that it relates, or set POLICY: {kind} in a role for that role's own VMs",
                )
            elif rule in rules[kind][:position]:
                yield InvalidValueError(f"{kind} of {name} has the rule {', '.join(sorted(rule))} twice", "remove one")
    for role, policy in policies.items():
        if policy == ANTI_AFFINED and any(role in rule for rule in rules[AFFINED]):
            yield InvalidValueError(
                f"the role {role} of {name} has the POLICY ANTI_AFFINED and is in an AFFINED rule", "remove one of them"
            )
    for together, apart in product(rules[AFFINED], rules[ANTI_AFFINED]):
        if len(together & apart) > 1:
            yield InvalidValueError(
                f"the roles {', '.join(sorted(together & apart))} of {name} are both AFFINED and ANTI_AFFINED",
                "remove one of the rules",
            )
