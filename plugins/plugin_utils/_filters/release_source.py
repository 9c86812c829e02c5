# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Determine the repository directory and apt pin for an OpenNebula release."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.nebula.ha.plugins.module_utils._opennebula.releases import (
    declared,
    list_directories,
    packaged,
    parse,
)
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.series import NEWEST


def release_source(
    version: Any, chosen: str = "", offer: Mapping[str, Any] | None = None, configured: str = ""
) -> dict[str, str]:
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
