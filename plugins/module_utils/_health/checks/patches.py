# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that OpenNebula's files have the collection's patches, which a package update removes."""

from __future__ import annotations

import os
import stat
from collections.abc import Iterator
from contextlib import suppress

from ..._opennebula import patch_installer
from ..._opennebula.node_scripts import RECORD
from ..._opennebula.patch_table import TABLE, read_table
from .. import probes
from ..cloud_view import Checks, Problem, View
from ..problems import RUN, WARNING, row

KINDS = {"patch_missing": row(WARNING, RUN, "OpenNebula lacks a patch", "Run nebula.ha.site.")}


# Probes


def probe_patches(_options: probes.Options, root: str = "") -> probes.ProbeValues | None:
    """List the patches of the host's table that its files lack."""
    table = read_table(root)
    if not table.patches:
        return None
    plan = patch_installer.plan_host(table, root=root)
    return {"missing": sorted(plan.missing | {fault.patch.name for fault in plan.faults})}


def reprobe_patches(last: probes.ProbeValues | None, root: str = "") -> probes.ProbeValues | None:
    """Keep a faultless result while none of its files has changed. A plan would parse all patched drivers again."""
    stamp = hash(frozenset(_stat_inputs(root)))
    if last and last.get("stamp") == stamp and not last["missing"]:
        return last
    found = probe_patches({}, root)
    return found and {**found, "stamp": stamp}


def _stat_inputs(root: str) -> Iterator[tuple[object, ...]]:
    """Yield the state of the table, of the files that it names, and of their directories."""
    names, table = {"remotes/VERSION"}, read_table(root)
    for patch in table.patches:
        names.update(patch.files, patch.needs, *(edit.paths for edit in patch.edits))
    names.update([name[:end] for name in names for end, char in enumerate(name) if char == "/"])
    trees = [tree for one in patch_installer.list_installations(table, root) for tree in one.items()]
    paths = [top + name.removeprefix(tree) for tree, top in trees for name in names if name.startswith(tree)]
    for path in (TABLE, RECORD, *paths):
        with suppress(OSError):
            for one in (os.lstat(root + path), os.stat(root + path)):
                # Unlike mtime, ctime cannot be preserved. That of a directory also changes with unrelated files.
                changed = 0 if stat.S_ISDIR(one.st_mode) else one.st_ctime_ns
                yield path, one.st_ino, one.st_mode, one.st_uid, one.st_gid, changed


# Checks


def missing(view: View) -> Iterator[Problem]:
    """Report each front-end or node that lacks a patch."""
    for host in view.machines:
        part = "frontends" if "frontends" in host.parts else "nodes"
        if part in host.parts and (names := host.value("patches", "missing")):
            message = f"OpenNebula's files on {host.name} lack these patches: {', '.join(names)}."
            yield view.problem("patch_missing", host, part, message)


CHECKS = Checks(KINDS, problems=(missing,), probes=(probes.Probe("patches", probe_patches),))
