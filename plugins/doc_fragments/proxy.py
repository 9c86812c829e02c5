# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Shared documentation of the modules that use the site's HTTP proxy."""

from __future__ import annotations


class ModuleDocFragment:
    """Options for the HTTP proxy."""

    DOCUMENTATION = r"""
options:
  proxy:
    description: URL of the HTTP proxy, with a port and a percent-encoded login. If empty, the host's settings apply.
    type: str
    default: ""
  no_proxy:
    description: Domains, addresses and networks that are reached without O(proxy).
    type: list
    elements: str
    default: []
"""
