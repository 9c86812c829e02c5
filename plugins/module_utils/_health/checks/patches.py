# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that OpenNebula's files have the collection's patches, which a package update removes."""

from __future__ import annotations

import os
import stat
import zlib
from collections.abc import Iterator
from contextlib import suppress

from ..._opennebula import fireedge_needs, patch_installer
from ..._opennebula.node_scripts import RECORD, read_node_scripts
from ..._opennebula.patch_table import TABLE, Table, read_table
from ..._opennebula.releases import is_standin
from ..._system.text_file import read_or_empty
from .. import probes
from ..cloud_view import Checks, Problem, View
from ..problems import RUN, WARNING, YOU, row

# From the role fireedge. It names the scripts that FireEdge loads.
FIREEDGE_UNIT = "/etc/systemd/system/opennebula-fireedge.service.d/nebula-ha.conf"

KINDS = {
    "patch_missing": row(WARNING, RUN, "OpenNebula lacks a patch", "Run nebula.ha.site."),
    "guard_ineffective": row(
        WARNING,
        YOU,
        "a security guard has no effect",
        "On the leader, run: onehost sync --force {name}",
        "Reinstall the cloud's release of opennebula-fireedge on {name}, or update the collection.",
    ),
}


# Probes


def probe_patches(_options: probes.Options, root: str = "") -> probes.ProbeValues | None:
    """List the patches of the host's table that its files lack."""
    table = read_table(root)
    if not table.patches:
        return None
    plan = patch_installer.plan_host(table, root=root)
    lost = {"no_drivers": _find_absent_drivers(table, root), "fireedge": _list_unfit_guards(root)}
    return {
        "missing": sorted(plan.missing | {fault.patch.name for fault in plan.faults}),
        **{key: value for key, value in lost.items() if value},
    }


def _is_real(package: str) -> bool:
    """Return whether a package is installed, and is not the test double, which has none of the guarded code."""
    version = probes.package(package)
    return version is not None and not is_standin(version)


def _find_absent_drivers(table: Table, root: str) -> str:
    """Return the directory of a node's drivers if they are not there. A plan passes that, because of new nodes."""
    directory = read_node_scripts(root)
    is_absent = table.node and not patch_installer.read_version(root + directory)
    return directory if is_absent and _is_real("opennebula-node-kvm") else ""


def _list_unfit_guards(root: str) -> list[str]:
    unit = read_or_empty(root + FIREEDGE_UNIT)
    guards = [script for script in fireedge_needs.SCRIPTS if script.guard and f"/{script.name}" in unit]
    if not guards or not _is_real(fireedge_needs.PACKAGE):
        return []
    return fireedge_needs.describe_misfits(guards, read_or_empty(root + fireedge_needs.SERVER))


def reprobe_patches(last: probes.ProbeValues | None, root: str = "") -> probes.ProbeValues | None:
    """Keep a faultless result while none of its files has changed. A plan would parse all patched drivers again."""
    # hash() would differ between monitoring and each request of nebula-ha.
    stamp = zlib.crc32(repr(sorted(_stat_inputs(root))).encode())
    if last == {"missing": [], "stamp": stamp, "failure": None}:
        return last
    found = probe_patches({}, root)
    return found and {**found, "stamp": stamp}


def _stat_inputs(root: str) -> Iterator[tuple[str, int, int, int, int, int]]:
    """Yield the state of the packages, the table, the files that it names, and their directories."""
    names, table = {"remotes/VERSION"}, read_table(root)
    for patch in table.patches:
        names.update(patch.files, patch.needs, *(edit.paths for edit in patch.edits))
    names.update([name[:end] for name in names for end, char in enumerate(name) if char == "/"])
    trees = [tree for one in patch_installer.list_installations(table, root) for tree in one.items()]
    paths = [top + name.removeprefix(tree) for tree, top in trees for name in names if name.startswith(tree)]
    for path in (TABLE, RECORD, FIREEDGE_UNIT, fireedge_needs.SERVER, probes.DPKG_STATUS, *paths):
        with suppress(OSError):
            for one in (os.lstat(root + path), os.stat(root + path)):
                # Unlike mtime, ctime cannot be preserved. That of a directory also changes with unrelated files.
                changed = 0 if stat.S_ISDIR(one.st_mode) else one.st_ctime_ns
                yield path, one.st_ino, one.st_mode, one.st_uid, one.st_gid, changed


# Checks


def missing(view: View) -> Iterator[Problem]:
    """Report each host that lacks a patch."""
    for host in view.machines:
        part = next((part for part in ("frontends", "nodes", "sunstones") if part in host.parts), "")
        if part and (names := host.value("patches", "missing")):
            message = f"OpenNebula's files on {host.name} lack these patches: {', '.join(names)}."
            yield view.problem("patch_missing", host, part, message)


def guards(view: View) -> Iterator[Problem]:
    """Report guards that are installed, but not where they would act."""
    for host in view.of("nodes"):
        if directory := host.value("patches", "no_drivers"):
            message = f"{host.name} has neither OpenNebula's drivers nor their guards in {directory}."
            yield view.problem("guard_ineffective", host, "nodes", message)
    for host in view.of("sunstones"):
        if misfits := host.value("patches", "fireedge"):
            message = f"The web interface on {host.name} is unprotected. {' '.join(misfits)}"
            yield view.problem("guard_ineffective", host, "sunstones", message, 1)


CHECKS = Checks(KINDS, problems=(missing, guards), probes=(probes.Probe("patches", probe_patches),))
