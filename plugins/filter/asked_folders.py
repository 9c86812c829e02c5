# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Select the hosts that must query their package repository."""

from __future__ import annotations

DOCUMENTATION = r"""
name: asked_folders
short_description: Select the hosts that must query the package repository, and the directories to query
version_added: 0.5.0
author:
  - Nebula HA contributors (@nebula-ha)
extends_documentation_fragment:
  - nebula.ha.internal
description:
  - A host queries the repository if it lacks OpenNebula packages, has packages of a different release than the cloud,
    or tracks a release series.
options:
  _input:
    description: The results of M(nebula.ha.preflight_facts), by host.
    type: dict
    required: true
  version:
    description: The requested series or release. An empty string keeps the installed one.
    type: str
    required: true
  groups:
    description: The C(groups) of the play.
    type: dict
    required: true
  elsewhere:
    description: The installed version on front-ends outside this run.
    type: dict
    default: {}
"""

EXAMPLES = r"""
- name: Select the hosts that query the repository
  ansible.builtin.debug:
    msg: "{{ found | nebula.ha.asked_folders(one_version, groups) }}"
"""

RETURN = r"""
_value:
  description: Directories of the upstream repository, by host. Packages are installed from the first.
  type: dict
"""

from typing import Any, Callable, Dict, List, Mapping, Optional, Sequence

from ansible_collections.nebula.ha.plugins.module_utils._network.ports import map_host_groups
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight import releases


def asked_folders(
    found: Mapping[str, Mapping[str, Any]],
    version: Any,
    groups: Mapping[str, Sequence[str]],
    elsewhere: Optional[Mapping[str, str]] = None,
) -> Dict[str, List[str]]:
    """Return the repository directories by host. Hosts without facts are left out."""
    facts = {name: result["facts"] for name, result in found.items() if "facts" in (result or {})}
    packaged_hosts = releases.select_package_hosts(facts, map_host_groups(groups), elsewhere)
    return releases.plan_queries(version, packaged_hosts, facts)


class FilterModule:
    """Register the filter with Ansible."""

    def filters(self) -> Dict[str, Callable[..., Any]]:
        return {"asked_folders": asked_folders}
