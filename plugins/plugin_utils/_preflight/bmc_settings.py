# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validate the nodes' BMC settings. No message quotes a value, because any of them may contain the password."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping

from .findings import Finding, Unrenderable

VARIABLE = "vm_failover_bmc"
_EXAMPLE = "{agent: fence_ipmilan, ip: ..., username: ..., password: ..., lanplus: true}"
_CREDENTIALS = ("username", "login", "password", "passwd")


def check_bmcs(boards: Mapping[str, object]) -> list[Finding]:
    """Return the errors in the values of vm_failover_bmc, given by node."""
    findings = []
    owners: dict[frozenset[tuple[str, str]], str] = {}
    for node, bmc in boards.items():
        if not bmc:
            continue
        if isinstance(bmc, Unrenderable):
            fix = "define the variables that it uses, or write !unsafe before a password that contains {{ or {%"
            findings.append(Finding(VARIABLE, "", node, "Ansible cannot render it", fix))
            continue
        if not isinstance(bmc, Mapping):
            findings.append(Finding(VARIABLE, "", node, "it is not a mapping", f"write it as {_EXAMPLE}"))
            continue
        findings += _check_options(node, bmc)
        target = frozenset((name, str(value)) for name, value in bmc.items() if name not in _CREDENTIALS)
        owner = owners.setdefault(target, node)
        if owner != node:
            problem = f"it names the same BMC as that of {owner}, so fencing would power off the wrong host"
            findings.append(Finding(VARIABLE, "", node, problem, "set each node's own BMC in its host_vars"))
    return findings


def _check_options(node: str, bmc: Mapping[object, object]) -> Iterator[Finding]:
    agent = bmc.get("agent")
    if not isinstance(agent, str) or not re.fullmatch(r"\S+", agent):
        problem = "it is not the name of a program" if agent else "it is not set"
        fix = "name a fence agent without arguments, such as fence_ipmilan or fence_redfish"
        yield Finding(f"{VARIABLE}.agent", "", node, problem, fix)
    for position, (name, value) in enumerate(bmc.items(), 1):
        if not re.fullmatch(r"[A-Za-z][\w-]*", str(name)):
            fix = f"use the agent's long option names without leading dashes, as in {_EXAMPLE}"
            yield Finding(VARIABLE, "", node, f"its key number {position} is not an option name", fix)
        elif isinstance(value, (Mapping, list)) or re.search(r"[\r\n]", str(value).rstrip("\r\n")):
            yield Finding(f"{VARIABLE}.{name}", "", node, "it is not a single value", "write one line, in quotes")
