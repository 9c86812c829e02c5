# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Install the packages that the service module reports as missing, then rerun it. Documented in modules/service.py."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from typing import Any

from ansible_collections.nebula.ha.plugins.action.packages import ActionModule as Packages

# The module's options that each tag covers, with the values that request nothing.
OPTIONS_BY_TAG: dict[str, dict[str, Any]] = {
    "install": {"packages": []},
    "configure": {
        "files": {},
        "secret_files": {},
        "directories": {},
        "validate": {},
        "settings": {},
        "users": [],
    },
    "service": {"units": {}, "stopped": []},
}


def select_steps(arguments: Mapping[str, Any], run_tags: Collection[str], skip_tags: Collection[str]) -> dict[str, Any]:
    """Return the module's arguments without the work that --tags and --skip-tags exclude."""
    selected = dict(arguments)
    for tag in skip_tags:
        selected.update(OPTIONS_BY_TAG.get(tag, {}))
    if list(run_tags) == ["install"]:
        # Start nothing: units may depend on things that other tags set up, such as the zone.
        selected["units"] = {
            name: {**unit, "started": False, "at_once": False} for name, unit in selected.get("units", {}).items()
        }
    return selected


class ActionModule(Packages):
    """Run the service module: one call if its packages are installed, otherwise module, apt and module again."""

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        variables = task_vars or {}
        # The tag of another part, as in --tags install,web, must not start this task's units.
        run_tags = [tag for tag in variables.get("ansible_run_tags", ()) if tag in ("all", "tagged", *self._task.tags)]
        arguments = select_steps(self._task.args, run_tags, variables.get("ansible_skip_tags", ()))
        first = self._execute_module(module_args=arguments, task_vars=task_vars)
        missing = first.get("missing")
        if first.get("failed") or not missing or self._task.check_mode:
            return first
        wanted = {"name": missing, "install_recommends": False}
        if arguments.get("policy_rc_d") is not None:
            wanted["policy_rc_d"] = arguments["policy_rc_d"]
        installed = self.apt(wanted, task_vars)
        if installed.get("failed"):
            return installed
        # Skip the package check this time, because dpkg does not recognize versioned or virtual package names.
        second = self._execute_module(module_args={**arguments, "packages": []}, task_vars=task_vars)
        second["warnings"] = [*installed.get("warnings", ()), *second.get("warnings", ())]
        if second.get("failed"):
            return second
        return {
            **second,
            "changed": bool(installed.get("changed") or first["written"] or second["changed"]),
            "missing": missing,
            "written": first["written"] + second["written"],
            "diff": first["diff"] + second["diff"],
        }
