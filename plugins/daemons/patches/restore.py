# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Apply the stored table to a front-end's files, which a package update may have replaced."""

from __future__ import annotations

import sys
from collections.abc import Sequence

from ...module_utils._opennebula import patch_installer


def main(_arguments: Sequence[str], root: str = "") -> int:
    """Apply what applies. Only a missing guard keeps oned from starting; health reports the other patches."""
    patches = patch_installer.read_table(root).patches
    plan = patch_installer.plan_host(patch_installer.Table(patches, node=False), root=root)
    for change in plan.changes:
        change.apply()
        sys.stderr.write(f"Patched {change.path}.\n")
    for fault in plan.faults:
        sys.stderr.write(f"{fault.describe()} {patch_installer.REMEDY}\n")
    return int(any(fault.patch.guard for fault in plan.faults))
