# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the preflight_facts module and record the controller's time before and after. Documented in the module."""

from __future__ import annotations

import time
from typing import Any

from ansible.plugins.action import ActionBase


class ActionModule(ActionBase):
    """Add the controller's timestamps to the module's result, for the clock skew check."""

    TRANSFERS_FILES = False

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result = super().run(tmp, task_vars)
        before = time.time()
        result.update(self._execute_module(task_vars=task_vars))
        if "facts" in result:
            result["facts"]["controller"] = {"before": before, "after": time.time()}
        # Ansible copies the facts' lists and dictionaries for each task and each use of hostvars, but shares tuples.
        packages = result.get("ansible_facts", {}).get("packages", {})
        packages.update({name: tuple(versions) for name, versions in packages.items()})
        return result
