# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check whether hosts can be removed from a cloud."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from ansible_collections.nebula.ha.plugins.module_utils._ceph.layout import REPLICAS
from ansible_collections.nebula.ha.plugins.module_utils._network.ports import CEPH_HOSTS, map_host_groups

from .findings import Finding

VARIABLE = "remove_host"
# The consequence of removing the last host of each group.
CONSEQUENCES = {
    "one_web_hosts": "the web interface would be unavailable",
    "caches": "nobody could log in to the web interface",
    "balancers": "users could not reach the cloud",
}
# The smallest zone that keeps its quorum when one server is down.
MIN_FRONTENDS = 3


def check_removal(groups: Mapping[str, Sequence[str]], hosts: Sequence[str], last: bool = False) -> list[Finding]:
    """Return the reasons why hosts cannot be removed. `last` allows removing the last host of a group."""
    if not hosts:
        return [Finding(VARIABLE, "", None, "it is not set", "specify the host, as in -e remove_host=cache2")]
    known = map_host_groups(groups)
    unknown = [host for host in hosts if host not in known]
    if unknown:
        problem = "there is no such host in the cloud's inventory groups"
        return [
            Finding(VARIABLE, f"'{', '.join(unknown)}'", None, problem, f"choose one of {', '.join(sorted(known))}")
        ]
    findings = []
    for group, consequence in CONSEQUENCES.items():
        members = groups.get(group, ())
        leaving = [host for host in hosts if host in members]
        if leaving and len(leaving) == len(members) and not last:
            problem = f"the group {group} would be empty, and {consequence}"
            fix = "add another host first, or pass -e remove_last=true"
            findings.append(Finding(VARIABLE, f"'{', '.join(leaving)}'", None, problem, fix))
    storing = groups.get(CEPH_HOSTS, ())
    if (leaving := [host for host in hosts if host in storing]) and len(storing) - len(leaving) < REPLICAS:
        problem = f"{len(storing) - len(leaving)} Ceph hosts would remain, and {REPLICAS} replicas need {REPLICAS}"
        fix = "add another host first; to replace a host, reinstall it and run nebula.ha.site"
        findings.append(Finding(VARIABLE, f"'{', '.join(leaving)}'", None, problem, fix))
    return findings + _check_remaining_frontends(groups.get("frontends", ()), hosts)


def _check_remaining_frontends(frontends: Sequence[str], hosts: Sequence[str]) -> list[Finding]:
    """Check that an odd number of at least three front-ends remains."""
    leaving = [host for host in hosts if host in frontends]
    left = len(frontends) - len(leaving)
    if not leaving or (left >= MIN_FRONTENDS and left % 2):
        return []
    if left < MIN_FRONTENDS:
        problem = f"{left} front-ends would remain, so one more failure would stop the zone"
        fix = "add other front-ends first; to replace a host, repair or reinstall it and run nebula.ha.site"
    else:
        problem = f"{left} front-ends would remain, which tolerate no more failures than {left - 1}"
        fix = "remove one more, as in -e remove_host=fe4,fe5"
    return [Finding(VARIABLE, f"'{', '.join(leaving)}'", None, problem, fix)]
