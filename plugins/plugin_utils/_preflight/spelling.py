# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Warn about unknown variable and group names, and suggest the intended ones."""

from __future__ import annotations

import difflib
import re
from collections.abc import Collection, Iterable, Mapping, Sequence

from ansible_collections.nebula.ha.plugins.module_utils._network.ports import GROUPS

PREFIX = "one_"
# Common synonyms of the collection's groups, in the singular and without hyphens or underscores.
GROUP_SYNONYMS: Mapping[str, Sequence[str]] = {
    "frontends": ("frontend", "fe", "controller", "controlplane", "manager", "master", "oned", "server", "opennebula"),
    "one_web_hosts": ("sunstone", "web", "webhost", "webserver", "gui", "ui", "fireedge"),
    "balancers": ("balancer", "loadbalancer", "lb", "haproxy", "proxy", "keepalived", "vip"),
    "caches": ("cache", "memcache", "memcached"),
    "nodes": ("node", "hypervisor", "compute", "computenode", "kvm", "kvmnode", "kvmhost", "worker", "virthost"),
    "ceph_hosts": ("cephhost", "cephnode"),
}
# Other programs' words for the end of a variable's name, which spelling alone would match to the wrong variable.
WORD_SYNONYMS = {
    "host": "server",
    "login": "user",
    "username": "user",
    "pass": "password",
    "sender": "from",
    "ssl": "tls",
    "vip": "virtual_ip",
    "daily": "days",
    "weekly": "weeks",
    "monthly": "months",
}
# A value must not move to a variable with another of these endings.
UNITS = {
    "s",
    "ms",
    "seconds",
    "minutes",
    "hours",
    "hourly",
    "days",
    "weeks",
    "months",
    "last",
    "kb",
    "mb",
    "gb",
    "mbit",
}


def find_similar_key(key: str, known: Collection[str]) -> str:
    """Return the known key that an unknown one is probably a misspelling of, or an empty string."""
    if key in known:
        return ""
    # Swapped letters or words, and missing underscores
    letters = sorted(key.replace("_", ""))
    shuffled = sorted(one for one in known if sorted(one.replace("_", "")) == letters)
    return next(iter(shuffled or difflib.get_close_matches(key, known, n=1, cutoff=0.83)), "")


def warn_about_variables(names: Iterable[str], known: Iterable[str]) -> list[str]:
    """Return a warning for each unknown `one_*` variable."""
    valid = tuple(known)
    # Compare the names without their common prefix.
    by_suffix = {one[len(PREFIX) :]: one for one in valid}
    found = []
    for name in names:
        plain = re.sub(r"[^a-z0-9]+", "_", name.lower())
        if name in valid or not plain.startswith(PREFIX):
            continue
        stem, _separator, word = plain[len(PREFIX) :].rpartition("_")
        synonym = f"{stem}_{WORD_SYNONYMS.get(word, word)}".lstrip("_")
        wanted = synonym if synonym in by_suffix else plain[len(PREFIX) :]
        near = difflib.get_close_matches(wanted, by_suffix, n=1, cutoff=0.6)
        meant = by_suffix[near[0]] if near else ""
        hint = f"did you mean {meant}?" if meant else "see roles/one/README.md for the valid names."
        if re.fullmatch("backup_(keep|retention)_year(s|ly)?", wanted):
            hint = "write the years as months, such as one_backup_keep_months: 84 for 7 years."
        elif len(UNITS & {one.rpartition("_")[2] for one in (wanted, *near)}) > 1:
            hint += " It has another unit, so convert the value."
        found.append(f"Unknown variable {name}; {hint}")
    return found


def warn_about_groups(groups: Mapping[str, Sequence[str]]) -> list[str]:
    """Return a warning for each group whose name is a synonym of one of the collection's groups that is empty."""
    found = []
    for name, members in groups.items():
        plain = re.sub(r"[-_ ]", "", name.lower())
        for ours in GROUPS:
            if (
                name != ours
                and members
                and not groups.get(ours)
                and {plain, plain.rstrip("s")} & {*GROUP_SYNONYMS[ours]}
            ):
                found.append(
                    f"The collection does not use the group {name} ({', '.join(members)}), and {ours} is empty; "
                    f"did you mean {ours}?"
                )
    return found
