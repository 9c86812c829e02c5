# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that OpenNebula's files have the collection's patches, which a package update removes."""

from __future__ import annotations

from collections.abc import Iterator

from ..._opennebula import patch_installer
from .. import probes
from ..cloud_view import Checks, Problem, View
from ..problems import RUN, WARNING, row

KINDS = {"patch_missing": row(WARNING, RUN, "OpenNebula lacks a patch", "Run nebula.ha.site.")}


# Probes


def probe_patches(_options: probes.Options, root: str = "") -> probes.ProbeValues | None:
    """List the patches of the host's table that its files lack."""
    table = patch_installer.read_table(root)
    if not table.patches:
        return None
    plan = patch_installer.plan_host(table, root=root)
    return {"missing": sorted(plan.missing | {fault.patch.name for fault in plan.faults})}


# Checks


def missing(view: View) -> Iterator[Problem]:
    """Report each front-end or node that lacks a patch."""
    for host in view.machines:
        part = "frontends" if "frontends" in host.parts else "nodes"
        if part in host.parts and (names := host.value("patches", "missing")):
            message = f"OpenNebula's files on {host.name} lack these patches: {', '.join(names)}."
            yield view.problem("patch_missing", host, part, message)


CHECKS = Checks(KINDS, problems=(missing,), probes=(probes.Probe("patches", probe_patches),))
