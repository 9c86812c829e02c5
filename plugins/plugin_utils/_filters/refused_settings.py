# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the operator's settings that collide with the managed configuration."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ansible_collections.nebula.ha.plugins.module_utils._opennebula.overrides import find_refused


def refused_settings(files: Sequence[Mapping[str, Any]]) -> list[str]:
    """Return a message for each refused setting."""
    return [message for edits in files for message in find_refused(edits)]
