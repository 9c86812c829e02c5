# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Attributes that the modules share."""

from __future__ import annotations


class ModuleDocFragment:
    """Documentation of a module's support for check mode, diff mode and idempotence."""

    DOCUMENTATION = r"""
options: {}
attributes:
  check_mode:
    description: Can run in check mode and predict changes without making them.
  diff_mode:
    description: Shows what changed, or would change, in diff mode.
  idempotent:
    description: Makes no changes when run again with the same arguments and state.
  platform:
    description: Supported target platforms.
    platforms: posix
    support: full
"""

    # For read-only modules.
    READ_ONLY = r"""
options: {}
attributes:
  check_mode:
    description: Can run in check mode and predict changes without making them.
    support: full
    details:
      - The module is read-only, so check mode makes no difference unless an option states otherwise.
  diff_mode:
    description: Shows what changed, or would change, in diff mode.
    support: N/A
    details:
      - The module is read-only.
  idempotent:
    description: Makes no changes when run again with the same arguments and state.
    support: full
  platform:
    description: Supported target platforms.
    platforms: posix
    support: full
"""

    # For modules that converge to a declared state. A module lists the attributes in which it differs.
    DECLARED = r"""
options: {}
attributes:
  check_mode:
    description: Can run in check mode and predict changes without making them.
    support: full
  diff_mode:
    description: Shows what changed, or would change, in diff mode.
    support: full
  idempotent:
    description: Makes no changes when run again with the same arguments and state.
    support: full
  platform:
    description: Supported target platforms.
    platforms: posix
    support: full
"""
