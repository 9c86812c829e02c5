# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Apply the stored table to a front-end's files, which a package update may have replaced."""

from __future__ import annotations

import sys
from collections.abc import Sequence

from ...module_utils._opennebula import patch_installer
from ...module_utils._opennebula.patch_table import Table, read_table


def main(_arguments: Sequence[str], root: str = "") -> int:
    """Apply what applies. Only a missing guard keeps oned from starting; health reports the other patches."""
    table = Table(read_table(root).patches, node=False)
    plan = patch_installer.plan_host(table, root=root)
    missing = {fault.patch.name for fault in plan.faults}
    try:
        for change in plan.changes:
            change.apply()
            sys.stderr.write(f"Patched {change.path}.\n")
    except OSError as error:
        # A later change may load the file, so none is tried.
        sys.stderr.write(f"Cannot patch {change.path}: {error.strerror}.\n")
        missing |= patch_installer.plan_host(table, root=root).missing
    for fault in plan.faults:
        sys.stderr.write(f"{fault.describe()} {patch_installer.REMEDY}\n")
    return int(any(patch.guard and patch.name in missing for patch in table.patches))
