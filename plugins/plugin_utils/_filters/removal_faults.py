# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""List the reasons why hosts cannot be removed from the cloud."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.removal import check_removal


def removal_faults(groups: Mapping[str, Sequence[str]], hosts: Sequence[str], last: bool = False) -> list[str]:
    """Return one message for each reason that prevents the removal."""
    return [finding.sentence for finding in check_removal(groups, hosts, last)]
