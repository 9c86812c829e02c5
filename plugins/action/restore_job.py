# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Show a restore's progress, also after a loss of the connection. Documented in modules/restore_job.py."""

from __future__ import annotations

import time
from typing import Any

from ansible.errors import AnsibleConnectionFailure
from ansible.utils.display import Display
from ansible_collections.nebula.ha.plugins.action.evacuation import ActionModule as LongWait

RETRY_S, RECONNECT_S = 10.0, 600.0


class ActionModule(LongWait):
    """Call the module until the restore has ended."""

    def _execute_module(self, *arguments: Any, **options: Any) -> dict[str, Any]:
        deadline, kind = None, self._task.args.get("kind", "restore")
        while True:
            try:
                return dict(super()._execute_module(*arguments, **options))
            except AnsibleConnectionFailure as error:
                if deadline is not None and time.monotonic() >= deadline:
                    hint = f"If the {kind} has begun, it continues there. Run the playbook again to follow it"
                    raise AnsibleConnectionFailure(f"{str(error).strip().rstrip('.')}. {hint}.") from None
            if deadline is None:
                Display().display(f"The connection was lost. Reconnecting; the {kind} continues.")
                deadline = time.monotonic() + RECONNECT_S
            time.sleep(RETRY_S)
