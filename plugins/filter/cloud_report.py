# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Render a cloud's health report for writing to a file."""

from __future__ import annotations

DOCUMENTATION = r"""
name: cloud_report
short_description: Render a cloud's health report as HTML, SVG or JSON
version_added: 0.2.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - The file extension selects the format. C(.html) gives a self-contained page, C(.svg) only the diagram of the cloud,
    and C(.json) the unmodified health result.
positional: path
options:
  _input:
    description: The result of P(nebula.ha.cloud_health#filter).
    type: dict
    required: true
  path:
    description: Name of the output file. Only the extension is used.
    type: str
    required: true
seealso:
  - plugin: nebula.ha.cloud_health
    plugin_type: filter
"""

EXAMPLES = r"""
- name: Write the health report as HTML
  ansible.builtin.copy:
    content: "{{ verdict | nebula.ha.cloud_report('cloud.html') }}"
    dest: /tmp/cloud.html
    mode: "0644"
"""

RETURN = r"""
_value:
  description: The rendered report.
  type: str
"""

import json
from collections.abc import Mapping
from typing import Any, Callable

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


class FilterModule:
    """Register the filter with Ansible."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        return {"cloud_report": cloud_report}
