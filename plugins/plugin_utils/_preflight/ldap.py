# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validate the settings for directory logins."""

from __future__ import annotations

from ansible_collections.nebula.ha.plugins.module_utils._inventory.errors import InvalidValueError

from .._ldap.reader import read_directories
from .cloud import Cloud
from .findings import Finding

VARIABLE = "one_ldap"


def check_ldap(cloud: Cloud) -> list[Finding]:
    """Return the first error in the directories."""
    try:
        read_directories(cloud.values.get(VARIABLE))
    except InvalidValueError as error:
        return [Finding(VARIABLE, "", None, error.problem, error.fix)]
    return []
