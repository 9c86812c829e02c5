# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validate the settings for watchdog fencing."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import dataclass

from .findings import Finding

VARIABLE = "vm_failover_watchdog"
# The mode act and its synonyms.
ACT = ("act", "on", "true", "yes")


@dataclass(frozen=True)
class Settings:
    """The settings of one front-end or node."""

    enabled: bool = False
    shared_storage: bool = False
    mode: str = "report"


def check_watchdog(hosts: Mapping[str, Settings], frontends: Collection[str] = ()) -> list[Finding]:
    """Return the errors in the settings of the front-ends and nodes, given by host."""
    enabled = [name for name, own in hosts.items() if own.enabled]
    findings = []
    # A node may go without a watchdog, but any front-end may have to renew the leases.
    others = ", ".join(name for name in hosts if name in frontends and name not in enabled)
    if enabled and others:
        problem = f"it is true for {', '.join(enabled)}, but not for {others}"
        findings.append(Finding(VARIABLE, "", None, problem, "set it once, in group_vars/all"))
    if not all(hosts[name].shared_storage for name in enabled):
        problem = "the watchdog keeps its leases on shared storage, and there is none"
        findings.append(Finding(VARIABLE, "true", None, problem, f"set one_datastore_source, or remove {VARIABLE}"))
    return findings


def warn(hosts: Mapping[str, Settings]) -> list[str]:
    """Return advice if the mode keeps the watchdog from being armed."""
    if any(own.enabled and own.mode.lower() not in ACT for own in hosts.values()):
        return [f"{VARIABLE} has no effect, because vm_failover_mode is not act."]
    return []
