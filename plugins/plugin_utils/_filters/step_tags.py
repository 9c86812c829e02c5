# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tag a task that serves several of the steps install, configure and service."""

from __future__ import annotations

from typing import Any

from jinja2 import pass_context


@pass_context
def step_tags(context: Any, tags: str) -> list[str]:
    """Return the tags that this run does not skip."""
    skipped = context.get("ansible_skip_tags", ())
    return [tag for tag in tags.split() if tag not in skipped]
