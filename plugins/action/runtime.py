# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Send the runtime's archive to a host that lacks its files. Documented in modules/runtime.py."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import Any

from ansible.plugins.action import ActionBase
from ansible_collections.nebula.ha.plugins.plugin_utils._runtime.archive import Archive


def install_runtime(execute: Callable[..., dict[str, Any]], **arguments: Any) -> dict[str, Any]:
    """Run the module, and again with the archive if it asks for it."""
    archive = Archive()
    arguments["version"] = archive.version
    result = execute("nebula.ha.runtime", arguments)
    if result.get("needs_archive"):
        return execute("nebula.ha.runtime", {**arguments, "archive": archive.pack(), "imports": archive.imports})
    return result


class ActionModule(ActionBase):
    """Run the runtime module with the collection's programs."""

    TRANSFERS_FILES = False

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result: dict[str, Any] = super().run(tmp, task_vars)
        return result | install_runtime(partial(self._execute_module, task_vars=task_vars), **self._task.args)
