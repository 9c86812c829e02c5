# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The note that marks a plugin as internal."""

from __future__ import annotations


class ModuleDocFragment:
    """Documentation of the plugins that exist only for the collection's own roles and playbooks."""

    DOCUMENTATION = r"""
options: {}
notes:
  - B(This plugin is internal to the collection's roles and playbooks.) Do not use it elsewhere, because any release may
    change or remove it.
"""
