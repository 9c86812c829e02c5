# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Change a host's network, and confirm the change over a new connection. Documented in modules/host_network.py."""

from __future__ import annotations

import time
from contextlib import suppress
from typing import Any

from ansible.errors import AnsibleConnectionFailure
from ansible.plugins.action import ActionBase

DEFAULT_TIMEOUT_S = 120
# The time that a rollback may take.
ROLLBACK_S = 90
RETRY_S = 1
LOG_LINES = 8


class ActionModule(ActionBase):
    """Run the steps of a change, during which the connection may break at any time."""

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        super().run(tmp, task_vars)
        if self._task.args.get("state", "applied") != "applied" or self._task.check_mode:
            return dict(self._execute_module(task_vars=task_vars))
        # The response is lost if the change takes effect first.
        with suppress(AnsibleConnectionFailure):
            result = self._run_step("started", task_vars)
            if result.get("failed") or not result["changed"]:
                return {**result, "settled": True}
        timeout = int(self._task.args.get("timeout", DEFAULT_TIMEOUT_S))
        deadline = time.monotonic() + timeout + ROLLBACK_S
        for step in ("verified", "confirmed"):
            result = self._reconnect_and_run(step, task_vars, deadline)
            if result.get("failed"):
                return {**result, "settled": False}
            if not result["changed"]:
                details = result["log"][-LOG_LINES:]
                message = (
                    "The host has rolled the network change back, for the reason below. Check one_bridge and "
                    "one_interfaces against the cabling, the switch ports and the host's own configuration."
                )
                return {"failed": True, "settled": True, "msg": "\n".join([message, *details])}
        return {"changed": True, "settled": True, "mtus": result["mtus"]}

    def _run_step(self, step: str, task_vars: dict[str, Any] | None) -> dict[str, Any]:
        return dict(self._execute_module(module_args={**self._task.args, "state": step}, task_vars=task_vars))

    def _reconnect_and_run(self, step: str, task_vars: dict[str, Any] | None, deadline: float) -> dict[str, Any]:
        """Run a step over a new connection, because an established one may survive a change that blocks new ones."""
        while True:
            try:
                self._connection.reset()
                return self._run_step(step, task_vars)
            except AnsibleConnectionFailure as error:
                if time.monotonic() > deadline:
                    message = (
                        f"The host is unreachable, although it should have rolled back its network change ({error}). "
                        "Reboot it, which also restores the previous configuration."
                    )
                    return {"failed": True, "msg": message}
            time.sleep(RETRY_S)
