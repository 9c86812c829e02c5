# SPDX-License-Identifier: Apache-2.0
"""Apt installs the packages that the module reports as missing, and decides whether that is a change."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.nebula.ha.plugins.action import service

PINNED = "haproxy=2.6.*"


def run(monkeypatch: pytest.MonkeyPatch, changed: bool, *tags: str) -> dict[str, Any]:
    """Run the action for a pinned package with these tags. `changed` is apt's result."""

    def execute(action: Any, _name: Any = None, module_args: Any = None, **_more: Any) -> dict[str, Any]:
        given = action._task.args if module_args is None else module_args
        missing = given["packages"]
        units = {} if missing else given["units"]
        started = [name for name, unit in units.items() if unit.get("started", True)]
        restart = [name for name, unit in units.items() if not unit["at_once"]]
        report = {"missing": missing, "started": started, "restart": restart}
        return {"changed": bool(missing), "written": [], "diff": [], **report}

    monkeypatch.setattr(service.ActionModule, "_execute_module", execute)
    monkeypatch.setattr(service.ActionModule, "apt", lambda *_arguments: {"changed": changed, "warnings": ["of apt"]})
    action = service.ActionModule.__new__(service.ActionModule)
    action._task = SimpleNamespace(
        args={"packages": [PINNED], "units": {"haproxy": {"at_once": True}}},
        check_mode=False,
        tags=["install", "configure", "service", "balancers"],
    )
    result: dict[str, Any] = action.run(task_vars={"ansible_run_tags": list(tags)})
    return result


@pytest.mark.parametrize("changed", [False, True])
def test_apt_decides_whether_a_pinned_package_changed(monkeypatch: pytest.MonkeyPatch, changed: bool) -> None:
    """dpkg lists no package under a name with a version pin. The service must still be configured and started."""
    result = run(monkeypatch, changed, "all")
    assert (result["started"], result["missing"], result["changed"]) == (["haproxy"], [PINNED], changed)


def test_apt_warnings_are_passed_on(monkeypatch: pytest.MonkeyPatch) -> None:
    assert run(monkeypatch, True, "all")["warnings"] == ["of apt"]


def test_install_tag_alone_starts_and_restarts_no_unit(monkeypatch: pytest.MonkeyPatch) -> None:
    """Most units need more than packages, such as a zone, so starting them would fail the run."""
    only = run(monkeypatch, True, "install")
    assert (only["started"], only["restart"]) == ([], ["haproxy"])
    assert run(monkeypatch, True, "configure", "install")["started"] == ["haproxy"]


@pytest.mark.parametrize(
    ("skipped", "left"),
    [
        (["never"], {"packages", "files", "validate", "settings", "users", "units", "stopped"}),
        (["install"], {"files", "validate", "settings", "users", "units", "stopped"}),
        (["configure"], {"packages", "units", "stopped"}),
        (["service"], {"packages", "files", "validate", "settings", "users"}),
        (["install", "configure", "service"], set()),
    ],
)
def test_skipping_a_tag_disables_only_the_service_options_that_belong_to_it(skipped: list[str], left: set[str]) -> None:
    arguments = {
        "packages": ["haproxy"],
        "files": {"/etc/a": "text"},
        "validate": {"/etc/a": "true %s"},
        "settings": {"/etc/b": {"settings": {"port": 1}}},
        "users": ["proxy"],
        "units": {"haproxy": {"at_once": True}},
        "stopped": ["keepalived"],
    }
    selected = service.select_steps(arguments, ["all"], skipped)
    assert {name: value for name, value in selected.items() if value} == {name: arguments[name] for name in left}


@pytest.mark.parametrize(("part", "started"), [("balancers", ["haproxy"]), ("web", [])])
def test_install_tag_starts_only_the_units_of_a_part_that_is_also_named(monkeypatch, part, started):
    assert run(monkeypatch, False, "install", part)["started"] == started
