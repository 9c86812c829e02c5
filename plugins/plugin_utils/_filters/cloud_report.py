# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Render a cloud's health report for writing to a file."""

from __future__ import annotations

import json
from collections.abc import Callable, Mapping
from typing import Any

from ansible.errors import AnsibleFilterError
from ansible_collections.nebula.ha.plugins.module_utils._health.reports.diagram import render_diagram
from ansible_collections.nebula.ha.plugins.module_utils._health.reports.page import cloud_page


def _render_json(verdict: Mapping[str, Any]) -> str:
    return json.dumps(verdict, indent=2, ensure_ascii=False) + "\n"


RENDERERS: dict[str, Callable[[Mapping[str, Any]], str]] = {
    ".html": cloud_page,
    ".svg": render_diagram,
    ".json": _render_json,
}


def cloud_report(verdict: Mapping[str, Any], path: str) -> str:
    """Render the report in the format that RENDERERS assigns to the path's extension."""
    render = next((render for extension, render in RENDERERS.items() if path.endswith(extension)), None)
    if render is None:
        raise AnsibleFilterError(
            f"Unknown report format for '{path}': use one of the extensions {', '.join(RENDERERS)}"
        )
    if not isinstance(verdict, Mapping) or "machines" not in verdict:
        raise AnsibleFilterError("cloud_report expects the result of the cloud_health filter")
    return render(verdict)
