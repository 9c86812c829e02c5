# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Call a module until its wait is over, and show its progress. Documented in modules/evacuation.py."""

from __future__ import annotations

import time
from typing import Any

from ansible.errors import AnsibleConnectionFailure
from ansible.plugins.action import ActionBase
from ansible.utils.display import Display
from ansible_collections.nebula.ha.plugins.module_utils._punctuation import make_printable

RENEW_S = 120.0


class ActionModule(ActionBase):
    """Serves every module with the options of doc_fragments/long_wait.py."""

    _supports_async = True

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        super().run(tmp, task_vars)
        try:
            if self._task.async_val:
                arguments = {**self._task.args, "report_s": 0}
                return dict(self._execute_module(module_args=arguments, task_vars=task_vars, wrap_async=True))
            return self._wait(task_vars)
        except AnsibleConnectionFailure as error:
            # Ansible runs no rescue for an unreachable host.
            return {"failed": True, "msg": f"The front-end that runs this task is unreachable: {error}"}
        finally:
            if not self._task.async_val:
                self._remove_tmp_path(self._connection._shell.tmpdir)

    def _wait(self, task_vars: dict[str, Any] | None) -> dict[str, Any]:
        arguments, silence = dict(self._task.args), self._task.args.get("silence")
        if arguments.get("notice") and not self._task.check_mode:
            Display().display(arguments["notice"])
        renewed = time.monotonic() - RENEW_S
        while True:
            result = dict(self._execute_module(module_args=dict(arguments), task_vars=task_vars))
            if "resume" not in result:
                return result
            # Users choose the names of VMs, which must not control the terminal.
            Display().display(make_printable(result["progress"]))
            arguments["resume"] = result["resume"]
            if silence and time.monotonic() - renewed >= RENEW_S:
                self._execute_module("nebula.ha.alert_silence", dict(silence), task_vars=task_vars)
                renewed = time.monotonic()
