"""A callback plugin that logs a run's progress for tests.support.interrupt.progress."""

from __future__ import annotations

import json
import os
import time
from pathlib import Path
from typing import Any

from ansible.plugins.callback import CallbackBase

DOCUMENTATION = """
name: reached
type: aggregate
short_description: Log the start and the results of each task
description:
  - Writes one line per event to the file that the environment variable C(REACHED_LOG) names.
"""


class CallbackModule(CallbackBase):  # type: ignore[misc]
    """Write one complete line per event, without delay."""

    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "aggregate"
    CALLBACK_NAME = "reached"
    CALLBACK_NEEDS_ENABLED = True

    def __init__(self) -> None:
        super().__init__()
        self._log = Path(os.environ["REACHED_LOG"]).open("a", buffering=1, encoding="utf-8")  # noqa: SIM115

    def _log_event(self, task: str, host: str = "", changed: bool = False) -> None:
        event = {"at": time.time(), "task": task.replace("nebula.ha.", ""), "host": host, "changed": changed}
        self._log.write(json.dumps(event) + "\n")

    def v2_playbook_on_task_start(self, task: Any, is_conditional: bool) -> None:
        self._log_event(task.get_name())

    def v2_playbook_on_handler_task_start(self, task: Any) -> None:
        self._log_event(task.get_name())

    def v2_runner_on_ok(self, result: Any) -> None:
        """Log a host's result, except for a loop, whose items were logged individually."""
        if "results" not in result.result:
            self.v2_runner_item_on_ok(result)

    def v2_runner_item_on_ok(self, result: Any) -> None:
        self._log_event(result.task.get_name(), result.host.get_name(), result.is_changed())
