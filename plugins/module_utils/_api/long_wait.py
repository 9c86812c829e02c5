# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Let a module that may wait for hours return in between, so that the action plugin can show its progress."""

from __future__ import annotations

import os
import time
from collections.abc import Mapping
from contextlib import suppress
from typing import Any


def long_wait_spec() -> dict[str, Any]:
    """Return the argument spec of doc_fragments/long_wait.py."""
    return {
        "notice": {"type": "str", "default": ""},
        "report_s": {"type": "float", "default": 0},
        "resume": {"type": "dict", "default": {}},
        "silence": {"type": "dict", "default": {}},
        "touch": {"type": "str", "default": ""},
    }


class Reporter:
    """Ends a module call when a report is due. The action plugin passes the state to the next call as `resume`."""

    def __init__(self, module: Any) -> None:
        self._module = module
        self._began = time.monotonic()
        if module.params["touch"] and not module.check_mode:
            with suppress(FileNotFoundError):
                os.utime(module.params["touch"])

    def report_if_due(self, message: str, state: Mapping[str, Any]) -> None:
        """Exit the module with a progress message, if this call has lasted for `report_s`."""
        if 0 < self._module.params["report_s"] <= time.monotonic() - self._began:
            self._module.exit_json(changed=False, progress=message, resume=state)
