# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that an existing cloud can be put behind the API gate and its allow-list without a choice of the operator."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from typing import Any, NamedTuple

from ansible_collections.nebula.ha.plugins.module_utils._allow_list.checker import ENFORCE
from ansible_collections.nebula.ha.plugins.module_utils._punctuation import make_printable

from .adoption import Facts, has_zone
from .findings import Finding

SHOWN, SHOWN_SOURCES = 30, 3


class Verdict(NamedTuple):
    """The errors, or else why this run only records."""

    findings: tuple[Finding, ...] = ()
    postponement: str = ""


def check_default(
    frontends: Collection[str], found: Mapping[str, Facts], reports: Mapping[str, Mapping[str, Any]], may_stop: bool
) -> Verdict:
    """Decide on `one_allow_list: auto`. `found` has the front-ends' facts, and `reports` those of allow_list_info."""
    reports = {
        name: reports[name] for name, facts in found.items() if has_zone(facts) and "unlisted" in reports.get(name, {})
    }
    # One gate that enforces shows that an earlier run has passed this check, or that the operator has chosen.
    if not reports or any(facts.get("opennebula", {}).get("allow_list") == ENFORCE for facts in found.values()):
        return Verdict()
    unlisted: dict[str, dict[str, None]] = {}
    for report in reports.values():
        for objection, sources in report["unlisted"].items():
            unlisted.setdefault(objection, {}).update(dict.fromkeys(sources))
    if unlisted and may_stop:
        problem = (
            f"the default now enforces the allow-list, which would refuse what tenants have sent:\n{_list(unlisted)}"
        )
        fix = (
            "set one_allow_list: enforce, after admitting what they need in one_allow_list_extra and correcting "
            "the other objects, or set one_allow_list: record (docs/allow-list.md)"
        )
        return Verdict((Finding("one_allow_list", "", None, f"{problem}\n   Stored values stay in effect", fix),))
    causes = ["tenants have sent unlisted values"] if unlisted else []
    causes += [f"{name} is down or excluded" for name in frontends if name not in found]
    causes += [f"on {name}, {report['error']}" for name, report in reports.items() if report["error"]]
    if not causes:
        return Verdict()
    return Verdict(
        postponement=f"The API gate only records unlisted requests ({'; '.join(causes)}). The next run checks again "
        "whether it can enforce the allow-list."
    )


def _list(unlisted: Mapping[str, Collection[str]]) -> str:
    lines = [
        f"{objection} ({', '.join(list(sources)[:SHOWN_SOURCES])}{', ...' * (len(sources) > SHOWN_SOURCES)})"
        for objection, sources in unlisted.items()
    ]
    if len(lines) > SHOWN:
        lines[SHOWN:] = ["More: see `nebula-ha audit --result unlisted` and `nebula-ha unlisted`."]
    return "\n".join(f"   - {make_printable(line)}" for line in lines)


def check_ungated_services(found: Mapping[str, Facts], accepted: Collection[str]) -> list[Finding]:
    """Refuse OneForm and OneKS, which serve the web interface's users and call oned directly."""
    return [
        Finding(
            unit,
            "enabled or running",
            name,
            "every user could reach it through the web interface, and it bypasses the API gate",
            f"run `systemctl disable --now {unit}`, or add it to preflight_ungated_services if you trust all users",
        )
        for name, facts in found.items()
        for unit in facts.get("opennebula", {}).get("ungated", ())
        if unit not in accepted
    ]
