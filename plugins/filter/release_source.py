# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Determine the repository directory and apt pin for an OpenNebula release."""

from __future__ import annotations

DOCUMENTATION = r"""
name: release_source
short_description: Determine the repository directory and apt pin for an OpenNebula release
version_added: 0.5.0
author:
  - Nebula HA contributors (@nebula-ha)
extends_documentation_fragment:
  - nebula.ha.internal
description:
  - Most inventories specify only a series, or no version at all. Preflight then selects one release for all hosts.
options:
  _input:
    description: The requested series or release, or an empty string.
    type: str
    required: true
  chosen:
    description: The release that preflight selected. If empty, apt is pinned to the series.
    type: str
    default: ""
  offer:
    description: The host's result of M(nebula.ha.repository_offer), if it has queried the repository.
    type: dict
    version_added: 0.8.0
  configured:
    description: The release whose own directory is the host's apt source, if any. It stays unless there is an offer.
    type: str
    default: ""
    version_added: 0.8.0
"""

EXAMPLES = r"""
- name: Show the repository source of a release
  ansible.builtin.debug:
    msg: "{{ '6.10' | nebula.ha.release_source('6.10.0.1') }}"
"""

RETURN = r"""
_value:
  description: >-
    The release or series (release), the common prefix of its package versions (versions), and the directory in the
    upstream repository (folder).
  type: dict
"""

from typing import Any, Callable, Dict, Mapping, Optional

from ansible_collections.nebula.ha.plugins.module_utils._opennebula.releases import (
    declared,
    list_directories,
    packaged,
    parse,
)
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.series import NEWEST


def release_source(
    version: Any, chosen: str = "", offer: Optional[Mapping[str, Any]] = None, configured: str = ""
) -> Dict[str, str]:
    """Return the release name, version prefix and directory for the repository role."""
    wanted, found = declared(version), parse(chosen)
    release = wanted if wanted is not None and not wanted.is_series else None
    if release is None and found is not None and (wanted is None or found.series == wanted.series):
        release = found
    name = str(release or wanted or NEWEST.name)
    is_separate = configured == name
    if offer:
        is_separate = release in set(map(packaged, offer["others"])) - set(map(packaged, offer["versions"]))
    return {
        "release": name,
        "versions": f"{name}-" if release else f"{name}.",
        "folder": name if wanted is None and is_separate else list_directories(wanted, release)[0],
    }


class FilterModule:
    """Register the filter with Ansible."""

    def filters(self) -> Dict[str, Callable[..., Any]]:
        return {"release_source": release_source}
