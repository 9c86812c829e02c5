# SPDX-License-Identifier: Apache-2.0
"""The packages action waits for the apt lock, and does not wait on other errors."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.nebula.ha.plugins.action import packages
from ansible_collections.nebula.ha.plugins.module_utils._system.apt_errors import find_lock_message

ARCHIVES = "Could not get lock /var/cache/apt/archives/lock. It is held by process 4 (apt-get)"
BUSY = {"failed": True, "stderr": f"E: {ARCHIVES}\nE: Unable to lock directory /var/cache/apt/archives/\n"}


@pytest.mark.parametrize(
    ("response", "expected"),
    [
        (BUSY, ARCHIVES),
        (
            {"msg": "Failed to lock apt for exclusive operation: Failed to lock directory /var/lib/apt/lists/: E:x"},
            "Failed to lock directory /var/lib/apt/lists/",
        ),
        (
            {"stderr": "dpkg: error: dpkg frontend lock was locked by another process with pid 12\nNote: removing"},
            "dpkg: error: dpkg frontend lock was locked by another process with pid 12",
        ),
        ({"msg": "No package matching 'padlock' is available"}, ""),
        ({}, ""),
    ],
)
def test_apt_lock_message_is_extracted_from_the_error_output(response: dict[str, Any], expected: str) -> None:
    assert find_lock_message(response) == expected


def run(
    monkeypatch: pytest.MonkeyPatch, *responses: dict[str, Any], **more: Any
) -> tuple[dict[str, Any], list[str], int]:
    """Return the result, the warnings, and the number of apt calls. The last response repeats."""
    calls: list[Any] = []
    warnings: list[str] = []
    clock = [0.0]

    def execute(_self: Any, name: str, arguments: dict[str, Any], task_vars: Any) -> dict[str, Any]:
        assert (name, arguments["name"], arguments["lock_timeout"]) == ("ansible.builtin.apt", ["jq"], packages.LOCK_S)
        calls.append(arguments)
        return dict(responses[min(len(calls), len(responses)) - 1])

    def sleep(seconds: float) -> None:
        clock[0] += seconds

    monkeypatch.setattr(packages, "time", SimpleNamespace(monotonic=lambda: clock[0], sleep=sleep))
    monkeypatch.setattr(packages, "Display", lambda: SimpleNamespace(warning=warnings.append))
    monkeypatch.setattr(packages.ActionBase, "run", lambda *_arguments: {})
    monkeypatch.setattr(packages.ActionModule, "_execute_module", execute)
    action = packages.ActionModule.__new__(packages.ActionModule)
    action._task = SimpleNamespace(args={"name": ["jq"], **more})
    facts = {"packages": {"bash": [{"version": "5"}]}}
    return action.run(task_vars={"inventory_hostname": "one1", "ansible_facts": facts}), warnings, len(calls)


def test_apt_lock_is_awaited_with_one_warning(monkeypatch: pytest.MonkeyPatch) -> None:
    result, warnings, attempts = run(monkeypatch, BUSY, BUSY, {"changed": True})
    assert (result, attempts) == ({"changed": True}, 3)
    assert warnings == [f"one1 is waiting up to 15 minutes for the apt lock: {ARCHIVES}"]


def test_apt_lock_timeout_names_the_process_that_holds_the_lock(monkeypatch: pytest.MonkeyPatch) -> None:
    result, _warnings, attempts = run(monkeypatch, BUSY)
    assert result["failed"]
    assert ARCHIVES in result["msg"]
    assert attempts > 100


def test_apt_failures_other_than_a_held_lock_are_not_retried(monkeypatch: pytest.MonkeyPatch) -> None:
    result, warnings, attempts = run(monkeypatch, {"failed": True, "msg": "No space left on device"})
    assert (result["msg"], warnings, attempts) == ("No space left on device", [], 1)


@pytest.mark.parametrize(
    "message",
    [
        "No package matching 'jq' is available",
        "E: Unable to correct problems, you have held broken packages.",
        "E: Unable to fetch some archives, maybe run apt-get update or try with --fix-missing?",
    ],
)
def test_missing_or_outdated_package_lists_are_updated_once(monkeypatch: pytest.MonkeyPatch, message: str) -> None:
    """An OS image that has all common packages may have no package lists, or very old ones."""
    old = {"failed": True, "msg": message}
    assert run(monkeypatch, old, {"changed": True})[::2] == ({"changed": True}, 2)
    result, _warnings, attempts = run(monkeypatch, old)
    assert (result["msg"], attempts) == (message, 2)


def test_held_package_error_advises_unhold(monkeypatch: pytest.MonkeyPatch) -> None:
    message = "E: Held packages were changed and -y was used without --allow-change-held-packages."
    result, _warnings, attempts = run(monkeypatch, {"failed": True, "msg": message})
    assert "apt-mark unhold" in result["msg"] and attempts == 1


def test_installed_packages_are_added_to_the_facts(monkeypatch: pytest.MonkeyPatch) -> None:
    result, _warnings, _attempts = run(monkeypatch, {"changed": True}, remembered=True)
    assert result["ansible_facts"]["packages"] == {"jq": [], "bash": [{"version": "5"}]}
    assert "ansible_facts" not in run(monkeypatch, {"failed": True, "msg": "No space left"}, remembered=True)[0]


@pytest.mark.parametrize("check_mode", [False, True])
def test_temporary_policy_rc_d_applies_only_to_the_actions_own_apt_run(
    monkeypatch: pytest.MonkeyPatch, check_mode: bool
) -> None:
    proxy = [{"http_proxy": "http://proxy.example.com"}]
    calls = []

    def execute(self: Any, _name: str, arguments: dict[str, Any], task_vars: Any) -> dict[str, Any]:
        assert "policy_rc_d" not in arguments
        calls.append((arguments.get("state"), self._task.environment))
        return {"failed": "name" in arguments}

    monkeypatch.setattr(packages.ActionModule, "_execute_module", execute)
    action = packages.ActionModule.__new__(packages.ActionModule)
    action._task = SimpleNamespace(environment=proxy, check_mode=check_mode)
    assert action.apt({"name": ["jq"], "policy_rc_d": 101}, {})["failed"]
    with_policy = [("present", proxy), (None, [*proxy, {"NEBULA_HA_POLICY_RC_D": "101"}]), ("absent", proxy)]
    assert calls == ([(None, proxy)] if check_mode else with_policy)
