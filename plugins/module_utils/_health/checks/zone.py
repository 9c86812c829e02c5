# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Include the zone's problems in the cloud's health. The zone checks are in _health/zone_checks.py."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from .. import problems
from ..cloud_view import Checks, Problem, View
from ..problems import FATAL, RUN, row

KINDS = {
    # In the host table, a zone problem is shown as its code with spaces.
    **{code: replace(kind, meaning=code.replace("_", " ")) for code, kind in problems.KINDS.items()},
    "zone_unknown": row(
        FATAL,
        RUN,
        "zone status unknown",
        "Check that the front-ends are reachable over SSH and have /var/lib/one/.one/one_auth.",
    ),
}


def zone(view: View) -> Iterator[Problem]:
    """Report the zone's problems, or that no front-end could evaluate the zone."""
    if view.zone is not None:
        for item in view.zone["problems"]:
            host = item["server"] if item["server"] in view.by_name else None
            kind = KINDS[item["code"]]
            yield Problem(item["code"], kind, host, "frontends", item["sentence"], item["next_step"])
        return
    asked = ", ".join(host.name for host in view.of("frontends") if host.asked)
    if asked:
        why = f": {view.zone_failure}." if view.zone_failure else "."
        message = f"No front-end reported the zone's status ({asked} queried){why}"
        yield view.problem("zone_unknown", None, "frontends", message)


CHECKS = Checks(KINDS, problems=(zone,))
