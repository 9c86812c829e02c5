# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Options of the modules that query an apt repository."""

from __future__ import annotations


class ModuleDocFragment:
    """The options in module_utils/_system/apt_query.py."""

    DOCUMENTATION = r"""
options:
  suite:
    description: The suite. A trailing slash denotes a flat repository.
    type: str
    default: stable
  components:
    description: The components. Empty for a flat repository.
    type: str
    default: opennebula
  key:
    description: URL, or path on the target host, of the repository's ASCII-armored signing key.
    type: str
    required: true
  token:
    description: User and password for the repository, as V(user:password).
    type: str
    default: ""
  token_for:
    description: The URL prefix for which O(token) is used.
    type: str
    default: ""
"""
