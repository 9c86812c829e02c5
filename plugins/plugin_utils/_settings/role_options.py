# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validate the types and ranges of all role variables once, before a run.

The playbooks rely on this check and turn off Ansible's own validation, which runs a task for every role and host and
stops at the first role with an error.
"""

from __future__ import annotations

from collections.abc import Mapping
from functools import cache
from typing import Any

from ansible.errors import AnsibleError
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator

from .._preflight.findings import Finding, format_value
from .._preflight.name_lists import check_name_list
from .._preflight.ranges import check_ranges, check_string
from .role_specs import ROLES, load_options

CHECKED = ("type", "elements", "choices")
SECRET = ("password", "token", "_key")
# Variables whose role ignores case: their choices, and the synonyms that it accepts. YAML reads `on` as true.
KEYWORDS = {"vm_failover_mode": (("report", "act", "ignore"), ("on", "true", "yes", "off", "false", "no"))}
FIX_BY_TYPE = {
    "bool": "write true or false",
    "dict": "write a mapping",
    "float": "write a number",
    "int": "write an integer",
    "list": "write a list",
}


@cache
def options() -> Mapping[str, Mapping[str, Any]]:
    """Return the spec of each role variable. The cloud-wide variables are handled by settings.py."""
    found: dict[str, Mapping[str, Any]] = {}
    for path in ROLES.glob("*/meta/argument_specs.yml"):
        if path.parents[1].name != "one":
            for name, option in load_options(path.parents[1]).items():
                found[name] = {word: option[word] for word in (*CHECKED, "default") if word in option}
    return found


def check_role_variables(host: str, variables: Mapping[str, Any]) -> list[Finding]:
    """Check the type and range of each role variable that the inventory sets for a host."""
    return _read_variables(host, variables)[1]


def role_numbers(host: str, variables: Mapping[str, Any]) -> dict[str, Any]:
    """Return the valid numeric role variables that the inventory sets for a host."""
    return _read_variables(host, variables)[0]


def _read_variables(host: str, variables: Mapping[str, Any]) -> tuple[dict[str, Any], list[Finding]]:
    findings = []
    numbers = {}
    for name in sorted(options().keys() & set(variables)):
        try:
            value = variables[name]
        except AnsibleError:
            continue  # the role that uses the variable reports the error
        option = {word: rule for word, rule in options()[name].items() if word in CHECKED}
        if name in KEYWORDS:
            option["choices"], synonyms = KEYWORDS[name]
            if str(value).lower() in (*option["choices"], *synonyms):
                continue
        numeric = option.get("elements", option["type"]) in ("int", "float")
        result = ArgumentSpecValidator({name: option}).validate({name: value})
        if result.errors.errors or (numeric and value is None):
            fix = FIX_BY_TYPE.get(option["type"], "write a string")
            if "choices" in option:
                fix = f"write one of {', '.join(map(str, option['choices']))}"
            displayed = "" if any(word in name for word in SECRET) else format_value(name, value)
            findings.append(Finding(name, displayed, host, "it is not a valid value", fix))
        elif numeric:
            numbers[name] = result.validated_parameters[name]
        else:
            findings += check_name_list(host, name, value) + check_string(host, name, value)
    findings += check_ranges(host, numbers, {name: option.get("default") for name, option in options().items()})
    invalid = {finding.variable for finding in findings}
    return {name: number for name, number in numbers.items() if name not in invalid}, findings
