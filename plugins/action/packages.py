# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Retry ansible.builtin.apt while another process holds an apt lock. Documented in modules/packages.py."""

from __future__ import annotations

import time
from typing import Any

from ansible.plugins.action import ActionBase
from ansible.utils.display import Display
from ansible_collections.nebula.ha.plugins.module_utils._system import service_policy
from ansible_collections.nebula.ha.plugins.module_utils._system.apt_errors import (
    HOLD_ADVICE,
    find_lock_message,
    is_on_hold,
    needs_cache_update,
)

TIMEOUT_S = 900
PAUSE_S = 5
# Seconds for which the apt module itself waits silently for a lock.
LOCK_S = 5


class ActionModule(ActionBase):
    """Run the apt module, retrying while a lock is held."""

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result = super().run(tmp, task_vars)
        requested = dict(self._task.args)
        remembered = requested.pop("remembered", False)
        result.update(self.apt(requested, task_vars))
        if remembered and not result.get("failed"):
            known = (task_vars or {}).get("ansible_facts", {}).get("packages", {})
            result["ansible_facts"] = {"packages": {**{name: [] for name in requested["name"]}, **known}}
        return result

    def apt(self, requested: dict[str, Any], task_vars: dict[str, Any] | None) -> dict[str, Any]:
        """Return the apt module's result, with the requested policy for services in force meanwhile."""
        arguments = dict(requested)
        policy = arguments.pop("policy_rc_d", None)
        if "service" in (task_vars or {}).get("ansible_skip_tags", ()):
            policy = service_policy.FORBID
        if policy is None or self._task.check_mode:
            return self.retry_apt(arguments, task_vars)
        present = self._execute_module("nebula.ha.service_policy", {"state": "present"}, task_vars=task_vars)
        if present.get("failed"):
            return present
        environment = self._task.environment
        inherited = environment if isinstance(environment, list) else [environment]
        self._task.environment = [*inherited, {service_policy.VARIABLE: str(policy)}]
        try:
            result = self.retry_apt(arguments, task_vars)
        finally:
            self._task.environment = environment
        absent = self._execute_module("nebula.ha.service_policy", {"state": "absent"}, task_vars=task_vars)
        warnings = [warning for step in (present, result, absent) for warning in step.get("warnings", ())]
        return {**(absent if absent.get("failed") and not result.get("failed") else result), "warnings": warnings}

    def retry_apt(self, requested: dict[str, Any], task_vars: dict[str, Any] | None) -> dict[str, Any]:
        """Return the apt module's result, after retrying on held locks and outdated package lists."""
        arguments = {**requested, "lock_timeout": LOCK_S}
        deadline = time.monotonic() + TIMEOUT_S
        reported = ""
        while True:
            apt_result = self._execute_module("ansible.builtin.apt", arguments, task_vars=task_vars)
            lock_message = find_lock_message(apt_result) if apt_result.get("failed") else ""
            if (
                apt_result.get("failed")
                and not lock_message
                and needs_cache_update(apt_result)
                and not arguments.get("update_cache")
            ):
                arguments["update_cache"] = True
                continue
            if not lock_message or time.monotonic() > deadline:
                break
            if lock_message != reported:
                host = (task_vars or {}).get("inventory_hostname", "A host")
                Display().warning(f"{host} is waiting up to {TIMEOUT_S // 60} minutes for the apt lock: {lock_message}")
                reported = lock_message
            time.sleep(PAUSE_S)
        if lock_message:
            apt_result["msg"] = (
                f"Timed out after {TIMEOUT_S // 60} minutes waiting for the apt lock: {lock_message}. "
                "Stop the process that holds it, then run this again."
            )
        elif apt_result.get("failed") and is_on_hold(apt_result):
            apt_result["msg"] = HOLD_ADVICE
        return apt_result
