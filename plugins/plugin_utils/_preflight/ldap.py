# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validate the settings for directory logins."""

from __future__ import annotations

from .._ldap.reader import parse_directories
from .cloud import Cloud
from .findings import Finding

VARIABLE = "one_ldap"


def check_ldap(cloud: Cloud) -> list[Finding]:
    """Return all errors in the directories."""
    errors = parse_directories(cloud.values.get(VARIABLE))[1]
    return list(dict.fromkeys(Finding(VARIABLE, "", None, error.problem, error.fix) for error in errors))
