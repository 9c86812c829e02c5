# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Give the service module the runtime, packages and its turn to restart. Documented in modules/service.py."""

from __future__ import annotations

import fcntl
from collections.abc import Collection, Mapping
from functools import partial
from pathlib import Path
from typing import Any

from ansible import constants
from ansible_collections.nebula.ha.plugins.action.packages import ActionModule as Packages
from ansible_collections.nebula.ha.plugins.action.runtime import install_runtime
from ansible_collections.nebula.ha.plugins.module_utils._runtime.layout import checksum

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
    """Run the service module: once if the host has all that it needs, and otherwise again after each remedy."""

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        variables = task_vars or {}
        # The tag of another part, as in --tags install,web, must not start this task's units.
        run_tags = [tag for tag in variables.get("ansible_run_tags", ()) if tag in ("all", "tagged", *self._task.tags)]
        arguments = select_steps(self._task.args, run_tags, variables.get("ansible_skip_tags", ()))
        result = self.configure(arguments, task_vars)
        if result.pop("needs_runtime", False):
            runtime = install_runtime(partial(self._execute_module, task_vars=task_vars))
            if runtime.get("failed"):
                return runtime
            result = self.configure(arguments, task_vars)
            if result.pop("needs_runtime", False):
                return {"failed": True, "msg": "The collection's files have changed during this task: run it again."}
            result.update(changed=True, diff=[*runtime["diff"], *result.get("diff", ())])
        if units := result.pop("needs_turn", None):
            return self.restart_in_turn({name: arguments["units"][name] for name in units}, result, task_vars)
        return result

    def restart_in_turn(
        self, units: Mapping[str, Any], result: dict[str, Any], task_vars: dict[str, Any] | None
    ) -> dict[str, Any]:
        """Restart units while no other host does. After a failure the others keep running, as they would fail too."""
        # All workers of a run share this directory. The file names the host that has failed.
        path = Path(constants.DEFAULT_LOCAL_TMP, f"restart-{checksum({self._task.get_path(): b''})}")
        with path.open("a+", encoding="utf-8") as turn:
            fcntl.flock(turn, fcntl.LOCK_EX)
            if failed := path.read_text(encoding="utf-8"):
                warning = f"The restart of {', '.join(units)} is left to the next run, because it failed on {failed}."
                return {**result, "warnings": [*result.get("warnings", ()), warning]}
            restarted = self._execute_module(module_args={"units": units, "has_turn": True}, task_vars=task_vars)
            if restarted.get("failed"):
                turn.write((task_vars or {}).get("inventory_hostname", "another host"))
                return restarted
        return result

    def configure(self, arguments: dict[str, Any], task_vars: dict[str, Any] | None) -> dict[str, Any]:
        """Run the module. If it reports missing packages, install them and run it again."""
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
