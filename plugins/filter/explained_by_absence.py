# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tell whether absent hosts explain all problems of a cloud."""

from __future__ import annotations

DOCUMENTATION = r"""
name: explained_by_absence
short_description: Tell whether absent hosts explain all problems of a cloud
version_added: 0.7.0
author:
  - Nebula HA contributors (@nebula-ha)
extends_documentation_fragment:
  - nebula.ha.internal
description:
  - Decides the exit status of a run that has left hosts out. A VM that is down, or a fatal problem, is never explained.
positional: absent
options:
  _input:
    description: The result of P(nebula.ha.cloud_health#filter).
    type: dict
    required: true
  absent:
    description: The hosts that the run has left out.
    type: list
    elements: str
    required: true
"""

EXAMPLES = r"""
- name: Require that nothing but one3 has failed
  ansible.builtin.assert:
    that: health | nebula.ha.explained_by_absence(['one3'])
"""

RETURN = r"""
_value:
  description: Whether every warning is about an absent host, or about the replicas that Ceph lacks without it.
  type: bool
"""

from collections.abc import Collection, Mapping
from typing import Any, Callable


def explained_by_absence(health: Mapping[str, Any], absent: Collection[str]) -> bool:
    """Return whether the cloud is degraded by nothing but the absent hosts."""
    warnings = [problem for problem in health["problems"] if problem["severity"] == "warning"]

    def is_explained(problem: Mapping[str, Any]) -> bool:
        if problem["code"] == "ceph_degraded":
            return any(other["code"] == "ceph_osd_down" for other in warnings)
        if problem["code"] == "failover_waits":
            # The leader reports it, in a message that begins with the node's name.
            return problem["sentence"].partition(" ")[0] in absent
        return problem["machine"] in absent

    return health["state"] == "degraded" and all(map(is_explained, warnings))


class FilterModule:
    """Register the filter with Ansible."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        return {"explained_by_absence": explained_by_absence}
