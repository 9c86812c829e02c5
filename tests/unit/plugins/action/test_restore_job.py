# SPDX-License-Identifier: Apache-2.0
"""The playbook follows a restore across a loss of the connection."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any

import pytest
from ansible.errors import AnsibleConnectionFailure
from ansible.plugins.action import ActionBase
from ansible_collections.nebula.ha.plugins.action import restore_job

LOST = AnsibleConnectionFailure("Connection reset")


def follow(monkeypatch: pytest.MonkeyPatch, *results: Any) -> tuple[dict[str, Any], list[Any]]:
    """Return the task's result, and the option resume of each call of the module."""
    calls: list[Any] = []

    def execute(_self: Any, module_args: dict[str, Any], **_options: Any) -> Any:
        calls.append(module_args.get("resume"))
        if isinstance(result := results[len(calls) - 1], Exception):
            raise result
        return result

    monkeypatch.setattr(restore_job, "RETRY_S", 0)
    monkeypatch.setattr(ActionBase, "_execute_module", execute)
    action = object.__new__(restore_job.ActionModule)
    action._task = SimpleNamespace(args={})
    return action._wait({}), calls


def test_lost_connection_is_retried_without_starting_the_restore_again(monkeypatch: pytest.MonkeyPatch) -> None:
    result, calls = follow(monkeypatch, {"progress": "1 of 2", "resume": "unit"}, LOST, LOST, {"stdout": "done"})
    assert (result, calls) == ({"stdout": "done"}, [None, "unit", "unit", "unit"])


def test_front_end_that_stays_unreachable_fails_with_the_remedy(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(restore_job, "RECONNECT_S", 0)
    with pytest.raises(AnsibleConnectionFailure, match="Run the playbook again to follow it"):
        follow(monkeypatch, LOST, LOST)
